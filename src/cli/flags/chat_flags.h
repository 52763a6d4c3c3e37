#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

#include "base/result.h"
#include "cli/flags/model_args.h"
#include "client/job_request.h"
#include "client/local_tasks.h"

// The flags for chat models and for tasks that lm-eval builds (docs/chat.md).
namespace muster::cli {

struct ChatFlags {
  std::optional<std::string> apply_chat_template, fewshot_as_multiturn;  // Empty: the bare flag.
  std::string system_instruction;
  client::LocalLmEval local;
  bool score_locally = false;
};

// Only those that change prompts. `flags` must outlive `command`.
void add_prompt_flags(CLI::App& command, ChatFlags& flags);
// Parsing stores --repeats in `run`. Both must outlive `command`.
void add_chat_flags(CLI::App& command, ChatFlags& flags, client::RunOptions& run);

// Sets `run.lm_eval` if the flags leave every task to lm-eval. Notes go to `model.notes`.
Status apply_chat_flags(const ChatFlags& flags, ModelArgs& model, client::RunOptions& run);

}  // namespace muster::cli
