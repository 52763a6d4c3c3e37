#include "roles/server/state/partial_scores.h"

#include <gtest/gtest.h>

#include <string>

namespace muster::roles::server {
namespace {

// Each name is one letter. The group's name is followed by those of its children.
pb::JobResult scores_of(const std::string& tasks, const std::string& group) {
  pb::JobResult scores;
  for (const char name : tasks) scores.add_tasks()->set_task(std::string(1, name));
  scores.add_groups()->set_group(group.substr(0, 1));
  for (const char name : group.substr(1))
    scores.mutable_groups(0)->add_children(std::string(1, name));
  return scores;
}

std::string names_in(const pb::JobRow& row) {
  std::string names;
  for (const pb::TaskResult& task : row.partial().tasks()) names += task.task();
  for (const pb::GroupResult& group : row.partial().groups()) names += group.group();
  return names;
}

TEST(PartialScores, ALaterCrashOfTheScorerErasesNoScore) {
  pb::JobRow row;
  *row.mutable_partial() = scores_of("a", "Aa");
  pb::JobResult last = scores_of("ab", "Aa");
  for (pb::TaskResult& task : *last.mutable_tasks()) task.mutable_incomplete()->set_cause("killed");
  set_final_partial_scores(last, row);
  EXPECT_FALSE(row.partial().tasks(0).has_incomplete());
  EXPECT_TRUE(row.partial().tasks(1).has_incomplete());
}

TEST(PartialScores, KeepsItsOrderAndLosesOnlyUncertainScores) {
  pb::JobRow row;
  for (const char* task : {"a", "b", "c"}) row.mutable_request()->add_tasks(task);
  add_partial_scores(scores_of("cx", "Cc"), row);
  add_partial_scores(scores_of("b", "Bb"), row);
  add_partial_scores(scores_of("a", "AaBC"), row);
  pb::JobResult again = scores_of("b", "Bb");
  again.mutable_tasks(0)->set_provisional(true);
  add_partial_scores(again, row);
  EXPECT_EQ(names_in(row), "abcABC");
  drop_uncertain_scores(row);
  EXPECT_EQ(names_in(row), "acC");
}

}  // namespace
}  // namespace muster::roles::server
