#include "results/run_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "results/main_scores.h"
#include "results/ranking/summary.h"
#include "wire/job_options.h"
#include "wire/results/grades.h"
#include "wire/results/result_table.h"
#include "wire/results/task_notes.h"

namespace muster::results {
namespace {

using testing::Contains;
using testing::HasSubstr;

pb::JobRow chat_run(const std::string& output_type) {
  pb::JobRow run;
  run.set_state(pb::JOB_STATE_DONE);
  run.mutable_request()->mutable_lm_eval()->set_apply_chat_template(true);
  pb::TaskResult& task = *run.mutable_result()->add_tasks();
  task.set_task("t");
  task.set_output_type(output_type);
  task.set_num_fewshot(2);
  task.set_metrics_edition(wire::kMetricsEdition);
  task.add_metrics()->set_name("acc");
  return run;
}

TEST(RunSettings, SeparateOlderScoresOnlyIfACorrectionMayHaveChangedThem) {
  const auto is_apart = [](pb::JobRow run) {
    const std::string key = main_scores(run).at(0).key;
    run.mutable_result()->mutable_tasks(0)->clear_metrics_edition();
    return main_scores(run).at(0).key != key;
  };
  pb::JobRow run = chat_run("generate_until");
  EXPECT_TRUE(is_apart(run));
  EXPECT_FALSE(is_apart(chat_run("multiple_choice")));
  run.clear_request();
  EXPECT_FALSE(is_apart(run));
  run.mutable_request()->set_think_end_token("</think>");
  EXPECT_TRUE(is_apart(run));
}

TEST(RunSettings, EarlierRulesSeparateOnlyTheirOwnScores) {
  pb::JobRow earlier = chat_run("generate_until");
  earlier.mutable_result()->mutable_tasks(0)->add_metrics()->mutable_traits()->set_is_of_scorer(
      true);
  pb::JobRow current = earlier;
  current.mutable_result()
      ->mutable_tasks(0)
      ->mutable_metrics(1)
      ->mutable_traits()
      ->set_rules_edition(wire::kRulesEdition);
  EXPECT_EQ(main_scores(earlier).at(0).key, main_scores(current).at(0).key);
  EXPECT_NE(scorer_scores(earlier).at(0).key, scorer_scores(current).at(0).key);
  EXPECT_THAT(scorer_scores(earlier).at(0).settings, HasSubstr("earlier rules"));
}

TEST(RunSettings, SeparateExactlyTheScoresThatTheyCanChange) {
  for (const auto& [output_type, distinct] :
       {std::pair("generate_until", 11U), {"multiple_choice", 8U}}) {
    std::vector<pb::JobRow> runs(11, chat_run(output_type));
    const auto chat = [&](size_t i) { return runs[i].mutable_request()->mutable_lm_eval(); };
    chat(1)->set_apply_chat_template(false);
    chat(2)->set_template_name("tools");
    chat(3)->set_system_instruction(std::string(100, 'x') + "a");
    chat(4)->set_system_instruction(std::string(100, 'x') + "b");
    chat(5)->set_fewshot_as_multiturn(true);
    chat(6)->set_template_args(R"({"enable_thinking":false})");
    chat(7)->set_version("0.5.0");
    runs[8].mutable_request()->set_think_end_token("</think>");
    runs[9].mutable_request()->set_gen_kwargs(R"({"min_p":0.1})");
    runs[10].mutable_request()->set_repeats(2);
    std::set<std::string> ids, labels, keys;
    for (const pb::JobRow& run : runs) {
      const MainScore score = main_scores(run).at(0);
      ids.insert(settings_id(score_settings(run, score.task)));
      labels.insert(score.settings);
      keys.insert(score.key);
    }
    EXPECT_EQ(ids.size(), distinct);
    EXPECT_EQ(labels.size(), distinct);
    EXPECT_EQ(keys.size(), distinct);
  }
}

TEST(RunSettings, SweepsRankingsAndComparisonsFollowTheTable) {
  using Comparison = wire::JobOption::Comparison;
  const Json examples = Json::parse(R"([true, "x", {"a": 1}, 2, 7])");  // By JobOption::Type.
  pb::JobRow plain = chat_run("generate_until");
  plain.clear_request();
  const pb::TaskResult& task = plain.result().tasks(0);
  for (const wire::JobOption& option : wire::kJobOptions) {
    SCOPED_TRACE(option.field);
    pb::JobRow run = plain;
    option.set(examples[static_cast<size_t>(option.type)], *run.mutable_request());
    const Json settings = score_settings(run, task);
    const bool separates = option.comparison == Comparison::kSeparates;
    EXPECT_EQ(!settings_id(settings).empty(), separates);
    EXPECT_EQ(!describe_difference(settings, Json::object()).empty(), separates);
    EXPECT_TRUE(!separates || main_scores(run).at(0).key != main_scores(plain).at(0).key);
    EXPECT_EQ(!why_not_default(run.request(), task).empty(),
              option.comparison == Comparison::kUnranks);
  }
}

TEST(RunSettings, ModelsWithDifferentTemplatesShareAColumn) {
  std::vector<SummaryRow> rows;
  for (const char* model : {"a", "b"}) {
    pb::JobRow run = chat_run("multiple_choice");
    run.mutable_result()->mutable_tasks(0)->set_task_digest(model);
    rows.push_back({.model = model, .run = run});
  }
  EXPECT_EQ(Summary(rows).json()["columns"].size(), 1);
  std::vector<SummaryRow> uploads = rows;
  for (SummaryRow& row : uploads) row.run.mutable_request()->set_manifest(row.model);
  EXPECT_EQ(Summary(uploads).json()["columns"].size(), 2) << "their prompts may have been edited";
  for (SummaryRow& row : uploads)
    row.run.mutable_result()->mutable_tasks(0)->set_definition_digest("same");
  EXPECT_EQ(Summary(uploads).json()["columns"].size(), 1);
  uploads[1].run.mutable_result()->mutable_tasks(0)->set_definition_digest("edited");
  EXPECT_EQ(Summary(uploads).json()["columns"].size(), 2);
  rows[1].run.mutable_result()->mutable_tasks(0)->set_documents_digest("other");
  EXPECT_EQ(Summary(rows).json()["columns"].size(), 2);
}

TEST(RunSettings, AGroupHasAScoreOnlyIfAllItsTasksHaveTheMetric) {
  pb::JobRow run = chat_run("multiple_choice");
  pb::JobResult& result = *run.mutable_result();
  result.mutable_tasks(0)->mutable_metrics(0)->mutable_traits()->set_is_main(true);
  pb::TaskResult& other = *result.add_tasks() = result.tasks(0);
  other.set_task("u");
  other.set_cut_prompts(1);
  pb::GroupResult& group = *result.add_groups();
  group.set_group("g");
  for (const char* child : {"t", "u"}) group.add_children(child);
  *group.mutable_metrics() = other.metrics();
  ASSERT_EQ(main_scores(run).size(), 1);
  EXPECT_THAT(main_scores(run)[0].task.note(), HasSubstr("prompt"));
  other.mutable_metrics(0)->set_name("exact_match");
  EXPECT_EQ(main_scores(run).size(), 2);
  EXPECT_THAT(wire::note_lines(wire::result_notes(result)),
              Contains(HasSubstr("g: each metric covers only")));
}

TEST(RunSettings, TablesOrderPassRatesByTheirNumber) {
  pb::JobResult result;
  pb::TaskResult& task = *result.add_tasks();
  for (const char* name : {"em_pass@16,boxed", "em_pass@2,boxed"})
    task.add_metrics()->set_name(name);
  EXPECT_THAT(wire::result_table(result).rows.at(1), Contains("em_pass@2"));
}

TEST(RunSettings, TablesCountDocumentsAndLabelReportedScores) {
  pb::JobRow run = chat_run("generate_until");
  pb::TaskResult& task = *run.mutable_result()->mutable_tasks(0);
  task.set_items(24);
  task.set_repeats(8);
  task.set_evaluated_documents(3);
  task.set_documents(30);
  task.set_unfinished_thinking(5);
  task.set_reported(true);
  const Summary summary(std::vector{SummaryRow{.model = "m", .run = run}});
  EXPECT_THAT(summary.legend(), Contains(HasSubstr("3 of 30 documents; chat template; reported")));
  for (const char* text : {"3 documents, 8 samples", "5 of 24 generated texts never", "Reported"}) {
    EXPECT_THAT(wire::note_lines(wire::result_notes(run.result())), Contains(HasSubstr(text)));
  }
}

}  // namespace
}  // namespace muster::results
