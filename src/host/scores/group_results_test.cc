#include "host/scores/group_results.h"

#include <gtest/gtest.h>

#include <cmath>
#include <string>

namespace muster::host {
namespace {

pb::Metric& add_member(const std::string& name, int64_t documents, pb::JobResult& result) {
  pb::TaskResult& task = *result.add_tasks();
  task.set_task(name);
  task.set_items(documents);
  task.set_evaluated_documents(documents);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(0.5);
  metric.set_stderr(0.05);
  return metric;
}

pb::Metric metric_of_group(pb::JobResult result, bool has_values) {
  GroupScores group{.has_values = has_values};
  group.result.set_group("both");
  for (const pb::TaskResult& task : result.tasks()) group.result.add_children(task.task());
  *group.result.add_metrics() = result.tasks(0).metrics(0);
  add_group_results({group}, 1, result, {});
  return result.groups(0).metrics(0);
}

TEST(GroupResults, RepeatedQuestionsWidenTheErrorButKeepThatOfLmEval) {
  for (const bool has_values : {false, true}) {
    pb::JobResult result;
    add_member("distinct", 100, result);
    pb::Metric& repeated = add_member("repeated", 300, result);
    const pb::Metric before = metric_of_group(result, has_values);
    EXPECT_FALSE(before.has_question_stderr());

    repeated.set_question_stderr(0.2);
    const pb::Metric after = metric_of_group(result, has_values);
    EXPECT_DOUBLE_EQ(after.question_stderr(), std::hypot(0.25 * 0.05, 0.75 * 0.2));
    EXPECT_EQ(after.stderr(), before.stderr());
  }
}

}  // namespace
}  // namespace muster::host
