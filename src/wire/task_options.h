#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "eval/tasks/task.h"
#include "eval/tasks/task_sets.h"
#include "wire/pb.h"

// What a job's request means for its tasks. Task names that are not built in are skipped.
namespace muster::wire {

eval::TaskOptions task_options(const pb::JobRequest& request);

// The request's `task_fewshot`. kInvalidArgument unless it maps at most 64 names to valid numbers.
Result<eval::NamedShots> named_shots(const pb::JobRequest& request);

// For a name in `task_fewshot` that selects none of the tasks.
Error unselected_shots_error(const std::string& name);

// Whether the request's numbers of examples are valid. Built-in tasks must also have that many
// examples, and each name must select one of them.
Status check_fewshot(const pb::JobRequest& request);

// The value of --num_fewshot, such as "5" or "hellaswag=10,mmlu=5,0". Empty: none was given.
std::string fewshot_text(const pb::JobRequest& request);

// How long a call may wait for lm-eval to resolve a job's tasks. The coordinator ends a child that
// makes no progress much sooner, so this only guards against a coordinator that hangs.
inline constexpr std::chrono::seconds kMaxResolveWait{3600};

// enable_thinking among the arguments of the chat template, if it is given.
std::optional<bool> enables_thinking(const pb::JobRequest& request);

// Whether lm-eval builds one of eval::chat_tasks() for the job.
bool has_chat_task(const pb::JobRequest& request);

// What a user has given, as far as a request would not show it.
struct GivenSettings {
  bool limit = false;
  bool one_sample = false;  // --repeats 1.
};

// Gives the request the settings of a set. Apply the user's own afterwards, so that they override
// these. A subset that the request already has stays.
void apply_task_set(const eval::TaskSet& set, GivenSettings given, pb::JobRequest& request);

// Whether a coordinator needs data from the Hub or from --data_dir to build the job's requests.
bool needs_data(const pb::JobRequest& request);

pb::RequestKind kind_of_output(eval::Output output);

// Whether the job has requests of this kind.
bool has_kind(const pb::JobRequest& request, pb::RequestKind kind);

// kUnsupported if the pool cannot apply the model's generation_config.json.
Status check_can_generate(const pb::ModelPin& model, bool samples);

// Whether a task of the job takes its rows from the bundle.
bool needs_bundle(const pb::JobRequest& request);

// The second number of --seed.
inline uint32_t numpy_seed(const pb::JobRequest& request) {
  return request.lm_eval().has_numpy_seed() ? request.lm_eval().numpy_seed() : eval::kDefaultSeed;
}

}  // namespace muster::wire
