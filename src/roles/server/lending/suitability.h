#pragma once

#include <string>

#include "base/result.h"
#include "roles/server/state/situation.h"

// Which machines can run which model. Pure.
namespace muster::roles::server {

// Whether this worker can be lent to a job with this model: its engines and memory fit,
// and its owner may receive the weights. The error is a phrase about the worker.
[[nodiscard]] Status can_serve(const Nodes::Node& worker, const pb::ModelPin& model);

// Why none of the connected workers can run the model, with the closest one's reason. Empty if one
// can, or if none is connected.
[[nodiscard]] std::string why_nobody_can(const Situation& pool, const pb::ModelPin& model);

// Whether a worker that takes work has the llama engine, and a coordinator could lead its jobs.
[[nodiscard]] bool can_run_packed_jobs(const Situation& pool);

}  // namespace muster::roles::server
