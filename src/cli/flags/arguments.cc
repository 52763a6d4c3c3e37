#include "cli/flags/arguments.h"

#include <algorithm>

#include "base/file.h"
#include "base/json.h"
#include "cli/flags/lm_eval_flags.h"
#include "client/directory_pin.h"
#include "client/model_shorthand.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"

namespace muster::cli {
namespace {

std::string flag_part(const std::string& word) { return word.substr(0, word.find('=')); }

void rewrite_harness(std::vector<std::string>& words) {
  const auto separator = std::ranges::find(words, "--");
  if (separator == words.end() || words.front() != "serve") return;
  const Json harness = std::vector<std::string>(separator + 1, words.end());
  words.erase(separator, words.end());
  words.insert(words.begin() + 1, std::string(kHarnessFlag) + "=" +
                                      harness.dump(-1, ' ', false, Json::error_handler_t::replace));
}

void rewrite_sbatch_args(std::vector<std::string>& words) {
  const auto separator = std::ranges::find(words, "--");
  const auto is_slurm = [](const std::string& word) { return flag_part(word) == "--slurm"; };
  if (separator == words.end() || std::none_of(words.begin(), separator, is_slurm)) return;
  const std::vector<std::string> flags = as_sbatch_flags({separator + 1, words.end()});
  words.erase(separator, words.end());
  words.insert(words.end(), flags.begin(), flags.end());
}

// A new run has no kept gradings, so `muster run` has only --verdict.
void rewrite_lm_eval_grading(std::vector<std::string>& words) {
  for (size_t i = 1; i < words.size() && words[i] != "--"; ++i) {
    if (words[i] == "--grading=lm_eval") words[i] = "--verdict=lm_eval";
    if (words[i] == "lm_eval" && words[i - 1] == "--grading") words[i - 1] = "--verdict";
  }
}

bool is_task_argument(const std::string& word) {
  std::error_code error;
  const bool is_file = std::filesystem::is_regular_file(expanded(word), error);
  if (is_file) return !client::is_gguf_file(word);
  return eval::select_tasks({word}).has_value() || eval::belongs_to_task_set(word);
}

// `muster run [--local] MODEL...` means --llm_name MODEL..., unless a word could also be a task.
void name_leading_models(std::vector<std::string>& words) {
  const auto is_flag = [](const std::string& word) { return word.starts_with('-'); };
  const auto first = words.begin() + (words.size() > 1 && words[1] == "--local" ? 2 : 1);
  const auto end = std::find_if(first, words.end(), is_flag);
  const auto names_model = [](const std::string& word) {
    return flag_part(word) == "--llm_name" || word.find("pretrained") != std::string::npos;
  };
  const auto is_surely_model = [](const std::string& word) {
    return word.find('/') != std::string::npos || client::looks_like_path(word);
  };
  if (first == end || std::any_of(end, words.end(), names_model) ||
      std::any_of(first, end, is_task_argument) || !std::all_of(first + 1, end, is_surely_model))
    return;
  words.insert(first, "--llm_name");
}

}  // namespace

std::vector<std::string> as_sbatch_flags(const std::vector<std::string>& args) {
  std::vector<std::string> flags;
  for (const std::string& arg : args) {
    flags.push_back("--sbatch_arg=" + arg);
    if (arg.empty()) flags.emplace_back();  // CLI11 then takes the next word as the value.
  }
  return flags;
}

std::vector<std::string> canonical_arguments(std::vector<std::string> words) {
  rewrite_harness(words);
  rewrite_sbatch_args(words);
  for (std::string& word : words) {
    if (!word.starts_with("--")) continue;
    std::replace(word.begin() + 2, std::find(word.begin(), word.end(), '='), '-', '_');
  }
  if (!words.empty() && words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  const auto names_model = [](const std::string& word) {
    const std::string flag = flag_part(word);
    return flag == "--llm_name" || flag == "--model_args" || flag == "-a";
  };
  if (!words.empty() && words.front().starts_with('-') && std::ranges::any_of(words, names_model)) {
    words.insert(words.begin(), "run");
  }
  if (words.empty() || words.front() != "run") return words;
  rewrite_lm_eval_grading(words);
  for (std::string& word : words) {
    const std::string typed = flag_part(word), flag = find_lm_eval_flag(typed);
    if (!flag.empty()) word.replace(0, typed.size(), flag);
  }
  name_leading_models(words);
  return words;
}

}  // namespace muster::cli
