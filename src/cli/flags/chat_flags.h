#pragma once

#include <CLI/CLI.hpp>
#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "cli/flags/model_args.h"
#include "client/job_request.h"
#include "client/local_tasks.h"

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

// If the flags have --apply_chat_template auto, it makes them those of a model without a template,
// and returns those of a model with one.
std::optional<ChatFlags> take_auto_template(ChatFlags& flags);

// Sets `run.options`, and `run.lm_eval` if the flags leave every task to lm-eval. Notes go to
// `model.notes`.
Status apply_chat_flags(const ChatFlags& flags, ModelArgs& model, client::RunOptions& run);

}  // namespace muster::cli
