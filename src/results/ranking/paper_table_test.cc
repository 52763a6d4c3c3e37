#include "results/ranking/paper_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace muster::results {
namespace {

using testing::HasSubstr;

// A finished run whose items are right and wrong as in "1100".
RunItems answered_run(const std::string& model, const std::string& name, const std::string& right) {
  RunItems run;
  run.row.set_job(model + name + right);
  run.row.set_state(pb::JOB_STATE_DONE);
  run.row.mutable_model()->set_name(model);
  run.row.mutable_model()->set_dtype("float32");
  run.row.mutable_request()->add_tasks(name);
  pb::TaskResult& task = *run.row.mutable_result()->add_tasks();
  task.set_task(name);
  task.set_items(std::ssize(right));
  task.set_documents(4);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(static_cast<double>(std::ranges::count(right, '1')) /
                   static_cast<double>(right.size()));
  metric.mutable_traits()->set_is_main(true);
  metric.mutable_traits()->set_is_proportion(true);
  run.tasks.emplace_back().set_task(name);
  for (const char one : right) *run.tasks[0].mutable_marks() += one == '1' ? 'Q' : 'P';
  return run;
}

std::string table_of(const std::vector<RunItems>& runs,
                     TableFormat format = TableFormat::kMarkdown) {
  std::vector<RankedRun> named;
  named.reserve(runs.size());
  for (const RunItems& run : runs) named.push_back({run.row.model().name(), run.row});
  const auto pair = [&](size_t a, size_t b) { return compare_runs(runs[a], runs[b]); };
  return paper_table(named, pair_with_baseline(named, pair, wire::Lead::kScorer), format);
}

// Wilson's interval is 0.301 to 0.954 for 3 of 4, and 0.046 to 0.699 for 1 of 4.
TEST(PaperTable, MarkdownHasAModelsJobsInOneRow) {
  const std::string table =
      table_of({answered_run("a", "x", "1110"), answered_run("a", "y", "1000"),
                answered_run("b", "x", "1000")});
  EXPECT_THAT(table, testing::StartsWith("| Model | x | Δ | y |\n"
                                         "| :-- | --: | --: | --: |\n"
                                         "| a | 75.0 [30.1, 95.4] | baseline | 25.0 [4.6, 69.9] |\n"
                                         "| b | 25.0 [4.6, 69.9] | -50.0 [-"));
  EXPECT_THAT(table, testing::EndsWith(
                         "] | – |\n\nTable: Scores with 95% confidence intervals. Δ is the "
                         "difference from the baseline, paired by question. x: acc in %, n = 4, "
                         "0-shot. y: acc in %, n = 4, 0-shot. The dtype is float32.\n"));
}

TEST(PaperTable, LatexContinuesAWideTableBelow) {
  std::vector<RunItems> runs;
  for (const char* task : {"x", "y", "z_1"}) {
    runs.push_back(answered_run("a", task, "1110"));
    runs.push_back(answered_run("b", task, "1000"));
  }
  const std::string table = table_of(runs, TableFormat::kLatex);
  EXPECT_THAT(table, HasSubstr("{lrrrr}\n\\toprule\nModel & x & $\\Delta$ & y & $\\Delta$ \\\\\n"));
  EXPECT_THAT(table, HasSubstr("Model & z\\_1 & $\\Delta$ \\\\\n\\midrule\n"
                               "a & 75.0 {\\scriptsize [30.1, 95.4]} & baseline \\\\\n"
                               "b & 25.0 {\\scriptsize [4.6, 69.9]} & $-$50.0 {"));
  EXPECT_THAT(table, HasSubstr("\\caption{Scores with 95\\% "));
}

TEST(PaperTable, WhatDiffersIsInTheRowsAndTheRestInTheCaption) {
  std::vector runs{answered_run("a", "x", "1110"), answered_run("a", "x", "10")};
  for (RunItems& run : runs)
    run.row.mutable_request()->mutable_lm_eval()->set_apply_chat_template(true);
  runs[1].row.mutable_result()->mutable_tasks(0)->set_num_fewshot(5);
  const std::string table = table_of(runs);
  EXPECT_THAT(table,
              HasSubstr("| a with num\\_fewshot=0 | 75.0 [30.1, 95.4] (n = 4) | baseline |"));
  EXPECT_THAT(table, HasSubstr("] (n = 2 of 4) | – |\n"));
  EXPECT_THAT(table, HasSubstr("x: acc in %, chat template."));
}

TEST(PaperTable, AVariantsLabelCoversNoOtherCommandsScore) {
  std::vector runs{answered_run("a", "x", "1110"), answered_run("a", "x", "1000"),
                   answered_run("a", "y", "1000")};
  runs[1].row.mutable_result()->mutable_tasks(0)->set_num_fewshot(5);
  EXPECT_THAT(table_of(runs), HasSubstr("\n| a | – | – | 25.0 "));
  runs[1].row.add_submitters()->set_name("shots/v2/part-1");
  runs[2].row.add_submitters()->set_name("shots/v2/part-2");
  EXPECT_THAT(table_of(runs), testing::Not(HasSubstr("\n| a | ")));
}

TEST(PaperTable, AModelWithoutResultsKeepsItsRowAndSharedWeightsTheirName) {
  std::vector runs{answered_run("tiny", "x", "1110"), answered_run("b", "x", "1000")};
  runs[0].row.mutable_model()->set_path("/hub/org/tiny");
  runs[0].row.mutable_model()->mutable_shared();
  runs[1].row.set_state(pb::JOB_STATE_FAILED);
  EXPECT_THAT(table_of(runs), HasSubstr("| org/tiny | 75.0 [30.1, 95.4] |\n| b | – |\n"));
}

TEST(PaperTable, MarkupStaysText) {
  struct Case {
    const char *text, *markdown, *latex;
  };
  for (const Case& one : {
           Case{"a_b 5% x|y", R"(a\_b 5% x\|y)", R"(a\_b 5\% x\textbar{}y)"},
           Case{"<b>*x*</b>&lt;", R"(\<b\>\*x\*\</b\>\&lt;)",
                R"(\textless{}b\textgreater{}{*}x{*}\textless{}/b\textgreater{}\&lt;)"},
           Case{R"(\input{a}$#)", R"(\\input\{a\}\$\#)", R"(\textbackslash{}input\{a\}\$\#)"},
           Case{"[a](http://www.b)", R"(\[a\](http\://www\.b))", "{[}a{]}(http://www.b)"},
           Case{"^^5c~\n--", R"(\^\^5c\~ --)",
                R"(\textasciicircum{}\textasciicircum{}5c\textasciitilde{} -{}-)"},
       }) {
    EXPECT_EQ(escape_text(one.text, TableFormat::kMarkdown), one.markdown);
    EXPECT_EQ(escape_text(one.text, TableFormat::kLatex), one.latex);
  }
}

}  // namespace
}  // namespace muster::results
