#include "cli/jobs/plugin_command.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <vector>

#include "base/json.h"
#include "cli/flags/key_values.h"
#include "cli/flags/model_list.h"
#include "cli/local/local_run.h"
#include "cli/output/shell_word.h"
#include "eval/model_name.h"
#include "wire/job_options.h"

namespace muster::cli {
namespace {

std::string number_word(double number) {
  return number == std::floor(number) ? std::to_string(static_cast<int64_t>(number))
                                      : Json(number).dump();
}

std::string plugin_argument(const std::string& key, const std::string& value) {
  return key + "=" + (value.find(',') == std::string::npos ? value : '"' + value + '"');
}

std::vector<std::string> plugin_name_args(const std::string& model) {
  const auto hub = eval::parse_model_name(model);
  if (!hub || model.find('@') == std::string::npos) return {plugin_argument("pretrained", model)};
  return {"pretrained=" + hub->name, "revision=" + hub->revision};
}

void add_plugin_pool_args(const RunFlags& flags, std::vector<std::string>& args) {
  const auto add = [&](const char* key, const std::string& value) {
    if (!value.empty()) args.push_back(plugin_argument(key, value));
  };
  const ServerAddress& server = flags.server;
  if (!server.ip.empty() || server.port != 0) {
    const std::string port = server.port == 0 ? "" : ":" + std::to_string(server.port);
    add("server", (server.ip.empty() ? "127.0.0.1" : server.ip) + port);
  }
  add("token_file", server.token_file);
  if (server.insecure) add("insecure", "True");
  const client::RunOptions defaults;
  if (flags.run.redundancy != defaults.redundancy) add("redundancy", flags.run.redundancy);
  if (flags.run.quorum_wait_seconds != defaults.quorum_wait_seconds) {
    add("quorum_wait", number_word(flags.run.quorum_wait_seconds));
  }
  add("username", flags.run.username);
  if (flags.share_weights) add("share_weights", "True");
  add("share_with", CLI::detail::join(flags.share.owners, ","));
}

std::vector<KeyValue> typed_model_args(const RunFlags& flags) {
  return parse_key_values(flags.lm_eval.model_args).value_or(std::vector<KeyValue>());
}

bool is_hub_token(const KeyValue& arg) {
  return arg.key == "token" || arg.key == "hf_token" || arg.key == "use_auth_token";
}

std::vector<std::string> plugin_models(const RunFlags& flags) {
  std::vector<std::string> words = flags.lm_eval.llm_names;
  for (const KeyValue& arg : typed_model_args(flags)) {
    if (arg.key == "pretrained") words = {arg.value};
  }
  if (words.empty()) return {"ORG/NAME"};
  const auto list = list_models(words, flags.revisions);
  return list ? list->models : words;
}

// Appends all model arguments except the model's name to `args`, and joins them.
std::string plugin_model_args(const RunFlags& flags, std::vector<std::string> args) {
  for (const KeyValue& arg : typed_model_args(flags)) {
    if (is_hub_token(arg) || arg.key == "pretrained") continue;
    args.push_back(arg.is_quoted ? plugin_argument(arg.key, arg.value) : arg.key + "=" + arg.value);
  }
  if (flags.lm_eval.model == "vllm") args.emplace_back("backend=vllm");
  if (runs_locally()) {
    args.emplace_back("local=True");
  } else {
    add_plugin_pool_args(flags, args);
  }
  if (flags.run.force) args.emplace_back("force=True");
  if (flags.run.is_private) args.emplace_back("private=True");
  // Of lm-eval's four seeds, `muster run` samples with the third and the plugin with the second.
  const std::vector<std::string> seeds = CLI::detail::split(flags.lm_eval.seed, ',');
  if (seeds.size() == 4 && seeds[1] != seeds[2]) args.push_back("seed=" + seeds[2]);
  return CLI::detail::join(args, ",");
}

std::vector<std::string> plugin_task_flags(const LmEvalFlags& flags,
                                           const client::RunOptions& run) {
  std::vector<std::string> words;
  const auto add = [&](const std::string& flag, const std::string& value) {
    words.push_back(flag);
    if (!value.empty()) words.push_back(value);
  };
  add("--tasks", CLI::detail::join(run.tasks, ","));
  // lm-eval has one number for all tasks.
  if (run.num_fewshot && run.options.task_fewshot().empty())
    add("--num_fewshot", std::to_string(*run.num_fewshot));
  if (run.limit) add("--limit", number_word(*run.limit));
  if (!flags.seed.empty()) add("--seed", flags.seed);
  for (const std::string& settings : flags.gen_kwargs) add("--gen_kwargs", settings);
  for (const std::string& settings : flags.metadata) add("--metadata", settings);
  for (const auto& [flag, value] : flags.others) {
    if (is_plugin_flag(flag)) add(flag, value);
  }
  const ChatFlags& chat = flags.chat;
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.is_prompt_argument && chat.options.contains(option.key))
      add(option.flag(), chat.options.at(option.key));
  }
  if (!chat.local.include_path.empty()) add("--include_path", chat.local.include_path);
  if (chat.local.confirm_run_unsafe_code) add("--confirm_run_unsafe_code", "");
  if (!flags.output_path.empty()) add("--output_path", flags.output_path);
  if (flags.log_samples) add("--log_samples", "");
  return words;
}

