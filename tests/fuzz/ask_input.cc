// The inputs of `muster ask` (wire/pages/asked_items.h) and `muster report`
// (wire/results/report.h). The result does not depend on where the input is cut into pieces.
// Accepted items can be packed and each has a position; an accepted report has only printable names
// and finite values. Read as --gen_kwargs (eval/generation_kwargs.h), it gives only token counts
// and ids that a request can hold.
#include <cmath>

#include "base/check.h"
#include "base/printable.h"
#include "cli/jobs/ask_input.h"
#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"
#include "target.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/asked_items.h"
#include "wire/pages/pages.h"
#include "wire/results/report.h"

namespace muster::fuzz::ask_input_target {
namespace {

// The manifest's digest, or the error.
template <typename Reader>
std::string outcome(std::string_view input, size_t cut) {
  Reader reader;
  const auto asked = reader.add(input.substr(0, cut))
                         .and_then([&] { return reader.add(input.substr(cut)); })
                         .and_then([&] { return reader.finish(); });
  if (!asked) {
    MUSTER_CHECK(asked.error().code == Code::kDataLoss);
    return asked.error().message;
  }
  for (size_t task = 0; task < asked->tasks.size(); ++task) {
    MUSTER_CHECK(asked->positions.at(task).size() == asked->tasks[task].items.size());
  }
  const auto packed = wire::pack_pages(asked->tasks);
  MUSTER_CHECK(packed);
  return packed->manifest;
}

// With --stream, every valid line can be added to an open job.
void check_as_stream(std::string_view input) {
  wire::StreamedItemsReader reader;
  std::vector<wire::StreamedItem> lines = reader.add(input);
  for (wire::StreamedItem& last : reader.finish()) lines.push_back(std::move(last));
  wire::AppendedItems items;
  for (size_t index = 0; index < lines.size(); ++index) {
    const wire::StreamedItem& line = lines[index];
    MUSTER_CHECK(line.index == index && (!line.parent || *line.parent < index));
    MUSTER_CHECK(!line.item || items.add(*line.item));
  }
}

void check_gen_kwargs(std::string_view input) {
  const auto kwargs = eval::parse_gen_kwargs(input);
  if (!kwargs) return;
  const auto generation = eval::to_generation(*kwargs);
  if (!generation) return;
  MUSTER_CHECK(generation->max_tokens >= 1 && generation->max_tokens <= eval::kMaxGeneratedTokens);
  for (const uint32_t id : generation->suppressed_tokens) MUSTER_CHECK(id < eval::kTokenIdLimit);
}

}  // namespace

void run(std::string_view input) {
  MUSTER_CHECK(outcome<wire::AskedItemsReader>(input, 0) ==
               outcome<cli::AskInput>(input, input.size() / 2));
  check_as_stream(input);
  check_gen_kwargs(input);
  const auto report = wire::parse_report(input);
  if (!report) return;
  for (const wire::ReportedMetric& metric : report->metrics) {
    MUSTER_CHECK(printable(metric.task) == metric.task &&
                 printable(metric.metric) == metric.metric);
    MUSTER_CHECK(std::isfinite(metric.value));
  }
}

std::vector<std::string> seeds() {
  const std::string
      pairs =
          R"({"task":"a","doc_id":0,"doc":{"q":1},"requests":[{"kind":"loglikelihood",)"
          R"("context":"Q:","continuation":" a"},{"kind":"loglikelihood","continuation":"b"}]})",
      rolling =
          R"({"task":"b","doc_id":1,"requests":[{"kind":"loglikelihood_rolling","text":"é"}]})",
      generate = R"({"task":"a","doc_id":2,"target":"2","requests":[{"kind":"generate_until",)"
                 R"("context":"Q:","until":["\n"],"max_tokens":8,"do_sample":true,"top_k":5,)"
                 R"("temperature":0.5,"top_p":0.9,"repetition_penalty":1.1,"seed":1,"repeat":2}]})",
      report = R"({"source":"s","metrics":[{"task":"a","metric":"acc","filter":"none",)"
               R"("value":0.5,"stderr":0.1,"higher_is_better":true}]})";
  const std::string chat =
      R"({"task":"a","doc_id":3,"gold":0,"lengths":[1],"messages":[{"role":"user","content":"Q"}],)"
      R"("requests":[{"kind":"generate_until","context":"Q:","until":[],"max_tokens":5000,)"
      R"("min_p":0.1,"presence_penalty":1,"suppress_tokens":[7],"think_end_token":"</think>"}]})";
  MUSTER_CHECK(wire::AskedItemsReader().add(chat + "\n"));
  const std::string kwargs =
      R"({"max_gen_toks":9,"until":["a"],"temperature":0.6,"top_k":-1,"suppress_tokens":[7]})";
  return {chat,  kwargs, pairs, rolling, generate, pairs + "\r\n\n" + rolling + "\n" + generate,
          report};
}

std::vector<std::string> words() {
  return {"\n", "\r\n", "\xef\xbb\xbf", "null", "\\u0000", "-1", "4294967296", "\"context\":\"\","};
}

const Registration kRegistration("ask_input", {run, seeds, words});

}  // namespace muster::fuzz::ask_input_target
