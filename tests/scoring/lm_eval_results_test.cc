// Given the same rows and answers, muster's metrics, groups, results file and samples are
// lm-eval's. tools/models/make_scoring_reference.py ran lm-eval to write tests/data/scoring.json.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <sstream>

#include "base/source_path_for_test.h"
#include "eval/tasks/task.h"
#include "host/scores/built_in_scorer.h"
#include "host/scores/score_job.h"
#include "results/results_file.h"
#include "results/samples_file.h"
#include "wire/results/metric_traits.h"
#include "wire/results/result_table.h"

namespace muster {
namespace {

using testing::Contains;
using testing::ElementsAre;

const Json& lm_eval(const char* section) {
  static const Json whole = Json::parse(std::ifstream(source_path("tests/data/scoring.json")));
  return whole.at(section);
}

class ReferenceRows final : public eval::DataSource {
 public:
  Result<eval::Rows> read(const eval::Split& split) override {
    const Json& rows = lm_eval("rows").at(split.repository + " " + split.folder);
    return eval::Rows{.rows = {rows.begin(), rows.end()}};
  }
  Result<std::string> irt_file() override { return eval::no_data().irt_file(); }
};

std::vector<pb::Response> responses_from(const Json& recorded) {
  std::vector<pb::Response> responses;
  for (const Json& one : recorded) {
    pb::Response& response = responses.emplace_back();
    if (one.is_string()) {
      response.set_text(one.get<std::string>());
    } else {
      response.set_loglikelihood(one[0].get<double>());
      response.set_is_greedy(one[1].get<bool>());
    }
  }
  return responses;
}

struct ReferenceJob {
  roles::Evaluate command;
  pb::JobRow row;
};

roles::Evaluate reference_command() {
  auto tasks = std::make_shared<roles::FrozenTasks>();
  auto responses = std::make_shared<roles::SettledResponses>();
  ReferenceRows rows;
  for (const auto& entry : lm_eval("responses").items()) {
    const eval::Task& task = *eval::find_task(entry.key()).value();
    tasks->push_back(eval::build_task(task, {.num_fewshot = 0}, rows).value());
    auto& of_task = responses->emplace_back();
    for (const Json& recorded : entry.value()) of_task.push_back(responses_from(recorded));
  }
  return {{}, tasks, responses, {"mmlu_stem", "mmlu"}};
}

Result<host::JobEvaluation> score(const roles::Evaluate& command) {
  return host::score_job(command, host::built_in_scorer(command.groups));
}

// Adds to the metrics what a coordinator adds.
ReferenceJob evaluated_job() {
  ReferenceJob job{reference_command(), {}};
  pb::JobResult& result = *job.row.mutable_result() = score(job.command).value().result;
  for (int i = 0; i < result.tasks_size(); ++i) {
    const eval::TaskData& data = job.command.tasks->at(static_cast<size_t>(i));
    pb::TaskResult& task = *result.mutable_tasks(i);
    task.set_alias(data.alias);
    task.set_version(data.version);
    task.set_items(static_cast<int64_t>(data.items.size()));
    task.set_documents(data.documents);
    task.set_output_type(std::string(eval::to_string(data.scoring.output)));
    task.set_wanted_votes(2);
    task.set_reused(1);
  }
  return job;
}

const ReferenceJob& job() {
  static const ReferenceJob evaluated = evaluated_job();
  return evaluated;
}

// The same keys, types and values, except that fractions may differ by 1e-12 of themselves.
void expect_same(const Json& ours, const Json& theirs, const std::string& where) {
  const Json left = ours.flatten(), right = theirs.flatten();
  for (const auto& entry : left.items()) {
    EXPECT_TRUE(right.contains(entry.key())) << where << entry.key() << " is only muster's";
  }
  for (const auto& entry : right.items()) {
    const Json &got = get_or_null(left, entry.key()), &expected = entry.value();
    if (got.is_number_float() && expected.is_number_float()) {
      const double value = expected.get<double>();
      EXPECT_NEAR(got.get<double>(), value, 1e-12 * std::abs(value)) << where << entry.key();
    } else {
      EXPECT_EQ(got.dump(), expected.dump()) << where << entry.key();
    }
  }
}

TEST(LmEval, MetricsStandardErrorsAndGroupsAreEqual) {
  Json file = results::results_json(job().row);
  // These are the only keys that muster adds to lm-eval's sections.
  EXPECT_EQ(file["results"]["gsm8k"].erase("muster_acc,number"), 1U);
  EXPECT_EQ(file["results"]["gsm8k"].erase("muster_acc_stderr,number"), 1U);
  EXPECT_EQ(file["higher_is_better"]["gsm8k"].erase("muster_acc"), 1U);
  for (const auto& section : lm_eval("file").items()) {
    if (section.key() != "task_hashes")
      expect_same(file.at(section.key()), section.value(), section.key());
  }
}

std::vector<Json> sample_lines(size_t index, std::string& hash) {
  const auto& responses = job().command.responses->at(index);
  const auto read = [&](uint32_t first) -> Result<pb::ItemChunk> {
    pb::ItemChunk chunk;
    chunk.set_first(first);
    for (size_t i = first; i < std::min<size_t>(first + 3, responses.size()); ++i) {
      chunk.add_results()->mutable_responses()->Add(responses[i].begin(), responses[i].end());
    }
    return chunk;
  };
  const eval::TaskData& task = job().command.tasks->at(index);
  results::SampleLines file(results::SampleLines::of_task(task, {task.task, read}, {}));
  std::vector<Json> lines;
  for (std::string line = file.next().value(); !line.empty(); line = file.next().value())
    lines.push_back(Json::parse(line));
  hash = file.task_hash();
  return lines;
}

TEST(LmEval, SamplesAndTheirHashesAreEqual) {
  size_t compared = 0;
  for (size_t i = 0; i < job().command.tasks->size(); ++i) {
    const eval::TaskData& task = job().command.tasks->at(i);
    if (!lm_eval("samples").contains(task.task)) continue;
    ++compared;
    const Json& expected = lm_eval("samples")[task.task];
    std::string hash;
    std::vector<Json> lines = sample_lines(i, hash);
    EXPECT_EQ(lines.size(), task.items.size() * (task.task == "gsm8k" ? 2 : 1));
    lines.resize(expected.size());
    if (task.task == "truthfulqa_mc2") {  // The reference has only the hash of these prompts.
      for (Json& line : lines) line.erase("arguments");
    }
    expect_same(lines, expected, task.task);
    EXPECT_EQ(hash, lm_eval("file")["task_hashes"][task.task].get<std::string>());
  }
  EXPECT_EQ(compared, lm_eval("samples").size());
}

TEST(EvaluateJob, ListsEachGroupOnceAndAfterItsParent) {
  std::vector<std::string> names;
  for (const pb::GroupResult& group : job().row.result().groups()) names.push_back(group.group());
  EXPECT_THAT(names, ElementsAre("mmlu", "mmlu_stem", "mmlu_other", "mmlu_social_sciences",
                                 "mmlu_humanities"));
  EXPECT_NE(wire::main_metric(job().row.result().groups(0)), nullptr);
}

TEST(EvaluateJob, RefusesMissingAnswersAndUnknownGroups) {
  roles::Evaluate command = job().command;
  auto responses = std::make_shared<roles::SettledResponses>(*command.responses);
  responses->front().front().emplace_back();
  command.responses = responses;
  EXPECT_EQ(score(command).error().code, Code::kDataLoss);
  command.tasks = std::make_shared<roles::FrozenTasks>(1);
  command.responses = std::make_shared<roles::SettledResponses>(1);
  for (const char* group : {"unknown", "mmlu"}) {
    command.groups = {group};
    EXPECT_EQ(score(command).error().code, Code::kUnsupported);
  }
}

TEST(EvaluateJob, TraitsLocateTheValuesOfAMetricThatFollowsAnOmittedOne) {
  const eval::Scoring scoring{
      .output = eval::Output::kMultipleChoice,
      .metrics = {{.name = "estimate", .aggregation = eval::Aggregation::kGpIrt},
                  {.name = "acc", .is_main = true}}};
  const eval::TaskData task{.items = {{.requests = {{}}, .lengths = {1}}}, .scoring = scoring};
  const auto result =
      score({{},
             std::make_shared<roles::FrozenTasks>(1, task),
             std::make_shared<roles::SettledResponses>(1, std::vector(1, roles::Responses(1)))});
  const pb::TaskResult& evaluated = result.value().result.tasks(0);
  ASSERT_EQ(evaluated.metrics_size(), 1);
  EXPECT_EQ(evaluated.metrics(0).traits().value_index(), 1u);
  EXPECT_EQ(evaluated.documents_digest().size(), 32u);
}

// The cells of each row up to the arrow.
std::vector<std::string> row_heads(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::string> heads;
  for (const auto& row : rows) {
    std::string& head = heads.emplace_back();
    for (size_t i = 0; i < 6; ++i) head.append(row.at(i)).append("|");
  }
  return heads;
}

TEST(ResultTable, ShowsGroupsFiltersAliasesAndDirections) {
  const wire::ResultTable table = wire::result_table(job().row.result());
  const std::vector<std::string> rows = row_heads(table.rows);
  EXPECT_THAT(std::vector(rows.begin() + 1, rows.begin() + 4),
              ElementsAre("mmlu|2|none|0|acc|↑|", " - humanities|2|none|0|acc|↑|",
                          "  - formal_logic|1|none|0|acc|↑|"));
  EXPECT_THAT(rows, Contains("gsm8k|3|flexible-extract|0|exact_match|↑|"));
  EXPECT_THAT(rows, Contains("||strict-match|0|exact_match|↑|"));
  EXPECT_THAT(rows, Contains("wikitext|2|none|0|bits_per_byte|↓|"));
  EXPECT_EQ(table.group_rows.size(), 6u);
  EXPECT_THAT(rows, Contains("||number|0|muster_acc|↑|"));
  // Three lines are about gsm8k's answers, and four about subjects whose rows are repeated here.
  const auto is_of_repeats = testing::HasSubstr("rows repeat a question");
  EXPECT_THAT(table.legend, Contains(is_of_repeats).Times(4));
  EXPECT_THAT(table.legend, Contains(testing::Not(is_of_repeats)).Times(9))
      << "mmlu stands for its subjects";
  EXPECT_THAT(table.legend, Contains(testing::StartsWith("mmlu: 57 of ")));
  EXPECT_THAT(
      table.legend,
      Contains("gsm8k: 1 of 10 items were reused from earlier jobs; --force computes them again"));
}

TEST(ResultTable, AnUnscoredTaskShowsItsItemsAndVotes) {
  pb::JobResult result;
  pb::TaskResult& task = *result.add_tasks();
  task.set_task("upload");
  task.set_output_type("unscored");
  task.set_items(40);
  task.set_wanted_votes(2);
  EXPECT_THAT(wire::result_table(result).rows.at(1),
              ElementsAre("upload", "", "", "", "(40 items)", "", "", "", "", "2", ""));
  EXPECT_EQ(wire::main_metric(task), nullptr);
}

TEST(ResultTable, GroupsThatContainEachOtherAreShownOnce) {
  pb::JobResult result;
  for (const char* name : {"a", "b"}) {
    pb::GroupResult& group = *result.add_groups();
    group.set_group(name);
    group.add_children("a");
    group.add_children("b");
  }
  EXPECT_EQ(wire::result_table(result).rows.size(), 3u);
}

TEST(ResultTable, HugeValuesKeepTheirMagnitude) {
  pb::Metric metric;
  metric.set_name("word_perplexity");
  metric.set_value(1.5e40);
  EXPECT_EQ(wire::to_words(metric), "word_perplexity 1.5000e+40");
  metric.set_value(HUGE_VAL);
  EXPECT_EQ(wire::to_words(metric), "word_perplexity not finite");
}

TEST(MetricTraits, ResultsOfRelease1HaveTheirMainMetric) {
  pb::TaskResult task;
  for (const char* name : {"acc", "acc_norm_raw"}) task.add_metrics()->set_name(name);
  task.set_task("tinyMMLU");
  EXPECT_EQ(wire::main_metric(task), &task.metrics(0));
  task.set_task("tinyHellaswag");
  EXPECT_EQ(wire::main_metric(task), &task.metrics(1));
  EXPECT_TRUE(wire::traits_of(task.task(), task.metrics(0)).is_proportion());
}

}  // namespace
}  // namespace muster