// A flag counts as omitted unless it is known to be carried over, so a new one cannot get lost.
std::vector<std::string> omitted_flags(const RunFlags& flags,
                                       const std::vector<std::string>& words) {
  std::set<std::string> carried = {"--llm_name",   "--revisions",     "--model",
                                   "--model_args", "--local",         "--force",
                                   "--private",    "--score_locally", "--predict_only"};
  if (!runs_locally()) {
    carried.insert({"--ip", "--port", "--token_file", "--insecure", "--redundancy", "--quorum_wait",
                    "--username", "--share_weights", "--share_with"});
  }
  carried.insert(words.begin(), words.end());
  std::vector<std::string> omitted = flags.lm_eval.given;
  std::erase_if(omitted, [&](const std::string& flag) { return carried.contains(flag); });
  if (std::ranges::any_of(typed_model_args(flags), is_hub_token))
    omitted.emplace_back("the Hub token");
  return omitted;
}

std::string plugin_command_text(const RunFlags& flags, const std::vector<std::string>& words) {
  const auto command = [&](const std::string& model_args) {
    return "lm_eval --model muster --model_args " + model_args + " " +
           CLI::detail::join(words, shell_word, " ");
  };
  const std::vector<std::string> models = plugin_models(flags);
  if (models.size() == 1) {
    return command(shell_word(plugin_model_args(flags, plugin_name_args(models.front()))));
  }
  const auto word = [](const std::string& model) {
    return shell_word(plugin_argument("pretrained", model));
  };
  const std::string shared = plugin_model_args(flags, {});
  return "for model in " + CLI::detail::join(models, word, " ") + "; do " +
         command("\"$model\"" + (shared.empty() ? "" : shell_word("," + shared))) + "; done";
}

}  // namespace

PluginCommand plugin_command(const RunFlags& flags) {
  const std::vector<std::string> words = plugin_task_flags(flags.lm_eval, flags.run);
  return {plugin_command_text(flags, words), omitted_flags(flags, words)};
}

std::string files_command(const RunFlags& flags) {
  // The server's name of a model may be an alias. Its tokenizer then has the best hint.
  std::string model = flags.lm_eval.llm_name;
  const std::vector<KeyValue> args = typed_model_args(flags);
  for (const char* key : {"model", "pretrained", "tokenizer"}) {
    const auto given = std::ranges::find(args, key, &KeyValue::key);
    if (given != args.end() && model.find('/') == std::string::npos) model = given->value;
  }
  if (model.find('/') == std::string::npos) model = "ORG/NAME";
  return "muster run --local " + shell_word(model) + " " +
         CLI::detail::join(plugin_task_flags(flags.lm_eval, flags.run), shell_word, " ");
}

Error with_plugin_advice(Error error, const PluginCommand& command) {
  error.message += ". To run it on the pool through lm-eval";
  if (!command.omitted.empty())
    error.message += ", but without " + CLI::detail::join(command.omitted, " and ");
  error.message += ", install muster's wheel with the extra [lm-eval] and use: " + command.text;
  return error;
}

}  // namespace muster::cli
