#include "cli/flags/fewshot_flag.h"

#include <fnmatch.h>

#include <algorithm>
#include <cstdint>

#include "base/json.h"
#include "base/printable.h"
#include "eval/tasks/task_group.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

std::string stored_shots(const eval::NamedShots& shots) {
  return shots.empty() ? "" : Json(shots).dump();
}

// Returns what is wrong with the flag's value, or an empty text.
std::string read_fewshot_flag(const std::string& text, client::RunOptions& run) {
  constexpr int64_t kMaxTypedShots = 1'000'000;
  run.num_fewshot.reset();
  eval::NamedShots named;
  for (const std::string& part : CLI::detail::split(text, ',')) {
    const size_t equals = part.rfind('=');
    const bool has_name = equals != std::string::npos;
    const std::string name = has_name ? CLI::detail::trim_copy(part.substr(0, equals)) : "";
    const std::string number = CLI::detail::trim_copy(has_name ? part.substr(equals + 1) : part);
    int64_t shots = 0;
    if (!CLI::detail::lexical_cast(number, shots) || shots < 0 || shots > kMaxTypedShots ||
        has_name == name.empty() || !is_utf8(name)) {
      return "must be a number from 0, or a list such as hellaswag=10,mmlu=5";
    }
    if (has_name ? !named.emplace(name, shots).second : run.num_fewshot.has_value())
      return "has two numbers for " + (has_name ? printable(name) : "the tasks without a name");
    if (!has_name) run.num_fewshot = shots;
  }
  run.options.set_task_fewshot(stored_shots(named));
  const auto checked = wire::named_shots(run.options);
  return checked ? "" : checked.error().message;
}

}  // namespace

CLI::Option* add_fewshot_flag(CLI::App& command, const std::string& names,
                              client::RunOptions& run) {
  const auto store = [&run](const std::string& text) { read_fewshot_flag(text, run); };
  const auto check = [](const std::string& text) {
    client::RunOptions unused;
    return read_fewshot_flag(text, unused);
  };
  return command
      .add_option_function<std::string>(
          names, store,
          "The number of examples in each prompt (default: lm-eval's for each task). A list such "
          "as hellaswag=10,mmlu=5,0 sets it by task, group or file, and for the rest")
      ->type_name("N")
      ->take_last()
      ->check(check);
}

Result<JobShots> divide_task_fewshot(const client::RunOptions& run, const TaskSources& sources) {
  MUSTER_TRY(const eval::NamedShots named, wire::named_shots(run.options));
  MUSTER_TRY(const eval::Selection selected, eval::select_tasks(sources.built_in));
  eval::NamedShots built_in, lm_eval;
  for (const auto& entry : named) {
    const std::string& name = entry.first;
    if (eval::selects_any(name, selected.tasks)) built_in.insert(entry);
    const bool is_known = built_in.contains(name) || std::ranges::count(sources.files, name) > 0;
    if (!is_known && sources.lm_eval.empty()) return fail(wire::unselected_shots_error(name));
    const auto matches = [&](const std::string& word) {
      return fnmatch(name.c_str(), word.c_str(), FNM_NOESCAPE) == 0;
    };
    if (!is_known || std::ranges::any_of(sources.lm_eval, matches)) lm_eval.insert(entry);
  }
  return JobShots{stored_shots(built_in), stored_shots(lm_eval)};
}

}  // namespace muster::cli
