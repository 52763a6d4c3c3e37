// The pure parts of a sweep: its models, steps, summary and series, and finding runs by name.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <string>
#include <tuple>
#include <vector>

#include "cli/comparison/ranking_labels.h"
#include "cli/flags/model_list.h"
#include "cli/jobs/variants.h"
#include "cli/output/plot_link.h"
#include "cli/runs/run_lookup.h"
#include "results/ranking/summary.h"
#include "results/step_series.h"

namespace muster::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// A finished run of the Hub model lab/m with one task.
pb::JobRow run_at(const std::string& revision, double value = 0.5) {
  pb::JobRow row;
  row.set_job("job-" + revision);
  row.set_run(1);
  row.set_state(pb::JOB_STATE_DONE);
  row.mutable_model()->set_name("lab/m");
  row.mutable_model()->set_revision(revision);
  row.mutable_model()->set_dtype("float32");
  pb::TaskResult& task = *row.mutable_result()->add_tasks();
  task.set_task("t");
  task.set_items(10);
  task.set_documents(100);
  task.set_num_fewshot(5);
  task.set_wanted_votes(2);
  task.set_least_votes(2);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(value);
  metric.set_stderr(0.125);
  return row;
}

pb::JobRow run_in(const std::string& parent, const std::string& folder) {
  pb::JobRow row = run_at("");
  row.set_job(parent + folder);
  row.mutable_model()->set_name(folder);
  row.mutable_model()->set_path(parent + folder);
  return row;
}

pb::TaskResult& task_in(pb::JobRow& row) { return *row.mutable_result()->mutable_tasks(0); }

TEST(Sweep, ModelsThatDifferInNumbersAreSortedAndOthersKeepTheirOrder) {
  EXPECT_THAT(list_models({"z/c-1000", "a/b,z/c-0500", "z/c-20", "a/b"}, {})->models,
              ElementsAre("z/c-20", "z/c-0500", "z/c-1000", "a/b"));
  EXPECT_THAT(list_models({"a/b"}, {"step10", "step9", "main"})->models,
              ElementsAre("a/b@step9", "a/b@step10", "a/b@main"));
  EXPECT_THAT(list_models({"a/b,dtype=float"}, {})->models, ElementsAre("a/b,dtype=float"));
  EXPECT_EQ(list_models({"a/b@main"}, {"step1"}).error().code, Code::kInvalidArgument);
  EXPECT_EQ(list_models({"a/b"}, {"step 1"}).error().code, Code::kInvalidArgument);
  EXPECT_EQ(list_models({"/no/such/checkpoint-*"}, {}).error().code, Code::kNotFound);
}

TEST(Sweep, TheBaselineOfARankingStaysFirst) {
  for (const std::vector<std::string>& models : std::vector<std::vector<std::string>>{
           {"a/b:Q8_0", "a/b:Q4_0"}, {"a/b-8bit", "a/b-4bit"}, {"a/b-GPTQ-Int8", "a/b-GPTQ-Int4"}})
    EXPECT_EQ(list_models(models, {})->models, models);
  EXPECT_THAT(list_models({"a/b-70m", "a/b-160m", "a/b-14m"}, {}, true)->models,
              ElementsAre("a/b-70m", "a/b-14m", "a/b-160m"));
  EXPECT_THAT(list_models({"a/checkpoint8", "a/checkpoint4"}, {})->models,
              ElementsAre("a/checkpoint4", "a/checkpoint8"));
}

TEST(Sweep, VariantsAreAllCombinationsInOrder) {
  const auto variants = list_variants({"prompt=a=b", "num-fewshot=5", "prompt=", "num_fewshot=0"});
  EXPECT_EQ(Json(variants.value()), Json::parse(R"([
      {"prompt": "a=b", "num_fewshot": "5"}, {"prompt": "a=b", "num_fewshot": "0"},
      {"prompt": "", "num_fewshot": "5"}, {"prompt": "", "num_fewshot": "0"}])"));
  EXPECT_THAT(list_variants({"limit=1", "limit=2"}).error().message, HasSubstr("KEY is one of"));
  EXPECT_THAT(list_variants({"prompt"}).error().message, HasSubstr("KEY=VALUE"));
  EXPECT_THAT(list_variants({"num_fewshot=0,5"}).error().message, HasSubstr("only 1 value"));
  EXPECT_THAT(list_variants({"prompt=a", "prompt=a"}).error().message, HasSubstr("twice"));
}

