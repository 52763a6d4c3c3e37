#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "host/scores/response_set.h"
#include "host/scores/scorer.h"
#include "wire/pb.h"

// The step after a task's own scorer: muster_acc, and the cause of each miss
// (docs/reference/answers.md).
namespace muster::host {

// Whether a metric of this name shows that a task compares its answers with targets.
bool compares_with_target(std::string_view metric);

// What the task's targets decide about muster_acc, for eval::Subset::targets. Null unless the task
// generates text.
Json describe_targets(const eval::TaskData& task);

// The task's texts with their problems. Requires AnsweredTask::has_only_texts().
ResponseSet response_set_of(AnsweredTask answered);

// Whether muster_acc applies to the task, and with which scorer. `scored` is the task's result; it
// may lack metrics. A task file's scorer applies unless `grading` names one.
std::optional<Grading> grading_for(const eval::TaskData& task, const pb::TaskResult& scored,
                                   const ResponseSet& set, Grading grading);

// What grade_task() has applied.
struct TaskGrading {
  std::optional<pb::GradingInfo> info;  // Absent if no scorer suits the task, or if it has failed.
  std::vector<std::string> notes;       // The scorer's own.
  std::optional<Error> failure;
};

// Adds muster_acc, the grades and their notes to a scored task, in place of earlier ones. `items`
// has one entry per text, with the grade under the main metric if that is right or wrong.
//
// If muster's rules fail, a note replaces the metric. Only kTryLater, kInterrupted and the errors
// of a function or a judge are returned.
Result<TaskGrading> grade_task(const eval::TaskData& task, const ResponseSet& set,
                               const Grading& grading, pb::TaskResult& result,
                               pb::ItemScores& items);

// The same from the answers. A task that does not only generate texts is left alone.
Status add_grades(AnsweredTask answered, const Grading& grading, pb::TaskResult& result,
                  pb::ItemScores& items);

}  // namespace muster::host
