#pragma once

#include <string>

#include "base/json.h"
#include "base/result.h"
#include "host/scores/scorer.h"
#include "wire/pb.h"

namespace muster::host {

// The verdicts of another process: lm-eval's child, or the plugin through `muster report`.
// docs/internals/task-protocol.md has the format.
struct ScoreReport {
  std::string source;  // Such as "lm-eval 0.4.13".
  JobScores scores;
  pb::JobRequest settings;  // As in pb::PutReport.
};

// kDataLoss, naming the field, if the object is malformed or exceeds a limit.
Result<ScoreReport> read_score_report(const Json& json);

}  // namespace muster::host