TEST(Sweep, LongPromptsAreCutToWhereTheyDiffer) {
  results::Ranking::Task task;
  for (const char* ending : {"brief.", "kind.\nAlways, and at great length."}) {
    task.rows.emplace_back().variant["prompt"] =
        std::string("You are an assistant that answers questions. Be ") + ending;
  }
  task.rows.emplace_back().variant["prompt"] = nullptr;
  const std::vector<TextColumn> columns = label_columns_of(task, 21);
  ASSERT_EQ(columns.size(), 1U);
  EXPECT_THAT(columns[0].cells, ElementsAre("…brief.", "…kind.\\nAlways, and…", "(default)"));
}

TEST(Sweep, AStepIsANumberAfterACountersName) {
  const std::tuple<const char*, int64_t, const char*> cases[] = {
      {"step1000", 1000, "step*"},
      {"checkpoint-500", 500, "checkpoint-*"},
      {"stage1-step20-tokens5B", 20, "stage1-step*-tokens*B"},
      {"epoch=3-step=70", 70, "epoch=*-step=*"},
      {"lr3-iter_0000100", 100, "lr3-iter_*"},
      {"250", 250, "*"}};
  for (const auto& [name, number, pattern] : cases) {
    const auto step = results::find_step(name);
    ASSERT_TRUE(step) << name;
    EXPECT_EQ(step->number, number) << name;
    EXPECT_EQ(step->pattern, pattern) << name;
  }
  for (const char* name : {"", "main", "pythia-70m", "tokens5B", "step99999999999999999999"}) {
    EXPECT_FALSE(results::find_step(name)) << name;
  }
}

TEST(Sweep, AFileHasASeriesForEachResearcher) {
  const auto upload = [](const char* step, const char* task, const char* researcher) {
    pb::JobRow row = run_at(step);
    row.mutable_request()->set_manifest("an upload");
    row.set_researcher(researcher);
    task_in(row).set_task(task);
    return std::vector{row};
  };
  EXPECT_EQ(results::step_series(upload("step1", "quiz", "a"), upload("step2", "quiz", "a")).size(),
            1u);
  EXPECT_TRUE(
      results::step_series(upload("step1", "quiz", "a"), upload("step2", "quiz", "b")).empty());
  EXPECT_TRUE(
      results::step_series(upload("step1", "mmlu", "a"), upload("step2", "mmlu", "a")).empty());
}

TEST(Sweep, ASeriesHasOnlyComparableRuns) {
  const std::vector<pb::JobRow> anchors = {run_at("step20")};
  EXPECT_EQ(results::step_series(anchors, {run_at("step3")}).size(), 1u);
  const std::function<void(pb::JobRow&)> changes[] = {
      [](pb::JobRow& row) { task_in(row).set_items(11); },
      [](pb::JobRow& row) { task_in(row).set_num_fewshot(0); },
      [](pb::JobRow& row) { task_in(row).set_task_digest("other prompts"); },
      [](pb::JobRow& row) { task_in(row).mutable_metrics(0)->set_name("acc_norm"); },
      [](pb::JobRow& row) { row.mutable_request()->set_fewshot_seed(7); },
      [](pb::JobRow& row) { row.mutable_request()->set_manifest("an upload"); },
      [](pb::JobRow& row) { row.mutable_model()->set_name("lab/other"); },
      [](pb::JobRow& row) { row.mutable_model()->set_dtype("bfloat16"); },
      [](pb::JobRow& row) { row.mutable_model()->set_revision("stage2-step3"); },
      [](pb::JobRow& row) { row.mutable_model()->mutable_options()->set_max_length(8); },
      [](pb::JobRow& row) { row.set_state(pb::JOB_STATE_FAILED); }};
  for (const auto& change : changes) {
    pb::JobRow other = run_at("step3");
    change(other);
    EXPECT_TRUE(results::step_series(anchors, {other}).empty()) << other.DebugString();
  }
}

