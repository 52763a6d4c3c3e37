#include "results/summary/experiment_summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "eval/metric.h"
#include "results/comparison/comparison_words.h"
#include "results/comparison/overall_difference.h"
#include "results/summary/baseline_order.h"
#include "results/summary/summary_notes.h"
#include "results/summary/summary_words.h"
#include "results/summary/value_rows.h"

namespace muster::results {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;
using Answers = std::vector<double>;

Answers right_of_100(size_t count) {
  Answers answers(100);
  std::fill_n(answers.begin(), count, 1);
  return answers;
}

// Its tasks are named t0, t1 and so on.
ModelResult model_with(const std::string& name, const std::vector<Answers>& tasks) {
  RunItems run;
  run.row.set_state(pb::JOB_STATE_DONE);
  for (const Answers& answers : tasks) {
    pb::TaskResult& task = *run.row.mutable_result()->add_tasks();
    task.set_task("t" + std::to_string(run.tasks.size()));
    task.set_items(std::ssize(answers));
    pb::Metric& metric = *task.add_metrics();
    metric.set_name("acc");
    metric.set_value(eval::mean(answers));
    metric.mutable_traits()->set_is_main(true);
    metric.mutable_traits()->set_is_proportion(true);
    run.row.mutable_request()->add_tasks(task.task());
    run.tasks.emplace_back().set_task(task.task());
    std::string& marks = *run.tasks.back().mutable_marks();
    for (const double value : answers) marks += value == 1 ? 'Q' : 'P';
  }
  return {name, {run}};
}

std::vector<PairedTasks> pairs_of(const std::vector<ModelResult>& models) {
  std::vector<PairedTasks> pairs;
  for (size_t i = 1; i < models.size(); ++i)
    pairs.emplace_back(compare_runs(models[0].parts, models[i].parts));
  return pairs;
}

ExperimentSummary summary_of(const std::vector<ModelResult>& models) {
  return summarize(models, pairs_of(models), wire::Lead::kScorer);
}

std::vector<ModelResult> from_50_to(size_t first, size_t second) {
  return {model_with("lab/base", {right_of_100(50), right_of_100(50)}),
          model_with("./new", {right_of_100(first), right_of_100(second)})};
}

std::string verdict_of(const ExperimentSummary& summary) {
  return verdict_sentences(summary).at(0).text;
}

TEST(SummaryVerdict, NamesTheOutcomeAndTheBoundsOfTheMean) {
  // 20 of 200 answers change, so the standard error is sqrt(20) / 200, or 2.24 points.
  EXPECT_EQ(verdict_of(summary_of(from_50_to(40, 40))),
            "./new is worse than base (mean -14.4 to -5.6 points).");
  EXPECT_THAT(verdict_of(summary_of(from_50_to(60, 60))),
              StartsWith("./new is better than base (mean +5.6"));
  EXPECT_THAT(verdict_of(summary_of(from_50_to(60, 40))),
              StartsWith("./new is mixed against base: better on t0, worse on t1"));
  EXPECT_THAT(verdict_of(summary_of(from_50_to(55, 40))),
              StartsWith("./new is worse than base on t1 (mean"));
  EXPECT_THAT(verdict_of(summary_of(from_50_to(51, 49))),
              StartsWith("./new shows no clear difference from base"));
}

TEST(SummaryVerdict, NamesTheLossOnlyIfThatIsFarHigherOnMostTasks) {
  auto models = from_50_to(60, 60);
  const auto with_ratios = [&](const std::vector<double>& ratios) {
    auto pairs = pairs_of(models);
    for (size_t i = 0; i < ratios.size(); ++i) {
      const double rise = ratios[i] - 1;
      pairs[0]->at(i).bits = RightAnswerBits{
          {{1}, {ratios[i]}},
          {.difference = rise, .interval = eval::Interval{rise - 0.1, rise + 0.1}, .p_value = 0}};
    }
    return verdict_of(summarize(models, pairs, wire::Lead::kScorer));
  };
  EXPECT_THAT(with_ratios({2, 4}),
              testing::AllOf(StartsWith("./new is better"),
                             HasSubstr(", but has 2.0 to 4.0 times the loss")));
  EXPECT_THAT(with_ratios({1.3, 4}), testing::Not(HasSubstr("loss")));
  EXPECT_THAT(with_ratios({1.55, 1.55}), testing::Not(HasSubstr("loss")));
  models = from_50_to(51, 49);
  EXPECT_THAT(with_ratios({2, 4}),
              testing::AllOf(StartsWith("./new has 2.0 to 4.0 times the loss"),
                             HasSubstr("its score shows no clear difference")));
}

TEST(SummaryVerdict, NeedsEveryTaskAndFinalScores) {
  auto models = from_50_to(20, 20);
  const std::vector<PairedTasks> unread{fail(Code::kUnavailable, "no server")};
  const ExperimentSummary summary = summarize(models, unread, wire::Lead::kScorer);
  EXPECT_EQ(summary.mean->cells[1].score, 0.2);
  EXPECT_THAT(summary.warnings, ElementsAre(HasSubstr("no server")));
  EXPECT_THAT(verdict_of(summary), StartsWith("No verdict"));

  models[1].parts[0].row.mutable_result()->mutable_tasks(0)->set_provisional(true);
  EXPECT_EQ(verdict_of(summary_of(models)),
            "No verdict on ./new: it has no final result (provisional).");
  models[1] = model_with("./new", {right_of_100(20)});
  EXPECT_EQ(verdict_of(summary_of(models)), "No verdict on ./new: t1 could not be compared.");
  EXPECT_FALSE(summary_of(models).mean->cells[1].score);
}

// Holm's correction alone calls 7 losses without a gain clear, and the summary's does not.
TEST(SummaryVerdict, IsTheOnlyRuleThatSentencesFollow) {
  for (size_t right = 36; right <= 50; ++right) {
    const auto models = from_50_to(right, 50);
    auto pairs = pairs_of(models);
    const ExperimentSummary summary = summarize(models, pairs, wire::Lead::kScorer);
    adopt_trends(summary, *pairs[0]);
    const TaskComparison& task = pairs[0]->front();
    EXPECT_EQ(sentence_of(task).find("clearly worse") != std::string::npos, right <= 42) << right;
    EXPECT_EQ(summary.tasks[0].cells[1].change->trend == Trend::kWorse, right <= 42) << right;
    const Json overall =
        overall_difference(models[0].parts, *pairs[0])->json(verdict_text(summary));
    EXPECT_THAT(overall["sentence"].get<std::string>(), StartsWith(verdict_of(summary)));
    EXPECT_EQ(overall["worse"].size(), right <= 42 ? 1U : 0U) << right;
  }
}

TEST(SummaryVerdict, SaysWhoWroteNothing) {
  const auto models = from_50_to(0, 50);
  auto pairs = pairs_of(models);
  pairs[0]->at(0).b_wrote_nothing = true;
  EXPECT_THAT(
      verdict_of(summarize(models, pairs, wire::Lead::kScorer)),
      testing::AllOf(StartsWith("./new is worse"), HasSubstr(", and wrote nothing on t0.")));
  pairs[0]->at(1).a_wrote_nothing = true;
  EXPECT_EQ(verdict_of(summarize(models, pairs, wire::Lead::kScorer)),
            "No verdict on ./new, which wrote nothing on t0: base wrote nothing on t1.");
}

TEST(SummaryBaseline, IsTypedFirstUnlessAShellHasSortedATraining) {
  using Names = std::vector<std::string>;
  for (const Names& typed :
       {Names{"lab/pythia-70m", "lab/pythia-14m"}, Names{"lab/pythia-160m", "lab/pythia-70m"},
        Names{"r/checkpoint-900", "r/checkpoint-300"},
        Names{"a/checkpoint-1000", "b/checkpoint-500"}, Names{"m@step90", "m@step10", "m@step20"}})
    EXPECT_EQ(in_baseline_order(typed), typed);
  EXPECT_THAT(in_baseline_order({"base", "r/checkpoint-1000/", "r/checkpoint-500/", "base"}),
              ElementsAre("base", "r/checkpoint-500/", "r/checkpoint-1000/"));
  EXPECT_THAT(in_baseline_order({"r/global_step100/hf", "r/global_step20/hf"}),
              ElementsAre("r/global_step20/hf", "r/global_step100/hf"));
  EXPECT_THAT(in_baseline_order({"step1000-hf", "step100-hf"}),
              ElementsAre("step100-hf", "step1000-hf"));
  // The first was typed, and a pattern has matched it again.
  EXPECT_THAT(in_baseline_order({"ckpt-1000", "ckpt-1000", "ckpt-500"}),
              ElementsAre("ckpt-1000", "ckpt-500"));
}

TEST(SummaryBaseline, IsRestoredFromTheCommandOfASortedExperiment) {
  const auto restored = [](const std::string& typed, const std::vector<std::string>& stored) {
    pb::Experiment experiment;
    experiment.set_command("muster run --llm_name " + typed + " --tasks t");
    for (const std::string& model : stored) experiment.add_entries()->set_model(model);
    restore_baseline_order(experiment);
    std::vector<std::string> models;
    for (const pb::ExperimentEntry& entry : experiment.entries()) models.push_back(entry.model());
    return models;
  };
  EXPECT_THAT(restored("p-70m p-14m", {"p-14m", "p-70m"}), ElementsAre("p-70m", "p-14m"));
  EXPECT_THAT(restored("lr-10,lr-1", {"lr-1", "lr-10"}), ElementsAre("lr-10", "lr-1"));
  EXPECT_THAT(restored("'./a 2' './a 1'", {"./a 1", "./a 2"}), ElementsAre("./a 2", "./a 1"));
  EXPECT_THAT(restored("ckpt-1000 ckpt-500", {"ckpt-500", "ckpt-1000"}),
              ElementsAre("ckpt-500", "ckpt-1000"));
  // A ranking's baseline is the first typed model.
  EXPECT_THAT(restored("ckpt-1000 ckpt-500", {"ckpt-1000", "ckpt-500"}),
              ElementsAre("ckpt-1000", "ckpt-500"));
  EXPECT_THAT(restored("m-2 'm-1*'", {"m-1", "m-2"}), ElementsAre("m-1", "m-2"));
}

// Document i of t0 has the value i % count.
TaskColumn column_of(const Answers& scores, size_t count) {
  const auto cell = [&](size_t i) { return Json{{"topic", i % count}}; };
  return {"t0", "acc", read_column(scores.size(), cell, "topic").value(), scores};
}

ExperimentSummary grouped_summary(const Answers& before, const Answers& after, size_t count) {
  const std::vector models{model_with("a", {before}), model_with("b", {after})};
  const auto pairs = pairs_of(models);
  ExperimentSummary summary = summarize(models, pairs, wire::Lead::kScorer);
  add_value_rows(std::vector{column_of(before, count)}, pairs, {}, summary);
  return summary;
}

TEST(SummaryGroups, ShowTheWorstOfManyAndChangeNoVerdict) {
  Answers before(600, 1), after(600, 1);
  for (size_t i = 7; i < 600; i += 30) after[i] = before[i + 2] = 0;
  const ExperimentSummary summary = grouped_summary(before, after, 30);
  const SummaryScore::Column& column = summary.tasks[0].columns.at(0);
  EXPECT_EQ(std::pair(column.values.size(), column.shown), std::pair(size_t{30}, size_t{8}));
  EXPECT_EQ(column.values.front().value, "7");
  EXPECT_EQ(column.values.front().cells[1].change->difference, -1);
  EXPECT_EQ(column.values.front().cells[1].change->trend, Trend::kWorse);
  EXPECT_EQ(column.values.back().cells[1].change->trend, Trend::kBetter);
  EXPECT_EQ(summary.models[1].trend, Trend::kUnclear);
}

TEST(SummaryGroups, AreRarelyClearForEqualModels) {
  constexpr int kExperiments = 300;
  std::mt19937 random(20);  // NOLINT(bugprone-random-generator-seed): a failure must repeat.
  int found = 0;
  for (int i = 0; i < kExperiments; ++i) {
    Answers before(2000), after(2000);
    for (Answers* answers : {&before, &after}) {
      for (double& value : *answers) value = random() % 2;
    }
    const auto values = grouped_summary(before, after, 20).tasks[0].columns.at(0).values;
    found += std::ranges::any_of(
        values, [](const auto& one) { return one.cells[1].change->trend != Trend::kUnclear; });
  }
  RecordProperty("found", found);
  EXPECT_LE(found, 0.06 * kExperiments);
}

TEST(SummaryRows, AverageOnlyShares) {
  ModelResult model = model_with("m", {right_of_100(20), right_of_100(40), right_of_100(90)});
  pb::Metric& bleu = *model.parts[0].row.mutable_result()->mutable_tasks(2)->mutable_metrics(0);
  bleu.set_name("bleu");
  bleu.mutable_traits()->set_is_proportion(false);
  EXPECT_DOUBLE_EQ(*summary_of({model}).mean->cells[0].score, 0.3);
}

TEST(SummaryRows, HaveEachWarningOnceAndASubsetAsASetting) {
  auto models = from_50_to(50, 50);
  for (ModelResult& model : models) {
    for (pb::TaskResult& task : *model.parts[0].row.mutable_result()->mutable_tasks()) {
      task.mutable_subset()->set_drawn(100);
      task.mutable_subset()->set_questions(900);
      task.set_reused(30);
    }
  }
  EXPECT_THAT(summary_of(models).warnings, IsEmpty());
  EXPECT_THAT(summary_caption(models, summary_of(models), false),
              testing::HasSubstr("; 100 random questions each."));
  models[1].parts[0].row.mutable_result()->mutable_tasks(0)->set_cut_prompts(3);
  EXPECT_THAT(summary_of(models).warnings, ElementsAre(StartsWith("./new: t0: 3 of 100 prompts")));
  models[0].parts[0].row.mutable_result()->mutable_tasks(0)->set_cut_prompts(3);
  EXPECT_THAT(summary_of(models).warnings, ElementsAre(StartsWith("t0: 3 of 100 prompts")));
}

TEST(SummaryRows, HaveShortNamesThatDiffer) {
  std::vector<ModelResult> models;
  for (const char* name :
       {"/runs/aa/step-1", "/runs/bb/step-1/", "lab/m@refs/pr/1", "twin", "twin", "./\x1b[2J"})
    models.push_back({name, {}});
  EXPECT_THAT(short_names(models), ElementsAre("aa/step-1", "bb/step-1", "m@refs/pr/1", "twin #4",
                                               "twin #5", "./\ufffd[2J"));
}

// The share of experiments with seven tasks of 100 questions in which any model gets a clear
// verdict. Each later model loses and gains this many of 1,000 questions, on average.
double share_of_findings(size_t models, unsigned lost, unsigned gained, int experiments) {
  std::mt19937 random(models);
  int found = 0;
  for (int i = 0; i < experiments; ++i) {
    std::vector<ModelResult> all;
    while (all.size() < models) {
      std::vector<Answers> tasks(7, right_of_100(50));
      for (Answers& answers : tasks) {
        for (double& value : answers) {
          if (!all.empty() && random() % 500 < (value == 1 ? lost : gained)) value = 1 - value;
        }
      }
      all.push_back(model_with(std::to_string(all.size()), tasks));
    }
    found += std::ranges::any_of(summary_of(all).models, [&](const auto& model) {
      return lost > gained ? model.trend == Trend::kWorse
                           : model.trend.value_or(Trend::kUnclear) != Trend::kUnclear;
    });
  }
  testing::Test::RecordProperty("found_" + std::to_string(models) + "_" + std::to_string(lost),
                                static_cast<int>(found));
  return 1.0 * found / experiments;
}

TEST(SummaryVerdict, IsRareForEqualModelsAndUsualForFivePoints) {
  EXPECT_LE(share_of_findings(2, 100, 100, 300), 0.06);
  EXPECT_LE(share_of_findings(10, 100, 100, 100), 0.06);
  EXPECT_GE(share_of_findings(2, 125, 75, 300), 0.70);
}

}  // namespace
}  // namespace muster::results
