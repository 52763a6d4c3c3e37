#include "wire/results/result_outline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>

#include "wire/results/grades.h"
#include "wire/results/group_scores.h"
#include "wire/results/result_table.h"

namespace muster::wire {
namespace {

class GroupSums : public testing::Test {
 protected:
  pb::TaskResult& add_task(const char* name, const char* output_type = "generate_until") {
    pb::TaskResult& task = *result.add_tasks();
    task.set_task(name);
    task.set_output_type(output_type);
    task.set_items(10);
    task.set_num_fewshot(5);
    task.set_wanted_votes(2);
    task.set_least_votes(2);
    task.add_numeric_classes("exact-1");
    task.add_metrics()->set_name("acc");
    return task;
  }
  void add_group(const char* name, std::initializer_list<const char*> children) {
    pb::GroupResult& group = *result.add_groups();
    group.set_group(name);
    group.add_metrics()->set_name("acc");
    for (const char* child : children) group.add_children(child);
  }

  pb::JobResult result;
};

TEST_F(GroupSums, ASecondGroupOverTheSameTasksHasTheirVotesAndShots) {
  add_task("a");
  add_task("b");
  add_group("first", {"a", "b"});
  add_group("second", {"b", "a"});
  const ResultTable table = result_table(result);
  ASSERT_EQ(table.rows.size(), 5U);  // The head, and each name once.
  std::vector<std::string> second = table.rows.back();
  EXPECT_THAT(second, testing::IsSupersetOf({"second", "5", "2", "exact"}));
  second.front() = "first";
  EXPECT_EQ(second, table.rows.at(1));
}

TEST_F(GroupSums, ATaskCountsOnceDespiteOverlapsAndCycles) {
  add_task("a");
  add_task("b");
  add_group("outer", {"inner", "a", "b"});
  add_group("inner", {"a", "outer"});
  const std::vector<OutlineEntry> outline = result_outline(result);
  ASSERT_EQ(outline.size(), 4U);
  for (const OutlineEntry& entry : outline)
    EXPECT_EQ(entry_as_task(entry).items(), entry.group == nullptr ? 10 : 20);
}

TEST_F(GroupSums, AScoreHasTheCountsOfItsTasksAndTheirOldestEdition) {
  add_task("a", "multiple_choice").set_reused(3);
  for (const uint32_t edition : {2U, 1U}) {
    pb::TaskResult& task = add_task(edition == 2 ? "b" : "c");
    task.set_metrics_edition(edition);
    task.set_items_revoked(1);
    task.add_misses(6);
    task.add_misses(4);
  }
  add_group("all", {"a", "b", "c"});
  add_group("some", {"a", "b"});
  const std::vector<pb::TaskResult> scores = group_scores(result);
  EXPECT_EQ(scores.at(0).metrics_edition(), 1U);
  EXPECT_EQ(scores.at(1).metrics_edition(), 2U);
  EXPECT_EQ(count_of(pb::MISS_WRONG_ANSWER, scores.at(0)), 8);
  EXPECT_EQ(scores.at(0).reused(), 3);
  EXPECT_EQ(scores.at(0).output_type(), "generate_until");
  EXPECT_EQ(entry_as_task(result_outline(result).front()).items_revoked(), 2);
}

}  // namespace
}  // namespace muster::wire
