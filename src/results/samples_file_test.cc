#include "results/samples_file.h"

#include <gtest/gtest.h>

#include "base/json.h"
#include "wire/results/item_marks.h"

namespace muster::results {
namespace {

// Each item and each result arrives alone. With `marks`, the run has failed, and has --repeats 2.
std::vector<Json> lines_of(const eval::TaskData& task, const pb::TaskResult& result,
                           const std::vector<pb::ItemResult>& items,
                           const std::optional<std::string>& marks = {},
                           std::string* hash = nullptr) {
  const auto read = [&](uint32_t item) -> Result<pb::ItemChunk> {
    pb::ItemChunk chunk;
    chunk.set_first(item);
    *chunk.add_results() = items.at(item);
    return chunk;
  };
  auto source = SampleLines::of_task(task, {"quiz", read, marks}, result);
  source.read_items = [&](size_t from) -> Result<eval::TaskData> {
    eval::TaskData page = task;
    page.items = task.items.slice(from, from + 1);
    return page;
  };
  if (marks) source.repeats = 2;
  SampleLines file(std::move(source));
  std::vector<Json> lines;
  for (std::string line = file.next().value(); !line.empty(); line = file.next().value())
    lines.push_back(Json::parse(line));
  if (hash != nullptr) *hash = file.task_hash();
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
  std::string hash, hash_without_repeats;
  const std::vector<Json> lines = lines_of(task, result, items, {}, &hash);
  ASSERT_EQ(lines.size(), 2);
  EXPECT_EQ(lines[0]["arguments"].size(), 1);
  EXPECT_EQ(lines[0]["resps"].dump(), R"([["It is 7",""]])");
  EXPECT_EQ(lines[0]["thinking"].dump(), R"([["Hm!|","Hm, 7"]])");
  EXPECT_EQ(lines[0]["filtered_resps"].dump(), R"([["7","[invalid]"]])");
  EXPECT_EQ(lines[0]["right"], 0.5);
  EXPECT_EQ(lines[1]["filtered_resps"], lines[1]["resps"]);
  EXPECT_EQ(lines[1]["metrics"].dump(), R"(["length"])");
  lines_of({.items = {item}}, result, items, {}, &hash_without_repeats);
  EXPECT_EQ(hash, hash_without_repeats);
}

TEST(SamplesFile, ADocumentWithAMissingSampleHasItsOtherTextsButNoMetric) {
  eval::TaskData task{.scoring = {.output = eval::Output::kGenerate}};
  for (const int64_t id : {0, 0, 1, 1, 2, 2})
    task.items.push_back({.doc_id = id, .requests = {{"Q", "", eval::Kind::kGenerate}}});
  pb::TaskResult result;
  pb::Metric& metric = *result.mutable_incomplete()->add_metrics();
  metric.set_name("right");
  metric.mutable_traits()->set_value_index(0);
  pb::ItemResult answered, failed;
  answered.add_responses()->set_text("7");
  answered.add_values(1);
  failed.set_marks(wire::item_mark::kFailed);
  failed.set_failure("out of memory");

  const auto lines = lines_of(task, result, {answered, answered, failed, answered}, "PP4P00");
  ASSERT_EQ(lines.size(), 3);
  EXPECT_EQ(lines[0]["right"], 1);
  EXPECT_FALSE(lines[0].contains("missing"));
  EXPECT_EQ(lines[1]["resps"].dump(), R"([[null,"7"]])");
  EXPECT_EQ(lines[1]["missing"].dump(), R"([{"item":2,"cause":"out of memory"}])");
  EXPECT_FALSE(lines[1].contains("right"));
  EXPECT_EQ(lines[2]["missing"].size(), 2);
  EXPECT_ANY_THROW(lines_of(task, result, std::vector(6, failed))) << "a done run lacks no answer";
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
