#include "cli/plugin_command.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/json.h"
#include "cli/key_values.h"
#include "cli/local_run.h"
#include "cli/shell_word.h"
#include "eval/model_name.h"

namespace muster::cli {
namespace {

std::string number_word(double number) {
  return number == std::floor(number) ? std::to_string(static_cast<int64_t>(number))
                                      : Json(number).dump();
}

std::string plugin_model_args(const LmEvalFlags& flags, const client::RunOptions& run,
                              const ServerAddress& server) {
  std::vector<std::string> args;
  const auto hub = eval::parse_model_name(flags.llm_name);
  if (hub && flags.llm_name.find('@') != std::string::npos) {
    args = {"pretrained=" + hub->name, "revision=" + hub->revision};
  } else if (!flags.llm_name.empty()) {
    args = {"pretrained=" + flags.llm_name};
  }
  for (const KeyValue& arg : parse_key_values(flags.model_args).value_or(std::vector<KeyValue>())) {
    const bool needs_quotes = arg.is_quoted && arg.value.find(',') != std::string::npos;
    const char* quote = needs_quotes ? "\"" : "";
    if (arg.key == "token") continue;
    args.push_back(std::string(arg.key).append("=").append(quote).append(arg.value).append(quote));
  }
  if (runs_locally()) {
    args.emplace_back("local=True");
  } else if (!server.ip.empty() || server.port != 0) {
    const std::string port = server.port == 0 ? "" : ":" + std::to_string(server.port);
    args.push_back("server=" + (server.ip.empty() ? "127.0.0.1" : server.ip) + port);
  }
  if (!runs_locally() && run.redundancy != client::RunOptions().redundancy) {
    args.push_back("redundancy=" + run.redundancy);
  }
  if (run.force) args.emplace_back("force=True");
  if (run.is_private) args.emplace_back("private=True");
  return CLI::detail::join(args, ",");
}

}  // namespace

std::string plugin_command(const LmEvalFlags& flags, const client::RunOptions& run,
                           const ServerAddress& server) {
  std::vector<std::string> words = {"lm_eval", "--model", "muster"};
  const auto add = [&](const std::string& flag, const std::string& value) {
    words.push_back(flag);
    if (!value.empty()) words.push_back(value);
  };
  add("--model_args", plugin_model_args(flags, run, server));
  add("--tasks", CLI::detail::join(run.tasks, ","));
  if (run.num_fewshot) add("--num_fewshot", std::to_string(*run.num_fewshot));
  if (run.limit) add("--limit", number_word(*run.limit));
  if (!flags.seed.empty()) add("--seed", flags.seed);
  for (const std::string& settings : flags.gen_kwargs) add("--gen_kwargs", settings);
  for (const auto& [flag, value] : flags.others) {
    if (is_plugin_flag(flag)) add(flag, value);
  }
  if (!flags.output_path.empty()) add("--output_path", flags.output_path);
  if (flags.log_samples) add("--log_samples", "");
  return CLI::detail::join(words, shell_word, " ");
}

Error with_plugin_advice(Error error, const std::string& command) {
  error.message +=
      ". To run it on the pool through lm-eval, install muster's wheel with the extra [lm-eval] "
      "and use: " +
      command;
  return error;
}

}  // namespace muster::cli
