#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "wire/pb.h"

namespace muster::cli {

// What --model_args asks for.
struct ModelArgs {
  std::string pretrained, revision;  // Empty: not given.
  // The tokenizer and the adapter have only `name`: the text that was typed.
  pb::ModelOptions options;
  // One line for each argument that was accepted but has no effect.
  std::string think_end_token;
  nlohmann::json template_args;  // chat_template_args with enable_thinking, sorted; or null.
  std::vector<std::string> notes;
  std::optional<double> gpu_memory_utilization;  // Above 0, and at most 1.
};

// Reads the words that follow --model_args, in the forms that lm-eval 0.4.13 accepts. A word is a
// JSON object or a comma-separated list of key=value. A value may be quoted, and commas inside
// quotes or brackets belong to it. The last value of a key counts.
//
// Each argument of lm-eval's backends `hf` and `vllm` is applied, or gets a note if it cannot
// change a score. All other arguments and values are refused (kUnsupported) in one message, with
// advice. Notes and errors never show the value of an argument that may hold a secret.
//
// Without `has_own_worker`, gpu_memory_utilization has no effect.
Result<ModelArgs> parse_model_args(const std::vector<std::string>& words,
                                   bool has_own_worker = false);

// For a job that generates text. kUnsupported: an argument would change that text in lm-eval, and
// muster does not apply it.
Status check_generation_args(const std::vector<std::string>& words);

// The names of the arguments that muster applies, as a list for the user.
std::string applied_model_args();

}  // namespace muster::cli
