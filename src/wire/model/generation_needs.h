#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::wire {

// The generation defaults of the request's pinned model, without those that cannot apply to the
// job.
pb::Generation applicable_defaults(const pb::JobRequest& request);

// Whether the job's settings, requests or pinned model may give long texts
// (FEATURE_LONG_GENERATION).
bool needs_long_generation(const pb::JobRequest& request);

// ModelPin.text_tokens of the job: a prompt and the limit of the user or the model, within the
// context if the request's pin states one. 0 if the job does not generate.
uint32_t text_tokens_of(const pb::JobRequest& request);

// kUnsupported if a think_end_token is the id of no token, as far as the pin tells.
Status check_think_end_id(const pb::ModelPin& model, std::optional<uint32_t> id);

}  // namespace muster::wire
