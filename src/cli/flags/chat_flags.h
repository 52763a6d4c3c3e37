#pragma once

#include <CLI/CLI.hpp>
#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "cli/flags/model_args.h"
#include "client/job_request.h"
#include "client/local_tasks.h"
#include "eval/files/column_use.h"

// The flags for chat models and for tasks that lm-eval builds (docs/reference/chat.md).
namespace muster::cli {

struct ChatFlags {
  // The flags of wire::kJobOptions as they were typed, by key. Empty: a bare switch.
  std::map<std::string, std::string> options;
  client::LocalLmEval local;
  bool score_locally = false;
  bool asks_in_own_way = false;  // Set by take_auto_template().
};

// Only those that change prompts. `flags` must outlive `command`.
void add_prompt_flags(CLI::App& command, ChatFlags& flags);
// All of them.
void add_chat_flags(CLI::App& command, ChatFlags& flags);

// Whether they have --apply_chat_template false.
bool turns_template_off(const ChatFlags& flags);

// `has_files`: --tasks names a benchmark file.
eval::files::Asking asking_of(const ChatFlags& flags, bool has_files);

// For a command in which muster chooses the forms: makes the flags those of a model without a
// template, and returns those of a model with one.
ChatFlags take_auto_template(ChatFlags& flags);

// Sets `run.options`, and `run.lm_eval` if the flags leave every task to lm-eval. Notes go to
// `model.notes`.
Status apply_chat_flags(const ChatFlags& flags, ModelArgs& model, client::RunOptions& run);

}  // namespace muster::cli
