#pragma once

#include <optional>
#include <string>

#include "eval/tasks/task.h"
#include "wire/pb.h"

// What a job's request means for its tasks. Task names that are not built in are skipped.
namespace muster::wire {

eval::TaskOptions task_options(const pb::JobRequest& request);

// enable_thinking among the arguments of the chat template, if it is given.
std::optional<bool> enables_thinking(const pb::JobRequest& request);

// Whether a coordinator needs data from the Hub or from --data_dir to build the job's requests.
bool needs_data(const pb::JobRequest& request);

// Whether the job is an upload or needs data. Servers and coordinators of release 1 cannot run it.
bool needs_pages(const pb::JobRequest& request);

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
