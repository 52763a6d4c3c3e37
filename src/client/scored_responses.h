#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "host/scores/response_set.h"
#include "wire/pb.h"

// What `muster score` computes from a job or a file (docs/reference/answers.md).
namespace muster::client {

// The responses of one task or file.
struct ScoredResponses {
  host::ResponseSet set;
  // Empty if no scorer suits the task. The grades are then the stored ones of its main metric.
  std::string scorer;
  std::vector<pb::Grade> grades;  // One per text, like `scores`.
  std::vector<double> scores;
  std::vector<pb::Metric> metrics;
  std::vector<std::string> notes;
};

// `path` is a samples file of muster or lm-eval, or a table with the columns response and target.
// Errors name the file.
Result<ScoredResponses> score_file(const std::string& path, host::Grading grading);

// Calls `take` for each task of the ended run that generates text and can be scored, or only for
// the task or group `only`. Documents with a failed item are left out, with a note.
Status score_run(PoolClient& pool, const pb::JobRow& row, const std::string& only,
                 host::Grading grading, const std::function<void(const ScoredResponses&)>& take);

}  // namespace muster::client
