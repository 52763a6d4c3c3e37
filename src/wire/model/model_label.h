#pragma once

#include <string>

#include "wire/pb.h"

// How a model is named in lists that every user of a pool can read.
//
// A directory shows at most the last two components of the path that was typed, and always begins
// with "./" or ".../". No Hub name begins with a dot, so a directory cannot pass for a Hub model.
// The text comes from a client: pass it through printable() or an HTML escaper.
namespace muster::wire {

// The name, the revision unless it is "main", and the options that select other weights:
//
//   EleutherAI/pythia-14m@step1000
//   ./exp-a/checkpoint-500
//   ./q/model-Q4_K_M.gguf
//   .../runs/checkpoint-500 (peft=./lora)
std::string model_label(const pb::ModelPin& model);

// The name alone: "EleutherAI/pythia-14m" or "./exp-a/checkpoint-500".
std::string public_model_name(const pb::ModelPin& model);

// A directory as anonymous visitors see it: "./checkpoint-500 (folder 3fa9c2d1)". The digest of its
// files tells it from others of that name without revealing where it is.
std::string folder_label(const std::string& name, const std::string& digest);

// The Hub repository that --share_weights sent as the directory `path`, which is that of the model,
// its tokenizer or its adapter. Empty for any other path.
std::string shared_hub_name(const pb::ModelPin& model, const std::string& path);

// The directory that results and comparisons name for `path`. The Trainer callback may evaluate
// RUN/checkpoint-N from hard links in RUN/_muster/NAME/checkpoint-N, where NAME is RUN's last
// component (python/muster/trainer/snapshots.py). Any other path is unchanged.
std::string checkpoint_path(const std::string& path);

}  // namespace muster::wire
