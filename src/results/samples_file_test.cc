#include "results/samples_file.h"

#include <gtest/gtest.h>

#include "base/json.h"

namespace muster::results {
namespace {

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
      .scoring = {.output = eval::Output::kMultipleChoice,
                  .metrics = {{.name = "acc"},
                              {.name = "acc_norm_raw", .measure = per_length},
                              {"acc_norm", per_length, eval::Aggregation::kGpIrt}}}};
  pb::ItemResult result;
  result.add_responses()->set_loglikelihood(-0.5);
  result.mutable_responses(0)->set_is_greedy(true);
  result.add_responses()->set_loglikelihood(-12);
  const Json line = *parse_json(sample_line(task, {}, item, result), 1 << 16);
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
