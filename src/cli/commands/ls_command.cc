// `muster ls tasks`: the built-in tasks and their groups.
#include <cstdio>
#include <memory>
#include <string>

#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/output/table.h"
#include "client/local_tasks.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"

namespace muster::cli {
namespace {

struct ListOptions {
  std::string what = "tasks";
  bool json = false, lm_eval = false;
};

void print_groups_table() {
  Table table({{"Group"}, {"Tasks", Table::Align::kRight}, {"Metric"}});
  for (const eval::Group& group : eval::groups()) {
    table.add_row({group.name, std::to_string(eval::tasks_of(group).size()),
                   CLI::detail::join(group.metrics, ", ")});
  }
  std::printf("%s", table.text().c_str());
}

void print_tasks_table() {
  Table table({{"Task"},
               {"Items", Table::Align::kRight},
               {"Shots", Table::Align::kRight},
               {"Main metric"},
               {"Measures"}});
  for (const eval::Task& task : eval::tasks()) {
    table.add_row({task.name, std::to_string(task.documents),
                   task.fewshot_fixed ? "fixed" : std::to_string(task.default_fewshot),
                   task.main_metric, task.summary});
  }
  std::printf("%s", table.text().c_str());
}

void print_groups_json() {
  for (const eval::Group& group : eval::groups()) {
    const Json line{{"group", group.name},
                    {"alias", group.alias},
                    {"version", group.version},
                    {"children", group.children},
                    {"metrics", group.metrics}};
    std::printf("%s\n", line.dump().c_str());
  }
}

Status print_tasks_json() {
  for (const eval::Task& task : eval::tasks()) {
    MUSTER_TRY(const Json config, eval::task_config(task, {.default_fewshot = true}));
    const Json line{{"task", task.name},
                    {"summary", task.summary},
                    {"items", task.documents},
                    {"num_fewshot", task.default_fewshot},
                    {"fewshot_fixed", task.fewshot_fixed},
                    {"main_metric", task.main_metric},
                    {"revision", task.evaluation.revision},
                    {"config", config}};
    std::printf("%s\n", line.dump().c_str());
  }
  return {};
}

Status list_lm_eval_names(const ListOptions& options) {
  MUSTER_TRY(const Json names, client::list_local_tasks({}));
  for (const std::string kind : {"group", "tag", "task"}) {
    if (options.what == (kind == "task" ? "groups" : "subtasks")) continue;
    for (const Json& name : get_or_null(names, kind + "s")) {
      const bool is_plain = !options.json && name.is_string();
      std::puts(printable(is_plain ? name.get<std::string>() : Json{{kind, name}}.dump()).c_str());
    }
  }
  return {};
}

Status list_catalog(const ListOptions& options) {
  if (options.lm_eval) return list_lm_eval_names(options);
  const bool has_groups = options.what != "subtasks", has_tasks = options.what != "groups";
  if (options.json) {
    if (has_groups) print_groups_json();
    return has_tasks ? print_tasks_json() : Status();
  }
  if (has_groups) print_groups_table();
  if (has_groups && has_tasks) std::printf("\n");
  if (has_tasks) print_tasks_table();
  return {};
}

}  // namespace

void add_ls_command(CLI::App& app, Commands& commands) {
  auto options = std::make_shared<ListOptions>();
  auto* command = app.add_subcommand("ls", "List the built-in tasks and groups");
  command
      ->add_option("what", options->what,
                   "What to list, as in lm-eval: groups, subtasks, or tasks for both")
      ->type_name("WHAT")
      ->check(CLI::IsMember({"tasks", "groups", "subtasks"}))
      ->capture_default_str();
  command->add_flag("--json", options->json,
                    "Print JSON lines, with each task's configuration, instead of tables");
  command->add_flag("--lm_eval", options->lm_eval, "List the names that lm-eval has instead");
  command->footer("Example:\n  muster ls tasks");
  commands["ls"] = [options] { return list_catalog(*options); };
}

}  // namespace muster::cli
