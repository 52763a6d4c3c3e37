#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "wire/pb.h"

// Scores by document, as lm-eval computes them (docs/internals/task-protocol.md).
namespace muster::host {

struct SampleScore {
  int64_t doc_id = 0;
  std::vector<double> values;             // By MetricTraits.value_index.
  std::vector<std::string> answers;       // By TaskResult.filters. Empty: the filter found nothing.
  std::map<uint32_t, std::string> votes;  // By value_index. For maj@K, it replaces the answer.
};

struct TaskScores {
  pb::TaskResult result;             // With --repeats, each metric is its mean over the rounds.
  std::vector<SampleScore> samples;  // By document, and then by round.
};

struct GroupScores {
  pb::GroupResult result;
  bool weight_by_size = true;
};

struct JobScores {
  std::string source;  // Such as "lm-eval 0.4.13".
  std::vector<TaskScores> tasks;
  std::vector<GroupScores> groups;  // Parents first.
  pb::JobRequest settings;          // As in pb::PutReport.
};

inline constexpr size_t kMaxScoresBytes = size_t{256} << 20;

// kDataLoss, naming the field, if the object is malformed or exceeds a limit.
Result<JobScores> read_job_scores(const Json& json);

}  // namespace muster::host
