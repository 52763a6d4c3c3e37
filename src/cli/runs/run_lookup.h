#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "wire/pb.h"

// What the arguments of `muster results` and `muster compare` refer to. It is pure, except that a
// directory's name is resolved on this machine.
namespace muster::cli {

struct RunName {
  std::string job;   // An id or a prefix of one.
  uint32_t run = 0;  // 0: the latest.
};
// Reads JOB or JOB.RUN. kInvalidArgument: the run is not a number.
Result<RunName> parse_run_name(const std::string& text);

// Whether the text has only hex digits before its first dot. A model can have such a name too.
bool may_be_job_id(const std::string& text);

// The finished runs of one model among `jobs`, the latest first; at least one.
//
// `text` is a Hub name with an optional @REVISION, a directory on this machine, or the end of a
// directory's path. It may also name an adapter. A Hub name alone means the revision "main" if that
// has been run. Runs without model options take precedence over runs with them. If the files have
// changed between runs, only the runs of the latest files count.
//
// kNotFound: no job has this model. kFailed: none of its jobs has finished. kInvalidArgument: the
// text fits several models, which the message lists.
Result<std::vector<pb::JobRow>> find_model_runs(const pb::JobList& jobs, const std::string& text);

// The same for a name as a summary prints it: without its organization, or with its options.
Result<std::vector<pb::JobRow>> find_short_model_runs(const pb::JobList& jobs,
                                                      const std::string& text);

struct RunPair {
  const pb::JobRow *a = nullptr, *b = nullptr;
};
// The two runs that share the most tasks; among those, the most tasks with equal items and prompts,
// then the most items, and then the latest. With `task`, only that task or group counts. Neither
// list may be empty.
RunPair best_pair(const std::vector<pb::JobRow>& of_a, const std::vector<pb::JobRow>& of_b,
                  const std::string& task);

// All pairs of runs that both have the task, in that order of preference.
std::vector<RunPair> pairs_with_task(const std::vector<pb::JobRow>& of_a,
                                     const std::vector<pb::JobRow>& of_b, const std::string& task);

}  // namespace muster::cli
