#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "wire/pb.h"

namespace muster::client {

// What a researcher asks for, in words.
struct RunOptions {
  std::string model;     // A directory, or a Hub name with an optional @revision.
  std::string revision;  // From revision=. Ignored for a directory, as in lm-eval.
  // From --model_args. The tokenizer and the adapter have only `name`: the text that was typed.
  pb::ModelOptions model_options;
  std::vector<std::string> tasks;  // Names of tasks and groups, and patterns.
  std::optional<double> limit;
  std::optional<int64_t> num_fewshot;
  pb::JobRequest options;  // Only the fields of wire::kJobOptions, except the two above.
  bool lm_eval = false;    // lm-eval makes the prompts, so no name in `tasks` is a built-in task.
  std::string redundancy;  // Votes per item, "auto", or empty for the pool's default.
  double quorum_wait_seconds = 0;  // 0: the pool's default.
  std::string username;
  bool force = false;
  bool is_private = false;
  std::string name;  // Of the run. It is sent beside the request, and may be empty.
};

// A request with only the job options.
pb::JobRequest job_options_of(const RunOptions& run);

// Checks the words and turns them into a request: tasks and shots are known, a directory is a model
// that muster-engine reads, and is pinned by its bytes. kUnsupported or kNotFound says what cannot
// work.
Result<pb::JobRequest> make_request(const RunOptions& options);

// tinyHellaswag's default few-shot examples are not in the bundle. If `refusal`, the pool's answer
// to `request`, means that the pool cannot get them, this returns the request without them.
std::optional<pb::JobRequest> without_default_examples(const pb::JobRequest& request,
                                                       const Error& refusal);

}  // namespace muster::client
