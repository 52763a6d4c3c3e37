#include "results/comparison/run_comparison.h"

#include <gtest/gtest.h>

#include "results/comparison/comparison_words.h"
#include "wire/pages/run_items.h"

namespace muster::results {
namespace {

// A run on tasks of which so many items are right, wrong: "1100".
RunItems run_of(const std::vector<std::pair<std::string, std::string>>& tasks,
                const std::string& digest = "d") {
  RunItems run;
  for (const auto& [name, right] : tasks) {
    run.row.mutable_request()->add_tasks(name);
    pb::TaskResult& result = *run.row.mutable_result()->add_tasks();
    result.set_task(name);
    result.set_num_fewshot(3);
    pb::TaskMarks& marks = run.tasks.emplace_back();
    marks.set_task(name);
    marks.set_task_digest(digest);
    for (const char one : right) *marks.mutable_marks() += one == '1' ? 'Q' : 'P';
  }
  return run;
}

// With a chance of that.
std::string said(TaskComparison comparison, double p) {
  comparison.p_adjusted = p;
  if (comparison.result) comparison.result->p_value = p;
  return sentence_of(comparison);
}

// A run of the first items of the real tinyMMLU.
RunItems mmlu_run(const std::string& right) {
  const Digest digest = wire::rebuild_task("tinyMMLU").value()->digest_of_first(right.size());
  return run_of({{"tinyMMLU", right}}, std::string(digest.view()));
}

TEST(RunComparison, CountsWhoIsRightOnTheSameItems) {
  const auto all =
      compare_runs(run_of({{"t", "11100000"}, {"u", "1"}}), run_of({{"t", "10011111"}}));
  ASSERT_EQ(all.size(), 1u) << "B has no u";
  EXPECT_TRUE(all[0].same_items);
  EXPECT_EQ(all[0].common, 8);
  EXPECT_EQ(*all[0].result->counts, (eval::PairedCounts{1, 2, 5, 0}));
  EXPECT_DOUBLE_EQ(all[0].result->p_value, 2 * (1 + 7 + 21) / 128.0);
  EXPECT_EQ(said(all[0], 0.26),
            "On the same 8 items, B answers 3 more correctly than A (p = 0.26).");
}

TEST(RunComparison, ChanceIsRoundedAsThePagesDoIt) {
  const auto all = compare_runs(run_of({{"t", "10"}}), run_of({{"t", "11"}}));
  EXPECT_EQ(said(all[0], 0.625),
            "On the same 2 items, B answers 1 more correctly than A (p = 0.63).");
  EXPECT_EQ(said(all[0], 0.0034),
            "On the same 2 items, B answers 1 more correctly than A (p = 0.003).");
}

// By itself each task would be called hardly chance (p = 0.031).
TEST(RunComparison, OfSeveralTasksOneMayDifferByChance) {
  auto all = compare_runs(run_of({{"t", "000000"}, {"u", "000000"}, {"v", ""}}),
                          run_of({{"t", "111111"}, {"u", "111111"}, {"v", ""}}));
  ASSERT_EQ(all.size(), 3u);
  EXPECT_DOUBLE_EQ(all[0].result->p_value, 0.03125);
  EXPECT_DOUBLE_EQ(all[0].p_adjusted, 0.0625) << "of the third there is no test";
  all[0].trend = Trend::kUnclear;
  EXPECT_EQ(sentence_of(all[0]),
            "On the same 6 items, B answers 6 more correctly than A, which is no clear difference "
            "among this many tests (p = 0.03).");
}

TEST(RunComparison, ABeginningIsComparedWhereItIsKnownToBeOne) {
  const auto all = compare_runs(mmlu_run("1100"), mmlu_run("01"));
  EXPECT_FALSE(all[0].same_items);
  EXPECT_EQ(all[0].common, 2);
  EXPECT_EQ(*all[0].result->counts, (eval::PairedCounts{1, 1, 0, 0}));
  EXPECT_EQ(said(all[0], 0.0004),
            "On the 2 items that both answered, B answers 1 fewer correctly than A (p < 0.001).");
  const auto none = compare_runs(mmlu_run("1100"), run_of({{"tinyMMLU", "01"}}));
  EXPECT_EQ(none[0].common, 0);
  EXPECT_FALSE(none[0].result);
  EXPECT_EQ(said(none[0], 1), "A has 4 items and B has 2 items, but the items differ.");
}

TEST(RunComparison, OtherExamplesAreOtherQuestions) {
  RunItems a = mmlu_run("1100");
  a.row.mutable_result()->mutable_tasks(0)->set_num_fewshot(5);
  const auto all = compare_runs(a, mmlu_run("11"));
  EXPECT_EQ(all[0].common, 0);
}

TEST(RunComparison, SaysSoWhenThereIsNoDifference) {
  const RunItems run = run_of({{"t", "10"}});
  const auto same = compare_runs(run, run);
  EXPECT_EQ(said(same[0], 1), "On the same 2 items, A and B have the same correct answers.");
  const auto crossed = compare_runs(run, run_of({{"t", "01"}}));
  EXPECT_EQ(said(crossed[0], 1),
            "On the same 2 items, A and B have the same score but differ on some items.");
}

TEST(RunComparison, ManyItemsAreCountedForPeople) {
  const RunItems run = run_of({{"t", std::string(14042, '1')}});
  EXPECT_EQ(said(compare_runs(run, run)[0], 1),
            "On the same 14,042 items, A and B have the same correct answers.");
  const auto better = compare_runs(run_of({{"t", std::string(14042, '0')}}), run);
  EXPECT_EQ(said(better[0], 0),
            "On the same 14,042 items, B answers 14,042 more correctly than A (p < 0.001).");
}

pb::TaskResult& task_of(RunItems& run, int index = 0) {
  return *run.row.mutable_result()->mutable_tasks(index);
}

pb::MetricTraits& add_metric(pb::TaskResult& task, const std::string& name) {
  task.set_output_type("loglikelihood");
  pb::Metric& metric = *task.add_metrics();
  metric.set_name(name);
  metric.mutable_traits()->set_is_main(task.metrics_size() == 1);
  metric.mutable_traits()->set_value_index(static_cast<uint32_t>(task.metrics_size() - 1));
  return *metric.mutable_traits();
}

TEST(RunComparison, TheDigestsOfTheDocumentsDecideWhereBothRunsHaveThem) {
  RunItems a = run_of({{"t", "10"}}, "chat"), b = run_of({{"t", "11"}}, "plain");
  task_of(a).set_documents_digest("same");
  task_of(b).set_documents_digest("same");
  const TaskComparison reworded = compare_runs(a, b).at(0);
  EXPECT_TRUE(reworded.same_items && reworded.prompts_differ && reworded.result);
  b.tasks[0].set_task_digest("chat");
  task_of(b).set_documents_digest("other answers");
  EXPECT_EQ(compare_runs(a, b).at(0).common, 0);
}

TEST(RunComparison, MainMetricsThatDifferOnlyInTheirFilterAreComparedWithANote) {
  RunItems plain = run_of({{"t", "100"}}), extracted = run_of({{"t", "111"}}), other = extracted;
  add_metric(task_of(plain), "exact_match").set_is_proportion(true);
  add_metric(task_of(extracted), "exact_match,extract").set_is_proportion(true);
  add_metric(task_of(other), "acc,extract").set_is_proportion(true);
  const TaskComparison compared = compare_runs(plain, extracted).at(0);
  EXPECT_EQ(said(compared, 1),
            "On the same 3 items, B answers 2 more correctly than A (p = 1.00).");
  EXPECT_EQ(compared.settings_difference,
            "The answers were extracted differently: A is scored by exact_match and B by "
            "exact_match,extract.");
  EXPECT_EQ(compare_runs(extracted, plain).at(0).metric_of_b, "exact_match");
  EXPECT_EQ(compare_runs(extracted, extracted).at(0).settings_difference, "");
  EXPECT_EQ(compare_runs(plain, other).at(0).obstacle, "a run lacks exact_match");
  EXPECT_FALSE(compare_runs(plain, extracted, {.metric = "exact_match"}).at(0).result)
      << "a metric that the user named is not replaced";
}

TEST(RunComparison, SaysWhenTheThinkingDiffers) {
  const auto run_with = [](const std::string& mode) {
    RunItems run = run_of({{"t", "101"}});
    pb::Note& note = *task_of(run).add_notes();
    note.set_kind(pb::Note::MODEL);
    note.set_is_detail(true);
    note.set_text("thinking: " + mode);
    return run;
  };
  const RunItems off = run_with("off");
  EXPECT_EQ(compare_runs(off, run_with("on, at low effort")).at(0).settings_difference,
            "Thinking differs: in A it was off; in B it was on, at low effort.");
  EXPECT_EQ(compare_runs(off, off).at(0).settings_difference, "");
  EXPECT_EQ(compare_runs(off, run_of({{"t", "101"}})).at(0).settings_difference, "");
}

TEST(RunComparison, OtherTargetsGiveNoTestIfItIsUnknownWhichHaveChanged) {
  RunItems a = run_of({{"t", "101"}}), b = run_of({{"t", "110"}});
  task_of(a).set_documents_digest("a");
  task_of(b).set_documents_digest("b");
  EXPECT_EQ(compare_runs(a, b).at(0).common, 0);
  task_of(a).set_questions_digest("q");
  task_of(b).set_questions_digest("other");
  EXPECT_EQ(compare_runs(a, b).at(0).common, 0);
  task_of(b).set_questions_digest("q");
  EXPECT_EQ(compare_runs(a, b).at(0).common, 3);
  EXPECT_TRUE(compare_runs(a, b).at(0).needs_new_baseline);
  EXPECT_FALSE(compare_runs(a, b).at(0).result);
  EXPECT_FALSE(compare_runs(a, a).at(0).needs_new_baseline);
}

TEST(RunComparison, AShorterRunIsComparedIfItHasTheFirstDocumentsOfTheLonger) {
  RunItems a = run_of({{"t", "101"}}, "a"), b = run_of({{"t", "11"}}, "b");
  const CompareSources sources{
      .first_documents = [&](const RunItems& run, const pb::TaskResult&, size_t count) {
        return std::string(&run == &a && count == 2 ? "first two" : "");
      }};
  task_of(b).set_documents_digest("first two");
  EXPECT_EQ(compare_runs(a, b, sources).at(0).common, 2);
  EXPECT_EQ(compare_runs(b, a, sources).at(0).common, 2);
  task_of(b).set_documents_digest("two others");
  EXPECT_EQ(compare_runs(a, b, sources).at(0).common, 0);
}

TEST(RunComparison, APerplexityIsComparedByItsItemsLogLikelihoods) {
  RunItems a = run_of({{"t", std::string(20, '0')}});
  add_metric(task_of(a), "perplexity").set_lower_is_better(true);
  add_metric(task_of(a), "acc").set_is_mean(true);
  add_metric(task_of(a), "estimate");
  const RunItems b = a;
  CompareSources sources{
      .values = [&](const RunItems& run, const pb::TaskResult&, uint32_t index, size_t count) {
        const double of_a = index == 0 ? -3 : 1, of_b = index == 0 ? -2.5 : 0;
        return Result<std::vector<double>>(std::vector<double>(count, &run == &a ? of_a : of_b));
      }};
  const auto sentence = [&] { return said(compare_runs(a, b, sources).at(0), 0.5); };
  EXPECT_EQ(sentence(), "On the same 20 items, B has a lower perplexity than A (p = 0.50).");
  sources.metric = "acc";
  EXPECT_EQ(sentence(), "On the same 20 items, B answers 20 fewer correctly than A (p = 0.50).");
  sources.metric = "estimate";
  EXPECT_TRUE(
      sentence().ends_with("estimate is an estimate for the whole task; use its raw mean."));
  sources.metric = "other";
  EXPECT_TRUE(compare_runs(a, b, sources).empty());
  sources = {};
  EXPECT_EQ(sentence(),
            "The 20 items that both answered cannot be compared: only 'muster compare' tests "
            "perplexity.");
}

TEST(RunComparison, AnUnscoredTaskIsNotTested) {
  RunItems run = run_of({{"t", "00"}});
  task_of(run).set_output_type("unscored");
  const TaskComparison comparison = compare_runs(run, run).at(0);
  EXPECT_FALSE(comparison.result);
  EXPECT_EQ(comparison.obstacle, "the pool computed no metrics");
}

TEST(RunComparison, TheAverageOfACodeTaskIsComparedWithItsPassRate) {
  RunItems a = run_of({{"t", "00"}}), b = run_of({{"t", "1111"}});
  add_metric(task_of(a, 0), "pass@1,test").set_is_proportion(true);
  pb::TaskResult& sampled = task_of(b, 0);
  add_metric(sampled, "avg@2,test").set_is_mean(true);
  sampled.mutable_metrics(0)->set_value(1);
  sampled.set_items(4);
  sampled.set_evaluated_documents(2);
  EXPECT_EQ(compare_runs(a, b).at(0).result.value().difference, 1);
}

TEST(RunComparison, AGroupIsComparedOverTheItemsOfItsTasks) {
  RunItems a = run_of({{"t", "000"}, {"u", "000"}}), b = run_of({{"t", "111"}, {"u", "111"}});
  for (RunItems* run : {&a, &b}) {
    for (const int index : {0, 1}) add_metric(task_of(*run, index), "acc").set_is_proportion(true);
  }
  pb::GroupResult& group = *a.row.mutable_result()->add_groups();
  group.set_group("g");
  group.add_children("t");
  group.add_children("u");
  group.add_metrics()->set_name("acc");
  const TaskComparison whole = compare_runs(a, b, {.with_groups = true}).at(2);
  EXPECT_EQ(whole.common, 6);
  EXPECT_DOUBLE_EQ(whole.p_adjusted, 0.03125);
  RunItems unweighted = a;
  task_of(unweighted, 0).set_items(3);
  unweighted.row.mutable_result()->mutable_groups(0)->mutable_metrics(0)->set_value(0.5);
  EXPECT_EQ(compare_runs(unweighted, b, {.with_groups = true}).size(), 2u);
  b.tasks.pop_back();
  EXPECT_EQ(compare_runs(a, b, {.with_groups = true}).size(), 1u);
}

// Tasks t and u of three items, all wrong by the main metric, in a group. An empty scorer: none.
RunItems scored_run(const std::string& of_t, const std::string& of_u, double value,
                    const std::string& name = "muster_acc") {
  RunItems run = run_of({{"t", "000"}, {"u", "000"}});
  pb::GroupResult& group = *run.row.mutable_result()->add_groups();
  group.set_group("g");
  for (const int index : {0, 1}) {
    pb::TaskResult& task = task_of(run, index);
    task.set_items(3);
    group.add_children(task.task());
    add_metric(task, "exact_match").set_is_proportion(true);
    const std::string& scorer = index == 0 ? of_t : of_u;
    if (scorer.empty()) continue;
    pb::MetricTraits& traits = add_metric(task, std::string(name).append(",").append(scorer));
    traits.set_is_of_scorer(true);
    traits.set_is_mean(true);
    task.mutable_metrics(1)->set_value(value);
  }
  if (of_t.empty() || of_u.empty()) return run;
  pb::Metric& pooled = *group.add_metrics() = task_of(run).metrics(1);
  if (of_t != of_u) pooled.set_name(name + ",mixed");
  return run;
}

CompareSources by_metric(const std::string& metric) {
  return {.metric = metric,
          .values =
              [](const RunItems&, const pb::TaskResult& task, uint32_t index, size_t count) {
                return Result<std::vector<double>>(
                    std::vector<double>(count, task.metrics(static_cast<int>(index)).value()));
              },
          .with_groups = true};
}

TEST(RunComparison, MustersMetricIsNamedWithoutItsScorer) {
  const RunItems a = scored_run("number", "letter", 0), b = scored_run("number", "letter", 1);
  const auto all = compare_runs(a, b, by_metric("muster_acc"));
  ASSERT_EQ(all.size(), 3U);
  EXPECT_EQ(all[0].metric, "muster_acc,number");
  EXPECT_EQ(all[1].metric, "muster_acc,letter");
  EXPECT_EQ(all[2].metric, "muster_acc,mixed");
  EXPECT_EQ(all[2].result.value().counts.value().only_b, 6);
  EXPECT_EQ(compare_runs(a, b, by_metric("")).at(0).result.value().difference, 0);
  EXPECT_EQ(compare_runs(a, b, by_metric("muster_acc,letter")).size(), 1U);
  const RunItems sampled = scored_run("number", "letter", 0.5, "muster_acc_avg@4");
  for (const char* name : {"muster_acc", "muster_acc_avg@4"}) {
    const TaskComparison group = compare_runs(sampled, b, by_metric(name)).at(2);
    EXPECT_EQ(group.metric, "muster_acc_avg@4,mixed");
    EXPECT_EQ(group.result.value().difference, 0.5);
  }
}

TEST(RunComparison, DifferentScorersAreNotCompared) {
  const RunItems a = scored_run("number", "", 0), b = scored_run("math", "letter", 1);
  const auto all = compare_runs(a, b, by_metric("muster_acc"));
  ASSERT_EQ(all.size(), 2U);
  EXPECT_TRUE(all[0].obstacle.starts_with("run A used the scorer number and run B used math;"));
  EXPECT_TRUE(all[1].obstacle.starts_with("run A has no muster_acc;"));
  EXPECT_TRUE(compare_runs(b, a, by_metric("muster_acc")).at(1).obstacle.starts_with("run B has"));
  EXPECT_EQ(compare_runs(a, b, by_metric("muster_acc,number")).at(0).obstacle, all[0].obstacle);
  EXPECT_EQ(compare_runs(a, a, by_metric("muster_acc")).size(), 1U);
}

TEST(RunComparison, TheScorerLeadsWhereBothRunsHaveTheSameCompleteGrading) {
  CompareSources sources = by_metric("");
  sources.lead = wire::Lead::kScorer;
  const RunItems a = scored_run("number", "", 0);
  RunItems b = scored_run("number", "letter", 1);
  const auto all = compare_runs(a, b, sources);
  EXPECT_EQ(all.at(0).result.value().difference, 1);
  EXPECT_EQ(all.at(1).result.value().difference, 0);
  EXPECT_TRUE(all.at(1).settings_difference.starts_with("Only run B has muster_acc"));
  pb::TaskResult& task = *b.row.mutable_result()->mutable_tasks(0);
  task.mutable_misses()->Resize(pb::Miss_ARRAYSIZE, 1);
  EXPECT_TRUE(compare_runs(a, b, sources).at(0).obstacle.ends_with("ungraded"));
  task.mutable_grading()->set_version("2");
  EXPECT_TRUE(
      compare_runs(a, b, sources).at(0).obstacle.starts_with("the runs were graded by different"));
}

TEST(RunComparison, ATaskThatWasNotReadStillCountsAmongTheTests) {
  CompareSources sources = by_metric("muster_acc");
  sources.values = [read = sources.values](const RunItems& run, const pb::TaskResult& task,
                                           uint32_t index,
                                           size_t count) -> Result<std::vector<double>> {
    if (task.task() == "u") return fail(Code::kUnsupported, "too many");
    return read(run, task, index, count);
  };
  const auto all =
      compare_runs(scored_run("number", "number", 0), scored_run("number", "number", 1), sources);
  EXPECT_DOUBLE_EQ(all.at(0).p_adjusted, 2 * all.at(0).result.value().p_value);
}

}  // namespace
}  // namespace muster::results
