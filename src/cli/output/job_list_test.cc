#include "cli/output/job_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "base/cause.h"
#include "cli/output/table.h"

namespace muster::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

TEST(JobList, WrapsAtSpacesAndPathsAndLosesNoCharacter) {
  EXPECT_THAT(wrapped("acc 0.75 and f1 0.5", 9), ElementsAre("acc 0.75", "and f1", "0.5"));
  EXPECT_THAT(wrapped("EleutherAI/pythia-14m", 12), ElementsAre("EleutherAI/", "pythia-14m"));
  EXPECT_THAT(wrapped("ääääää", 4), ElementsAre("ääää", "ää"));
  EXPECT_THAT(wrapped("", 4), ElementsAre(""));
}

TEST(JobList, FitsATerminalAndNamesTheSubmitter) {
  pb::JobList list;
  for (const char* job : {"aaaaaaaa00000000", "bbbbbbbb00000000", "cccccccc00000000"}) {
    pb::JobRow& row = *list.add_rows();
    row.set_job(job);
    row.set_state(pb::JOB_STATE_CANCELLED);
    row.set_reason("cancelled");
    row.mutable_model()->set_name("organisation/" + std::string(80, 'm'));
    row.mutable_request()->add_tasks(std::string(70, 't'));
  }
  pb::JobRow &waiting = *list.mutable_rows(0), &interrupted = *list.mutable_rows(1);
  waiting.set_state(pb::JOB_STATE_RUNNING);
  waiting.set_researcher("sam");
  waiting.set_reason("no machine is free");
  waiting.mutable_queue()->set_place(2);
  interrupted.set_cause(to_string(Cause::kCommandInterrupted));
  interrupted.set_reason("resume it with: muster run " + std::string(200, 'x'));
  for (const size_t columns : {80, 300}) {
    const std::string text = jobs_table(list.rows(), columns);
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);)
      EXPECT_LE(line.size(), std::min<size_t>(columns, 100)) << line;
    EXPECT_THAT(text, HasSubstr("|sam"));
    EXPECT_THAT(text, HasSubstr("aaaaaaaa: no machine is free; number 2 in the queue\n"));
    EXPECT_THAT(text, HasSubstr("bbbbbbbb: 'muster why bbbbbbbb"));
    EXPECT_THAT(text, Not(HasSubstr("cccccccc:")));
  }
  EXPECT_THAT(jobs_table(list.rows(), 0), HasSubstr(interrupted.reason()));
}

TEST(JobList, AProvisionalScoreIsMarkedAndNeverStandsWhereProgramsReadFinalOnes) {
  pb::JobList list;
  pb::JobRow& row = *list.add_rows();
  row.set_state(pb::JOB_STATE_RUNNING);
  row.set_reason("waits");
  row.mutable_request()->add_tasks("piqa");
  EXPECT_FALSE(listed_job_json(row).contains("unchecked_scores"));
  pb::TaskResult& task = *row.mutable_unchecked()->add_tasks();
  task.set_task("piqa");
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(0.25);
  EXPECT_THAT(jobs_table(list.rows(), 100), HasSubstr("|provisional: acc 0.2500"));
  EXPECT_THAT(jobs_table(list.rows(), 0), HasSubstr("|      |waits; provisional: acc 0.2500"));
  const Json json = listed_job_json(row);
  EXPECT_TRUE(json["scores"].empty());
  EXPECT_EQ(json["unchecked_scores"][0]["value"], 0.25);
}

}  // namespace
}  // namespace muster::cli
