#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "host/scores/scorer.h"

namespace muster::host {

struct ScorerOutcome {
  std::map<std::string, Result<TaskScores>> tasks;  // Every task that was passed, by name.
  std::map<std::string, AnsweredTask> answers;      // The same.
  std::vector<GroupScores> groups;
};

// Calls the scorer with all `tasks`, and once more if it crashes. If it still fails, it is called
// with ever smaller halves, at most 32 times, so that one task's error spares the others. A group
// keeps the scorer's values only if one call had all of its tasks. `job` lists the job's tasks.
// Fails only with kTryLater or kInterrupted.
Result<ScorerOutcome> call_scorer(const Scorer& scorer, std::vector<AnsweredTask> tasks,
                                  const std::vector<eval::TaskData>& job);

}  // namespace muster::host
