#include "wire/results/full_run_time.h"

#include <gtest/gtest.h>

#include <deque>

namespace muster::wire {
namespace {

class FullRunTime : public testing::Test {
 protected:
  struct Part {
    int items = 100, documents = 1000, computed = items;
    double seconds = 10;
    eval::Kind kind = eval::Kind::kLoglikelihood;
  };

  eval::TaskData& add(const Part& part) {
    eval::TaskData& task = tasks.emplace_back(eval::TaskData{.documents = part.documents});
    for (int i = 0; i < part.items; ++i)
      task.items.push_back({.doc_id = i, .requests = {{"q", "", part.kind}}});
    work.tasks.push_back({&task, 1.0 * part.items, 1.0 * part.computed, part.seconds});
    return task;
  }
  [[nodiscard]] pb::JobResult estimate() const {
    pb::JobResult result;
    estimate_full_run(work, result);
    return result;
  }

  std::deque<eval::TaskData> tasks;
  RunWork work{.tasks = {}, .setup_seconds = 50};
};

TEST_F(FullRunTime, ScalesEachTaskButNotTheLoading) {
  add({});
  add({.items = 100, .documents = 100, .seconds = 30});
  EXPECT_EQ(full_run_words(estimate()), "a full run would take about 3 min on the same machines");
  EXPECT_DOUBLE_EQ(estimate().full_run_seconds(), 50 + 100 + 30);
}

TEST_F(FullRunTime, CountsReusedAnswersAndOmittedTasksAtTheMeasuredRate) {
  add({.computed = 50}).subset =
      eval::Subset{.questions = 1000, .drawn = 100, .omitted = {{"t", 10, 10}}, .targets = {}};
  add({.computed = 0, .seconds = 0});
  EXPECT_DOUBLE_EQ(estimate().full_run_seconds(), 50 + 200 + 2 + 200);
}

TEST_F(FullRunTime, IsLeftOutIfTooLittleWasComputed) {
  for (const Part& part : {Part{.seconds = 1}, Part{.computed = 9}, Part{.documents = 100}}) {
    work.tasks.clear();
    add(part);
    EXPECT_EQ(full_run_words(estimate()), "");
  }
  work.tasks.clear();
  add({});
  add({.computed = 0, .seconds = 0, .kind = eval::Kind::kGenerate});
  EXPECT_EQ(full_run_words(estimate()), "") << "choices say nothing about the time of texts";
}

TEST_F(FullRunTime, IsAnUpperBoundIfTheBatchWasNotFilled) {
  add({.kind = eval::Kind::kGenerate});
  work.text_slots = 50;
  EXPECT_FALSE(estimate().full_run_is_faster());
  work.text_slots = 256;
  EXPECT_EQ(full_run_words(estimate()), "a full run would take up to 3 min on the same machines");
}

TEST_F(FullRunTime, OfACommandNeedsThatOfEachPartialJob) {
  std::vector<pb::JobRow> runs(2);
  runs[0].mutable_result()->set_full_run_seconds(100);
  runs[1].mutable_result()->set_seconds(5);
  pb::JobResult joined;
  join_full_runs(runs, joined);
  EXPECT_EQ(joined.full_run_seconds(), 105);
  runs[1].mutable_result()->add_tasks()->set_documents(9);
  join_full_runs(runs, joined);
  EXPECT_EQ(joined.full_run_seconds(), 0);
}

}  // namespace
}  // namespace muster::wire
