#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "cli/flags/chat_flags.h"
#include "client/job_request.h"

// The flags of `lm-eval run` (version 0.4.13), as `muster run` takes them. Each flag is applied,
// accepted with a note because it cannot change a score, or refused because it could.
namespace muster::cli {

// The flags' values as they were typed.
struct LmEvalFlags {
  std::string llm_name;                // muster's short form of --model_args pretrained=...
  std::vector<std::string> llm_names;  // For `muster run`: all its values. `llm_name` is the first.
  std::string model = "hf";
  std::vector<std::string> model_args;
  std::string seed;
  std::vector<std::string> gen_kwargs, metadata;
  std::string output_path;
  bool log_samples = false, predict_only = false;
  // The flags that are not applied, by long name, with their last value.
  std::map<std::string, std::string> others;
  ChatFlags chat;
  std::vector<std::string> given;  // The long names of all flags on the command line.
  // backend_args.h moves these out of the words above.
  std::optional<uint32_t> sampling_seed;
  Json generation_defaults;     // An object, or null.
  bool has_own_worker = false;  // The command has started its only worker on this machine.
};

// Declares --llm_name, --model and --model_args alone. `flags` must outlive `command`.
void add_model_flags(CLI::App& command, LmEvalFlags& flags);
// The same, but --llm_name takes several models and has this help.
void add_model_list_flags(CLI::App& command, LmEvalFlags& flags, const std::string& help);
// Declares the flags that are applied. Parsing stores --tasks, --limit and --num_fewshot in `run`
// and the rest in `flags`; both must outlive `command`.
void add_lm_eval_flags(CLI::App& command, LmEvalFlags& flags, client::RunOptions& run);
// Declares the flags that get a note or are refused. --help lists flags in this order.
void add_other_lm_eval_flags(CLI::App& command, LmEvalFlags& flags);

// After parsing: sets the model, its options, the seeds and the generation settings in `run`, and
// returns the notes for the user, one line each. kUnsupported: a flag could change a score and is
// not implemented. kInvalidArgument: the model is not named, or named twice, or a value is
// malformed.
Result<std::vector<std::string>> apply_lm_eval_flags(const LmEvalFlags& flags,
                                                     client::RunOptions& run);

// Whether `muster run` refuses the flag, which lm-eval itself applies with muster's plugin.
bool is_plugin_flag(const std::string& name);
// kUnsupported if one of those flags was given. apply_lm_eval_flags() includes this check.
Status check_plugin_flags(const LmEvalFlags& flags);

// The long flag of lm-eval that `word` names or abbreviates, as Python's argparse resolves it:
// "--task" gives "--tasks". Empty if there is none or more than one.
std::string find_lm_eval_flag(const std::string& word);

}  // namespace muster::cli
