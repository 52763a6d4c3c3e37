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
  std::optional<uint32_t> fewshot_seed;             // Absent: 1234.
  std::optional<uint64_t> sampling_seed;            // Absent: 1234.
  std::optional<uint32_t> python_seed, numpy_seed;  // As in pb::LmEvalOptions.
  std::string gen_kwargs;                           // As in pb::JobRequest.
  std::string redundancy;  // Votes per item, "auto", or empty for the pool's default.
  double quorum_wait_seconds = 30;
  std::string username;
  bool force = false;
  bool is_private = false;
  // These three are as in pb::JobRequest. With `lm_eval`, no name in `tasks` is a built-in task.
  std::optional<pb::LmEvalOptions> lm_eval;
  uint32_t repeats = 0;
  std::string think_end_token;
};

// Checks the words and turns them into a request: tasks and shots are known, a directory is a model
// that muster-engine reads, and is pinned by its bytes. kUnsupported or kNotFound says what cannot
// work.
Result<pb::JobRequest> make_request(const RunOptions& options);

// tinyHellaswag's default few-shot examples are not in the bundle. If `refusal`, the pool's answer
// to `request`, means that the pool cannot get them, this returns the request without them.
std::optional<pb::JobRequest> without_default_examples(const pb::JobRequest& request,
                                                       const Error& refusal);

}  // namespace muster::client