TEST(Sweep, FoldersShareASeriesOnlyWithSiblingsOfTheSameResearcher) {
  const std::vector<pb::JobRow> anchors = {run_in("/a/", "checkpoint-10")};
  std::vector<pb::JobRow> others = {run_in("/a/", "checkpoint-2"), run_in("/b/", "checkpoint-3"),
                                    run_in("/a/", "checkpoint-4"), run_in("/a/", "checkpoint-10")};
  others[2].set_researcher("ada");
  const auto series = results::step_series(anchors, others);
  ASSERT_EQ(series.size(), 1u);
  EXPECT_THAT(series[0].points, ElementsAre(testing::Key(2), testing::Key(10)));
  EXPECT_EQ(series[0].points.at(10).run, &anchors.front());
  task_in(others[3]).set_least_votes(3);
  EXPECT_EQ(results::step_series(anchors, others)[0].points.at(10).run, &others[3]);
}

TEST(Sweep, TheSummarySeparatesScoresThatAreNotComparable) {
  pb::JobRow zero_shot = run_at("step2", 0.25);
  task_in(zero_shot).set_num_fewshot(0);
  task_in(zero_shot).set_least_votes(1);
  task_in(zero_shot).set_items_below(3);
  const results::Summary summary({{"a", "done", "", "", run_at("step1")},
                                  {"b", "done", "", "", zero_shot},
                                  {"=c,\"d\"", "not submitted", "-no", "", {}}});
  EXPECT_THAT(summary.table(),
              ElementsAre(ElementsAre("Model", "t", "t (2)", "votes", "Job", "State"),
                          ElementsAre("a", "0.5000 ± 0.1250", "", "2", "job-step1", "done"),
                          ElementsAre("b", "", "0.2500 ± 0.1250", "1 of 2", "job-step2", "done"),
                          testing::SizeIs(6)));
  EXPECT_THAT(summary.legend().at(1), HasSubstr("0-shot, 10 of 100 items; its items or settings"));
  EXPECT_THAT(summary.csv(),
              HasSubstr("\r\na,1,done,job-step1,1,,,0.5,0.125,acc,5,10,2,,,,,,\r\n"));
  EXPECT_THAT(summary.csv(), HasSubstr("\r\n\"'=c,\"\"d\"\"\",,not submitted,,,'-no,"));
}

TEST(Sweep, TheSummaryHasEachModelsProtocol) {
  pb::JobRow greedy = run_at("step1");
  task_in(greedy).set_task("muster_math500");
  task_in(greedy).mutable_generation()->set_max_tokens(8);
  pb::JobRow sampled = greedy;
  task_in(sampled).mutable_generation()->set_do_sample(true);
  task_in(sampled).mutable_generation()->set_temperature(1);
  const results::Summary summary({{"a", "done", "", "", greedy}, {"b", "done", "", "", sampled}});
  EXPECT_THAT(summary.legend(), testing::Contains("All: Samples per question: 1."));
  EXPECT_THAT(summary.legend(), testing::Contains(HasSubstr("b: Sampling: temperature=1 (")));
}

