#pragma once

#include <string>

#include "wire/pb.h"

// A run's model options in the syntax of lm-eval's --model_args, for example
// "peft=org/adapter,max_length=512". Both functions omit the dtype and return an empty string for a
// plain model.
namespace muster::web {

// For display to any visitor. An adapter or a tokenizer appears as NAME@COMMIT, never as a path.
std::string describe_options(const pb::ModelOptions& options);

// For a command that repeats the run. An adapter or a tokenizer appears as it was requested: its
// path, or NAME[@REVISION].
std::string options_as_arguments(const pb::ModelPin& model);

// A value of --model_args, in quotes if it contains a comma.
std::string argument_value(const std::string& text);

}  // namespace muster::web
