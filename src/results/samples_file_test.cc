#include "results/samples_file.h"

#include <gtest/gtest.h>

#include "base/json.h"

namespace muster::results {
namespace {

// Each result arrives in a chunk of its own.
std::vector<Json> lines_of(const eval::TaskData& task, const pb::TaskResult& result,
                           const std::vector<pb::ItemResult>& items) {
  const auto read = [&](uint32_t item) -> Result<pb::ItemChunk> {
    pb::ItemChunk chunk;
    chunk.set_first(item);
    *chunk.add_results() = items.at(item);
    return chunk;
  };
  std::vector<Json> lines;
  EXPECT_TRUE(write_sample_lines(task, result, read, [&](std::string_view line) {
    lines.push_back(Json::parse(line));
    return Status();
  }));
  return lines;
}

TEST(SamplesFile, ADocumentHasOneLinePerFilterWithAllItsSamples) {
  const eval::Item item{
      .requests = {{"Q", "", eval::Kind::kGenerate, {.until = {"!"}, .think_end = "|"}}}};
  const eval::TaskData task{.items = {item, item}};
  pb::TaskResult result;
  result.set_evaluated_documents(1);
  result.add_filters("boxed");
  for (const char* name : {"right,boxed", "length"}) {
    pb::Metric& metric = *result.add_metrics();
    metric.set_name(name);
    metric.mutable_traits()->set_value_index(static_cast<uint32_t>(result.metrics_size() - 1));
  }
  result.add_metrics()->set_name("bleu");
  std::vector<pb::ItemResult> items(2);
  items[0].add_responses()->set_text("Hm!| It is 7! Next");
  items[0].mutable_responses(0)->set_answer_offset(4);
  items[0].add_answers("7");
  items[1].add_responses()->set_text("Hm, 7");
  items[1].add_answers("");
  for (const double value : {1, 8}) {
    items[0].add_values(value);
    items[1].add_values(0);
  }
  EXPECT_EQ(lines_of(task, result, items).at(0)["filtered_resps"].dump(), R"(["7"])")
      << "a task's own repeats have one answer";

  result.set_repeats(2);
  const std::vector<Json> lines = lines_of(task, result, items);
  ASSERT_EQ(lines.size(), 2);
  EXPECT_EQ(lines[0]["arguments"].size(), 1);
  EXPECT_EQ(lines[0]["resps"].dump(), R"([["It is 7",""]])");
  EXPECT_EQ(lines[0]["thinking"].dump(), R"([["Hm!|","Hm, 7"]])");
  EXPECT_EQ(lines[0]["filtered_resps"].dump(), R"([["7","[invalid]"]])");
  EXPECT_EQ(lines[0]["right"], 0.5);
  EXPECT_EQ(lines[1]["filtered_resps"], lines[1]["resps"]);
  EXPECT_EQ(lines[1]["metrics"].dump(), R"(["length"])");
  EXPECT_EQ(task_hash(task, result), task_hash({.items = {item}}, result));
}

// The names, their order and the hashes are lm-eval's.
TEST(SamplesFile, ALineIsAsTheReferenceWritesIt) {
  const eval::Item item{.doc_id = 3,
                        .requests = {{"Q: 1+1?\nA:", " 2"}, {"Q: 1+1?\nA:", " 3"}},
                        .lengths = {1, 1},
                        .gold = 0,
                        .doc = {{"question", "1+1?"}, {"choices", {"2", "3"}}},
                        .target = "0"};
  const eval::Measure per_length = eval::Measure::kAccuracyPerLength;
  const eval::TaskData task{
      .items = {item},
      .scoring = {.output = eval::Output::kMultipleChoice,
                  .metrics = {{.name = "acc"},
                              {.name = "acc_norm_raw", .measure = per_length},
                              {"acc_norm", per_length, eval::Aggregation::kGpIrt}}}};
  pb::ItemResult result;
  result.add_responses()->set_loglikelihood(-0.5);
  result.mutable_responses(0)->set_is_greedy(true);
  result.add_responses()->set_loglikelihood(-12);
  const Json line = lines_of(task, {}, {result}).at(0);
  std::vector<std::string> keys;
  for (const auto& [key, value] : line.items()) keys.push_back(key);
  EXPECT_EQ(keys, (std::vector<std::string>{"doc_id", "doc", "target", "arguments", "resps",
                                            "filtered_resps", "filter", "metrics", "doc_hash",
                                            "prompt_hash", "target_hash", "acc", "acc_norm"}));
  EXPECT_EQ(line["resps"].dump(), R"([[["-0.5","True"]],[["-12.0","False"]]])");
  EXPECT_EQ(line["filtered_resps"].dump(), R"([["-0.5","True"],["-12.0","False"]])");
  EXPECT_EQ(line["arguments"]["gen_args_1"]["arg_1"], " 3");
  EXPECT_EQ(line["target"], "0");
  EXPECT_EQ(line["acc"], 1.0);
  // printf '0' | sha256sum
  EXPECT_EQ(line["target_hash"],
            "5feceb66ffc86f38d952786c6d696c79c2dbc239dd4e91b46729d73a27fb57e9");
}

}  // namespace
}  // namespace muster::results
