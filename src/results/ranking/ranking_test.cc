#include "results/ranking/ranking.h"

#include <gtest/gtest.h>

#include <cmath>

#include "results/comparison/finished_tasks.h"
#include "results/comparison/setup_differences.h"

namespace muster::results {
namespace {

// A finished run on the task "t", whose items are right and wrong as in "1100".
RunItems run_of_size(uint64_t bytes, const std::string& right, double score) {
  RunItems run;
  run.row.set_job(std::to_string(bytes) + right);
  run.row.mutable_model()->set_quantization(bytes == 16 ? "" : "awq");
  run.row.set_state(pb::JOB_STATE_DONE);
  run.row.mutable_model()->set_bytes(bytes);
  run.row.mutable_request()->add_tasks("t");
  pb::TaskResult& task = *run.row.mutable_result()->add_tasks();
  task.set_task("t");
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(score);
  metric.mutable_traits()->set_is_main(true);
  metric.mutable_traits()->set_is_proportion(true);
  run.tasks.emplace_back().set_task("t");
  for (const char one : right) *run.tasks[0].mutable_marks() += one == '1' ? 'Q' : 'P';
  return run;
}

std::vector<RankedRun> ranked(const std::vector<RunItems>& runs) {
  std::vector<RankedRun> named;
  for (const RunItems& run : runs) named.push_back({"q" + std::to_string(named.size()), run.row});
  return named;
}

Ranking cost_of_runs(const std::vector<RunItems>& runs, const CompareSources& sources = {}) {
  const auto pair = [&](size_t a, size_t b) { return compare_runs(runs[a], runs[b], sources); };
  return rank_runs(ranked(runs), pair, wire::Lead::kScorer);
}

TEST(Ranking, VariantsAreSortedByScoreAndNamedByWhatDiffers) {
  std::vector runs{run_of_size(16, "1100", 0.5), run_of_size(16, "1000", 0.25),
                   run_of_size(16, "1110", 0.75)};
  EXPECT_FALSE(has_variants(ranked(runs)));
  for (RunItems& run : runs) run.row.mutable_request()->set_gen_kwargs(R"({"max_gen_toks":8})");
  runs[1].row.mutable_request()->mutable_lm_eval()->set_system_instruction("Be kind");
  runs[2].row.mutable_request()->set_gen_kwargs(R"({"max_gen_toks":8,"top_k":2})");
  runs.push_back(runs[0]);
  EXPECT_TRUE(has_variants(ranked(runs)));
  const Ranking ranking = cost_of_runs(runs);
  const auto& rows = ranking.tasks.at(0).rows;
  ASSERT_EQ(rows.size(), 3U);
  EXPECT_EQ(rows[0].difference, 0.25);
  EXPECT_EQ(describe_variant(rows[0].variant), "top_k=2, system_instruction=(default)");
  EXPECT_TRUE(rows[1].is_baseline);
  EXPECT_EQ(rows[2].difference, -0.25);
  EXPECT_EQ(rows[2].variant.at("system_instruction"), "Be kind");
  EXPECT_TRUE(ranking.warnings.empty());
}

TEST(Ranking, WarnsOfAQuantizedBaselineThatIsNotTheLargest) {
  const auto cost = cost_of_runs({run_of_size(4, "10", 0.5), run_of_size(8, "11", 1)});
  EXPECT_EQ(cost.tasks.at(0).rows.at(1).difference, 0.5);
  EXPECT_TRUE(cost.warnings.at(0).starts_with("q0: it is the baseline because it is named first"));
}

TEST(Ranking, CountsFlipsInBothDirectionsAndSortsBySize) {
  const auto cost = cost_of_runs(
      {run_of_size(16, "1110", 0.75), run_of_size(4, "1001", 0.5), run_of_size(32, "1110", 0.75)});
  EXPECT_TRUE(cost.warnings.empty());
  const auto& rows = cost.tasks.at(0).rows;
  ASSERT_EQ(rows.size(), 3U);
  EXPECT_FALSE(rows[0].difference);
  EXPECT_EQ(rows[1].model, "q2");
  EXPECT_EQ(rows[1].flipped(), 0.0);
  EXPECT_EQ(rows[2].difference, -0.25);
  EXPECT_EQ(rows[2].flipped(), 0.75);
}

TEST(Ranking, GivesNoDifferenceThatTheItemsDoNotSupport) {
  for (const RunItems& other : {run_of_size(4, "10", 0.5), run_of_size(4, "1000", 0.5)}) {
    const auto cost = cost_of_runs({run_of_size(16, "1110", 0.75), other});
    EXPECT_FALSE(cost.tasks.at(0).rows.at(1).difference);
    EXPECT_TRUE(cost.warnings.at(0).starts_with("q1: t was not compared: "));
  }
}

// Two documents with five words in all.
TEST(Ranking, GivesTheIntervalOfAPerplexityAsAPerplexity) {
  std::vector runs{run_of_size(16, "00", std::exp(2.0)), run_of_size(4, "00", std::exp(2.6))};
  for (RunItems& run : runs) {
    pb::Metric& metric = *run.row.mutable_result()->mutable_tasks(0)->mutable_metrics(0);
    metric.set_name("word_perplexity");
    metric.mutable_traits()->set_is_proportion(false);
    metric.mutable_traits()->set_lower_is_better(true);
    metric.mutable_traits()->set_value_index(0);
  }
  CompareSources sources;
  sources.values = [](const RunItems& run, const pb::TaskResult&, uint32_t, size_t) {
    return run.row.model().bytes() == 16 ? std::vector{-4.0, -6.0} : std::vector{-5.0, -8.0};
  };
  const auto cost = cost_of_runs(runs, sources);
  const auto& row = cost.tasks.at(0).rows.at(1);
  const auto nats = compare_runs(runs[0], runs[1], sources).at(0).result.value().interval.value();
  EXPECT_NEAR(row.interval.value().low, std::exp((10 - 2 * nats.high) / 5) - std::exp(2.0), 1e-9);
  EXPECT_NEAR(row.interval.value().high, std::exp((10 - 2 * nats.low) / 5) - std::exp(2.0), 1e-9);
  EXPECT_FALSE(row.flipped());
}

TEST(SetupDifferences, NamesOnlyWhatBothRunsRecord) {
  const pb::JobRow unknown = run_of_size(1, "1", 1).row;
  pb::JobRow a = unknown;
  pb::TokenizerTraits* traits = a.mutable_model()->mutable_tokenizer_traits();
  traits->set_template_digest("a");
  traits->set_adds_bos(false);
  traits->add_end_tokens(2);
  EXPECT_EQ(setup_differences(a, a) + setup_differences(a, unknown), "");
  pb::JobRow b = a;
  traits = b.mutable_model()->mutable_tokenizer_traits();
  traits->set_template_digest("b");
  traits->set_adds_bos(true);
  traits->add_end_tokens(7);
  EXPECT_EQ(setup_differences(a, b).find("end tokens"), std::string::npos);
  b.mutable_result()->mutable_tasks(0)->mutable_generation();
  EXPECT_EQ(setup_differences(a, b),
            "the chat template, the BOS token (added instead of not added) and the end tokens (2, "
            "7 instead of 2)");
}

TEST(SetupDifferences, NamesOtherTokensAndPositions) {
  pb::JobRow a = run_of_size(1, "1", 1).row;
  a.mutable_model()->mutable_tokenizer_traits()->set_rope_base(100'000.001);
  pb::JobRow b = a;
  b.mutable_model()->mutable_tokenizer_traits()->set_rope_base(100'000.001F);
  EXPECT_EQ(setup_differences(a, b), "");
  b.mutable_model()->mutable_tokenizer_traits()->set_rope_base(10'000);
  EXPECT_EQ(setup_differences(a, b, /*has_other_inputs=*/true),
            "the token ids of the same prompts and the RoPE base (10000 instead of 100000)");
}

TEST(SetupDifferences, IgnoresSamplingSettingsOfGreedyRuns) {
  pb::JobRow a = run_of_size(1, "1", 1).row, b = a;
  a.mutable_result()->mutable_tasks(0)->mutable_generation()->set_top_k(20);
  pb::Generation& generation = *b.mutable_result()->mutable_tasks(0)->mutable_generation();
  EXPECT_EQ(setup_differences(a, b), "");
  generation.set_repetition_penalty(1.1);
  EXPECT_TRUE(setup_differences(a, b).starts_with("the generation settings"));
}

TEST(FinishedTasks, NeedAllTheirItemsAndVerdicts) {
  for (const std::string marks : {"QP", "Q0", "PP"}) {
    RunItems run = run_of_size(1, "10", 0.5);
    run.row.set_state(pb::JOB_STATE_CANCELLED);
    run.row.mutable_partial()->Swap(run.row.mutable_result());
    pb::GroupResult& group = *run.row.mutable_partial()->add_groups();
    group.set_group("g");
    group.add_children("t");
    run.tasks[0].set_marks(marks);
    keep_finished_tasks(run);
    EXPECT_EQ(run.row.result().tasks_size(), marks == "QP" ? 1 : 0) << marks;
    EXPECT_EQ(run.row.result().groups_size(), run.row.result().tasks_size());
  }
}

}  // namespace
}  // namespace muster::results
