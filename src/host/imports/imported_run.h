#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/answers/reading.h"
#include "eval/task_data.h"
#include "host/imports/sampled_task.h"
#include "wire/pb.h"

// Turns answers that were computed elsewhere into a finished run, in the form in which a pool
// stores its own (docs/reference/comparisons.md#answers-from-elsewhere).
namespace muster::host {

struct ImportedTask {
  SampledTask samples;
  std::string file;     // For messages.
  const Json* results;  // The results file of the same run, or a JSON null.
};

struct ImportedRun {
  pb::JobRow row;  // It is done, and has no run number, name, time or manifest yet.
  std::vector<eval::TaskData> tasks;
  std::vector<std::vector<pb::ItemChunk>> chunks;  // By task, in order.
  // The verdicts of a judge or a function that the samples have. They lead over those of the rules.
  std::optional<pb::Grading> grading;
  std::vector<pb::ItemScores> grades;
};

// lm-eval's metrics are kept. muster's rules grade generated texts again, with `scorer` if it is
// given, and else with the one that the samples name or that suits the targets. `source` names the
// files in a note. There is at least one task. Errors name the file.
Result<ImportedRun> import_run(std::vector<ImportedTask> tasks, const std::string& source,
                               std::optional<eval::answers::Scorer> scorer);

}  // namespace muster::host