TEST(Sweep, ANameFindsOneModelOrListsThoseThatFit) {
  pb::JobList jobs;
  for (const pb::JobRow& row :
       {run_at("step1"), run_at("step2"), run_in("/x/a/", "c-5"), run_in("/x/b/", "c-5")}) {
    *jobs.add_rows() = row;
  }
  EXPECT_EQ(find_model_runs(jobs, "lab/m@step2")->front().job(), "job-step2");
  EXPECT_EQ(find_model_runs(jobs, "b/c-5/")->front().job(), "/x/b/c-5");
  EXPECT_THAT(find_model_runs(jobs, "lab/m").error().message, HasSubstr("lab/m@step2 in float32"));
  EXPECT_EQ(find_model_runs(jobs, "c-5").error().code, Code::kInvalidArgument);
  EXPECT_EQ(find_model_runs(jobs, "lab/m@step3").error().code, Code::kNotFound);
  pb::JobRow& main = *jobs.add_rows() = run_at("main");
  EXPECT_EQ(find_model_runs(jobs, "lab/m")->front().job(), "job-main");
  main.set_state(pb::JOB_STATE_RUNNING);
  EXPECT_EQ(find_model_runs(jobs, "lab/m").error().code, Code::kFailed);
}

TEST(Sweep, AnAdaptersFolderFindsTheRunsOfItsLatestFiles) {
  const std::string folder = std::filesystem::canonical(testing::TempDir());
  pb::JobList jobs;
  for (const char* commit : {"new", "old"}) {
    pb::JobRow& row = *jobs.add_rows() = run_at("main");
    row.set_job(commit);
    pb::ModelPart& adapter = *row.mutable_model()->mutable_options()->mutable_adapter();
    adapter.set_name("lora");
    adapter.set_path(folder);
    adapter.set_commit(commit);
  }
  *jobs.add_rows() = run_at("main");
  EXPECT_THAT(find_model_runs(jobs, folder + "/.").value(),
              testing::ElementsAre(testing::Property(&pb::JobRow::job, "new")));
  EXPECT_EQ(find_model_runs(jobs, "lab/m").value().front().job(), "job-main");
  EXPECT_EQ(find_model_runs(jobs, "/").error().code, Code::kNotFound);
}

TEST(Sweep, ATrainersSnapshotIsItsCheckpoint) {
  pb::JobList jobs;
  for (const char* parent : {"/x/a/_muster/a/", "/x/a/", "/x/b/_muster/other/"})
    *jobs.add_rows() = run_in(parent, "c-5");
  EXPECT_EQ(find_model_runs(jobs, "a/c-5").value().size(), 2u);
  EXPECT_EQ(find_model_runs(jobs, "/x/a/c-5").value().size(), 2u);
  EXPECT_FALSE(find_model_runs(jobs, "/x/b/c-5"));
}

TEST(Sweep, ItsLinkLeadsToItsPlotOrItsExperiment) {
  std::vector<pb::JobRow> runs = {run_at("step20"), run_at("step3")};
  runs[0].mutable_model()->set_commit(std::string(40, 'c'));
  const std::string page = "https://pool.example/jobs/ab/1";
  const std::string id(16, 'e');
  const std::string plot =
      "plot of the scores over the steps: https://pool.example/models/lab/m@cccccccccccc?sweep=" +
      results::step_series(runs, {}).at(0).id;
  EXPECT_EQ(sweep_link_line(page, "", runs), plot + "#steps");
  EXPECT_EQ(sweep_link_line(page, id, runs), plot + "&experiment=" + id + "#steps");
  EXPECT_EQ(sweep_link_line("", id, runs), "");
  runs[0] = run_at("main");
  EXPECT_EQ(sweep_link_line(page, "", runs), "");
  EXPECT_EQ(sweep_link_line(page, id, runs),
            "results on the website, after signing in: https://pool.example/experiments/" + id);
}

TEST(Sweep, TwoNamesSelectTheRunsWithMostInCommon) {
  std::vector<pb::JobRow> of_a(3, run_at("step1"));
  const std::vector<pb::JobRow> of_b = {run_at("step2")};
  task_in(of_a[0]).set_task("another");
  task_in(of_a[1]).set_num_fewshot(0);
  EXPECT_EQ(best_pair(of_a, of_b, "").a, &of_a[2]);
}

}  // namespace
}  // namespace muster::cli
