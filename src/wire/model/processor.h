#pragma once

#include <string>

#include "base/json.h"
#include "wire/job_limits.h"
#include "wire/pb.h"

// ModelOptions.processor tells an engine how to turn images into tensors. It is a JSON object:
//
//   files  the contents of the model's preprocessor_config.json and similar files, by name
//   args   the user's changes, if there are any
//
// It travels with the job because a model's digest and its shared files do not cover those files.
// Covering them would change the ids of text jobs.
namespace muster::wire {

inline constexpr char kProcessorArgs[] = "processor_args";  // In --model_args.

// The Python packages that an engine needs for images.
inline constexpr const char* kImagePackages[] = {"pillow", "torchvision"};

// An empty object if the user has changed nothing.
Json processor_args(const pb::ModelOptions& options);

// What the jobs of one model have in common, whether or not their tasks have images.
pb::ModelOptions without_processor(pb::ModelOptions options);

// Keys are sorted, so that their order does not change the job's id.
void set_processor(const Json& files, const Json& args, pb::ModelOptions& options);

}  // namespace muster::wire
