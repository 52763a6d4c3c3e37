// A results file on the first line, followed by a samples file (host/imports). An accepted run has
// an answer to each request, and every value that its metrics refer to.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "host/imports/imported_run.h"
#include "host/imports/sample_layouts.h"
#include "target.h"

namespace muster::fuzz::samples_file_target {

void run(std::string_view input) {
  const size_t end = std::min(input.find('\n'), input.size());
  const Json results = parse_json(input.substr(0, end), end).value_or(Json());
  auto samples = host::read_sampled_task(input.substr(end), host::logged_filters("t", results));
  if (!samples) return;
  samples->name = "t";
  for (const host::SampledDocument& document : samples->documents) {
    MUSTER_CHECK(document.answers.size() == samples->documents.front().answers.size());
    for (const Json& message : document.item.messages)
      MUSTER_CHECK(get_string(message, "content").has_value());
  }
  // The scorer math would start Python.
  const bool has_judge = samples->scorer == "judge:m";
  for (host::SampledDocument& document : samples->documents) {
    if (has_judge) document.item.target = "Paris";
  }
  const auto scorer = eval::answers::to_scorer(has_judge ? "" : "contains");
  const auto imported = host::import_run({{*std::move(samples), "f", &results}}, "f", scorer);
  if (!imported) return;
  const eval::ItemList& items = imported->tasks.at(0).items;
  size_t number = 0;
  for (const pb::ItemChunk& chunk : imported->chunks.at(0)) {
    for (const pb::ItemResult& answer : chunk.results()) {
      MUSTER_CHECK(std::cmp_equal(answer.responses_size(), items.at(number++).requests.size()));
      for (const pb::Metric& metric : imported->row.result().tasks(0).metrics()) {
        MUSTER_CHECK(!metric.traits().has_value_index() ||
                     std::cmp_less(metric.traits().value_index(), answer.values_size()));
      }
    }
  }
  MUSTER_CHECK(number == items.size());
}

std::vector<std::string> seeds() {
  const std::string results =
      R"({"results":{"t":{"acc,none":1,"acc_stderr,none":0},"g":{"acc,none":1}},"n-shot":{"t":1},)"
      R"("n-samples":{"t":{"effective":1}},"group_subtasks":{"g":["t"]}})"
      "\n";
  return {
      results + R"({"doc_id":0,"target":"0","metrics":["acc"],"acc":1.0,)"
                R"("arguments":[["q"," a"],["q"," b"]],"resps":[[["-1","True"]],[[-2,false]]]})",
      ("\n"
       R"({"doc_id":0,"arguments":{"0":{"a":"text"}},"resps":[["-6"]],)"
       R"("word_perplexity":[-6,2]})"),
      ("\n"
       R"({"doc_id":0,"doc":{"question":"q"},"target":"Paris","filter":"f",)"
       R"("arguments":[["q",{"max_gen_toks":9}]],"resps":[["Paris","no"]],)"
       R"("filtered_resps":[["Paris","[invalid]"]],"metrics":["exact_match"],"exact_match":0.5,)"
       R"("muster":{"scorer":"judge:m","grades":[{"correct":true},{"score":0.5}]}})"),
      // Two filters without names, a padded document, a chat, and a metric that should fall.
      (R"({"configs":{"t":{"filter_list":[{"name":"a"},{"name":"b"}],)"
       R"("metric_list":[{"metric":"wer","higher_is_better":false}]}},"task_hashes":{"t":""}})"
       "\n"
       R"({"doc_id":0,"arguments":[[["[{\"role\":\"user\",\"content\":\"q\"}]"],{}]],"resps":[["x"]],"wer":0})"
       "\n"
       R"({"doc_id":1,"arguments":[["q",{"max_gen_toks":1}]],"resps":[["it is","y"]],"wer":1})"
       "\n"
       R"({"doc_id":0,"arguments":[["q",{}]],"resps":[["x"]],"filtered_resps":["x"],"wer":1})"
       "\n"
       R"({"doc_id":1,"arguments":[["q",{}]],"resps":[["it is","y"]],"doc_hash":"d","wer":0})"),
      ("\n"
       R"({"doc_id":0,"arguments":[["q"," a"]],"resps":[[[-1,true]]],"acc":1})"
       "\n"
       R"({"doc_id":1,"arguments":[["q"," a"],["q"," b"]],"resps":[[[-1,true]],[[-2,false]]],"acc":0})")};
}

std::vector<std::string> words() {
  return {"null", "NaN", "1e308", "-1", "[]", "{}", "\n", "\"g\","};
}

const Registration kRegistration("samples_file", {run, seeds, words});

}  // namespace muster::fuzz::samples_file_target
