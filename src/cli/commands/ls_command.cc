// `muster ls`: the built-in tasks and their groups, and a search that includes lm-eval's.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/jobs/run_plan.h"
#include "cli/jobs/task_names.h"
#include "cli/output/screen_text.h"
#include "cli/output/table.h"
#include "cli/output/terminal.h"
#include "client/local_tasks.h"
#include "eval/tasks/kl_divergence.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"

namespace muster::cli {
namespace {

struct ListOptions {
  std::string what = "tasks", word;
  bool json = false, lm_eval = false;
};

// What the command prints.
struct TaskListing {
  std::vector<const eval::Group*> groups;
  std::vector<const eval::Task*> tasks;
  std::vector<std::pair<std::string, std::string>> of_lm_eval;  // The kind and the name.
  // On kl_divergence and the sets. They are no tasks of lm-eval, so they have no lines of JSON.
  std::vector<std::string> sentences;
};

void print_groups_table(const TaskListing& listing) {
  Table table({{"Group"}, {"Tasks", Table::Align::kRight}, {"Metric"}});
  for (const eval::Group* group : listing.groups) {
    table.add_row({group->name, std::to_string(eval::tasks_of(*group).size()),
                   CLI::detail::join(group->metrics, ", ")});
  }
  std::printf("%s", table.text().c_str());
}

void print_tasks_table(const TaskListing& listing) {
  Table table({{"Task"},
               {"Items", Table::Align::kRight},
               {"Shots", Table::Align::kRight},
               {"Main metric"},
               {"Measures"}});
  for (const eval::Task* task : listing.tasks) {
    table.add_row({task->name, std::to_string(task->documents),
                   task->fewshot_fixed ? "fixed" : std::to_string(task->default_fewshot),
                   task->main_metric, task->summary});
  }
  std::printf("%s",
              (is_interactive() ? table.text_within(stdout_columns()) : table.text()).c_str());
}

void print_listing(const TaskListing& listing) {
  if (!listing.groups.empty()) print_groups_table(listing);
  if (!listing.groups.empty() && !listing.tasks.empty()) std::printf("\n");
  if (!listing.tasks.empty()) print_tasks_table(listing);
  const bool has_table = !listing.groups.empty() || !listing.tasks.empty();
  if (has_table && !listing.sentences.empty()) std::printf("\n");
  for (const std::string& sentence : listing.sentences) std::puts(sentence.c_str());
  if ((has_table || !listing.sentences.empty()) && !listing.of_lm_eval.empty())
    std::printf("\nlm-eval also has:\n");
  for (const auto& entry : listing.of_lm_eval) std::puts(printable(entry.second).c_str());
}

// Groups stand for their tasks, and a description takes one line.
void print_folded_listing(const TaskListing& listing) {
  std::set<std::string> folded;
  for (const eval::Group* group : listing.groups)
    folded.insert(group->children.begin(), group->children.end());
  ScreenText::Rows rows;
  for (const eval::Group* group : listing.groups) {
    if (folded.contains(group->name)) continue;
    rows.push_back(
        {{group->name}, {"Group of " + CLI::detail::join(group->children, ", "), Ink::kDim, true}});
  }
  for (const eval::Task* task : listing.tasks) {
    if (!folded.contains(task->name))
      rows.push_back({{task->name}, {task->summary, Ink::kDim, true}});
  }
  ScreenText screen = ScreenText::for_stdout();
  size_t room = screen.columns();
  for (const auto& row : rows)
    room =
        std::min(room, screen.columns() - std::min(screen.columns() / 2, row[0].text.size() + 2));
  for (auto& row : rows) {
    if (display_columns(row[1].text) > room)
      row[1].text = wrapped(row[1].text, room - 1).front() + "…";
  }
  screen.add_columns(std::move(rows));
  screen.add_paragraph("");
  for (const std::string& sentence : listing.sentences) screen.add_paragraph(sentence);
  screen.add_paragraph("'muster ls WORD' has the details, and also searches lm-eval's tasks.",
                       Ink::kDim);
  std::fputs(screen.text().c_str(), stdout);
}

Status print_listing_json(const TaskListing& listing) {
  for (const eval::Group* group : listing.groups) {
    const Json line{{"group", group->name},
                    {"alias", group->alias},
                    {"version", group->version},
                    {"children", group->children},
                    {"metrics", group->metrics}};
    std::printf("%s\n", line.dump().c_str());
  }
  for (const eval::Task* task : listing.tasks) {
    MUSTER_TRY(const Json config, eval::task_config(*task, {.default_fewshot = true}));
    const Json line{{"task", task->name},
                    {"summary", task->summary},
                    {"items", task->documents},
                    {"num_fewshot", task->default_fewshot},
                    {"fewshot_fixed", task->fewshot_fixed},
                    {"main_metric", task->main_metric},
                    {"revision", task->evaluation.revision},
                    {"config", config}};
    std::printf("%s\n", line.dump().c_str());
  }
  for (const auto& [kind, name] : listing.of_lm_eval)
    std::puts(printable(Json{{kind, name}}.dump()).c_str());
  return {};
}

std::vector<std::string> matching_sentences(const std::string& word) {
  std::vector<std::string> sentences;
  if (contains_loosely(eval::kDivergenceTask, word)) {
    sentences.push_back(std::string(eval::kDivergenceTask) +
                        " measures how far each further model is from the first, such as a GGUF "
                        "file from its original.");
  }
  for (const eval::TaskSet& set : eval::task_sets()) {
    const std::string tasks = CLI::detail::join(set.tasks, ", ");
    if (!contains_loosely(set.name, word) && !(set.is_chat && contains_loosely(tasks, word)))
      continue;
    sentences.push_back(set.name + ": " + set.summary + ". It runs " + tasks + ".");
  }
  return sentences;
}

void add_built_in_matches(const ListOptions& options, TaskListing& listing) {
  if (!options.json && options.what == "tasks")
    listing.sentences = matching_sentences(options.word);
  for (const eval::Group& group : eval::groups()) {
    if (options.what != "subtasks" && contains_loosely(group.name, options.word))
      listing.groups.push_back(&group);
  }
  for (const eval::Task& task : eval::tasks()) {
    const bool matches =
        contains_loosely(task.name, options.word) || contains_loosely(task.summary, options.word);
    if (options.what != "groups" && matches) listing.tasks.push_back(&task);
  }
}

Status add_lm_eval_matches(const ListOptions& options, TaskListing& listing) {
  MUSTER_TRY(const Json names, client::list_local_tasks({}));
  for (const std::string kind : {"group", "tag", "task"}) {
    if (options.what == (kind == "task" ? "groups" : "subtasks")) continue;
    for (const Json& entry : get_or_null(names, kind + "s")) {
      if (!entry.is_string()) continue;
      const auto name = entry.get<std::string>();
      if (!contains_loosely(name, options.word)) continue;
      const bool is_built_in = eval::find_group(name) != nullptr ||
                               std::ranges::count(eval::tasks(), name, &eval::Task::name) > 0;
      if (options.lm_eval || !is_built_in) listing.of_lm_eval.emplace_back(kind, name);
    }
  }
  return {};
}

Status list_catalog(ListOptions options) {
  if (options.what != "tasks" && options.what != "groups" && options.what != "subtasks") {
    if (!options.word.empty()) return fail(Code::kInvalidArgument, "give one word to search for");
    options.word = std::exchange(options.what, "tasks");
  }
  TaskListing listing;
  if (options.lm_eval) {
    MUSTER_TRY_STATUS(add_lm_eval_matches(options, listing));
  } else {
    add_built_in_matches(options, listing);
    const Status searched = options.word.empty() ? Status() : add_lm_eval_matches(options, listing);
    if (!searched) print_run_note("searched only the built-in tasks: " + searched.error().message);
  }
  if (listing.groups.empty() && listing.tasks.empty() && listing.of_lm_eval.empty() &&
      listing.sentences.empty() && !options.word.empty()) {
    return fail(Code::kNotFound, "no task matches '" + options.word + "'; try a shorter word");
  }
  if (options.json) return print_listing_json(listing);
  if (is_interactive() && options.what == "tasks" && options.word.empty() && !options.lm_eval) {
    print_folded_listing(listing);
  } else {
    print_listing(listing);
  }
  return {};
}

}  // namespace

void add_ls_command(CLI::App& app, Commands& commands) {
  auto options = std::make_shared<ListOptions>();
  auto* command =
      app.add_subcommand("ls", "List the built-in tasks and groups, or search all tasks");
  command
      ->add_option("what", options->what,
                   "What to list, as in lm-eval: groups, subtasks, or tasks for both. It may be "
                   "omitted before WORD")
      ->type_name("WHAT")
      ->capture_default_str();
  command
      ->add_option(
          "word", options->word,
          "List only what contains this word, including lm-eval's tasks if it is installed")
      ->type_name("WORD");
  command->add_flag("--json", options->json,
                    "Print JSON lines, with each task's configuration, instead of tables");
  command->add_flag("--lm_eval", options->lm_eval, "List the names that lm-eval has instead");
  command->footer("Example:\n  muster ls gsm");
  commands["ls"] = [options] { return list_catalog(*options); };
}

}  // namespace muster::cli
