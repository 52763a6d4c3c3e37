#include "cli/flags/benchmark_flags.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "cli/output/run_note.h"
#include "client/benchmark_file.h"
#include "eval/tasks/kl_divergence.h"
#include "eval/tasks/kl_texts.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

constexpr const char* kBenchmarkGroup = "Benchmark files";

CLI::Option* add_text_setting(CLI::App& command, Json& settings, const std::string& key,
                              const char* type, const char* help) {
  const auto store = [&settings, key](const std::string& value) { settings[key] = value; };
  return command.add_option_function<std::string>("--" + key, store, help)
      ->type_name(type)
      ->group(kBenchmarkGroup);
}

void add_columns_setting(CLI::App& command, Json& settings, const std::string& key,
                         const char* help) {
  const auto store = [&settings, key](const std::vector<std::string>& names) {
    settings[key] = names;
  };
  command.add_option_function<std::vector<std::string>>("--" + key, store, help)
      ->type_name("COLUMN")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->group(kBenchmarkGroup);
}

// A shell passes '\n' as two characters.
std::string with_line_breaks(const std::string& text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '\\' && (text[i + 1] == 'n' || text[i + 1] == '\\');
    if (is_escape) ++i;
    result += is_escape && text[i] == 'n' ? '\n' : text[i];
  }
  return result;
}

void add_table_flags(CLI::App& command, Json& settings, bool runs_models) {
  std::vector<std::string> types{"multiple_choice", "exact_match", "perplexity"};
  if (runs_models) types.emplace_back(eval::kDivergenceTask);
  add_text_setting(command, settings, "task_type", "TYPE",
                   runs_models
                       ? "What the file measures, if its columns leave that open: multiple_choice, "
                         "exact_match, perplexity or kl_divergence"
                       : "What the file measures, if its columns leave that open: multiple_choice, "
                         "exact_match or perplexity")
      ->check(CLI::IsMember(types));
  add_text_setting(command, settings, "prompt", "TEXT",
                   "The prompt, with {column} placeholders and \\n for a line break")
      ->transform(with_line_breaks);
  add_text_setting(command, settings, "sheet", "NAME", "The sheet of a workbook");
  add_columns_setting(
      command, settings, "columns",
      "The column names of a CSV file without a header, such as question,A,B,C,D,answer");
  add_columns_setting(command, settings, "choice_columns",
                      "One column with a list of choices, or one column per choice");
  add_text_setting(command, settings, "choice_separator", "TEXT",
                   "What separates the choices within one cell")
      ->transform(with_line_breaks);
  add_text_setting(command, settings, "gold_column", "COLUMN", "The column with the right answer");
  add_text_setting(command, settings, "gold_format", "FORMAT",
                   "How an answer names its choice: index0 (counted from 0), index1 (counted from "
                   "1), letter or text")
      ->check(CLI::IsMember({"index0", "index1", "letter", "text"}));
  add_text_setting(command, settings, "target_format", "FORMAT",
                   "What an exact-match answer accepts: text (itself), list (any element), number "
                   "(also 70 for 70.0) or pattern (what the task file's pattern finds in it)")
      ->check(CLI::IsMember({"text", "list", "number", "pattern"}));
  add_text_setting(command, settings, "encoding", "NAME",
                   "The file's encoding, such as windows-1251");
  command
      .add_flag_callback(
          "--keep_quotes", [&settings] { settings["keep_quotes"] = true; },
          "Read the double quotes of a CSV or TSV file as ordinary characters")
      ->group(kBenchmarkGroup);
}

}  // namespace

CLI::Option* add_image_column_flag(CLI::App& command,
                                   std::optional<std::vector<std::string>>& columns) {
  return command
      .add_option_function<std::string>(
          "--image_column",
          [&columns](const std::string& names) {
            columns = CLI::detail::split(names, ',');
            std::erase(*columns, "");
          },
          "The columns with each row's images, separated by commas, or '' to ask without images")
      ->type_name("COLUMN");
}

void add_benchmark_flags(CLI::App& command, BenchmarkFlags& flags) {
  Json& settings = flags.settings;
  add_table_flags(command, settings, /*runs_models=*/true);
  add_text_setting(command, settings, "system_column", "COLUMN",
                   "The column with each row's system message, or '' for none");
  add_text_setting(command, settings, "tools_column", "COLUMN",
                   "The column with each row's tools, or '' to ask without tools");
  add_image_column_flag(command, flags.use.images.columns)->group(kBenchmarkGroup);
  command
      .add_flag_callback(
          "--keep_spaces", [&settings] { settings["keep_spaces"] = true; },
          "Keep the spaces around the values of a CSV file")
      ->group(kBenchmarkGroup);
  command
      .add_option(
          "--keep_columns", flags.use.named,
          "Send these columns to the pool, for the samples and pages; a local run keeps all")
      ->type_name("COLUMN")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->group(kBenchmarkGroup);
}

void add_response_flags(CLI::App& command, client::ResponseFormat& format) {
  command
      .add_option("--response_column", format.response_column,
                  "The column with the model's response")
      ->type_name("COLUMN")
      ->group(kBenchmarkGroup);
  add_table_flags(command, format.settings, /*runs_models=*/false);
}

Result<TaskWords> split_task_words(const std::vector<std::string>& words,
                                   const BenchmarkFlags& flags) {
  TaskWords split;
  const bool has_texts = get_or_null(flags.settings, "task_type") == eval::kDivergenceTask;
  for (const std::string& word : words) {
    const bool is_file = client::names_benchmark_file(word);
    if (is_file ? has_texts : word == eval::kDivergenceTask) {
      if (std::ranges::count(split.divergence, word) == 0) split.divergence.push_back(word);
    } else {
      (is_file ? split.files : split.built_in).push_back(word);
    }
  }
  if (has_texts && !flags.use.named.empty()) {
    return fail(
        Code::kInvalidArgument,
        "--group_by and --keep_columns do not apply to a KL divergence; use a file for each group");
  }
  if (split.files.empty() && !flags.use.named.empty()) {
    return fail(Code::kInvalidArgument,
                "--group_by and --keep_columns apply only to a benchmark file; remove the flag");
  }
  if (std::ranges::any_of(words, client::names_benchmark_file) ||
      (flags.settings.empty() && !flags.use.images.columns))
    return split;
  const std::string flag = flags.settings.empty() ? "image_column" : flags.settings.begin().key();
  return fail(Code::kInvalidArgument,
              "--" + flag + " applies only to a benchmark file; remove the flag");
}

eval::TaskOptions task_options_of(const client::RunOptions& run) {
  eval::TaskOptions options = wire::task_options(client::job_options_of(run));
  const pb::LmEvalOptions& chat = run.options.lm_eval();
  options.chat = {chat.apply_chat_template(), chat.fewshot_as_multiturn(),
                  chat.system_instruction()};
  return options;
}

Result<client::Benchmarks> build_with_notes(std::span<const client::BenchmarkFile> files,
                                            const eval::TaskOptions& options) {
  MUSTER_TRY(auto benchmarks, client::build_benchmarks(files, options));
  for (const std::string& note : benchmarks.notes) print_run_note(note);
  return benchmarks;
}

Result<std::vector<eval::TaskData>> load_divergence_tasks(const std::vector<std::string>& words,
                                                          BenchmarkFlags flags,
                                                          const eval::TaskOptions& options) {
  flags.settings["task_type"] = "perplexity";
  flags.use = {.images = flags.use.images};
  std::vector<eval::TaskData> tasks;
  for (const std::string& word : words) {
    if (word == eval::kDivergenceTask) {
      MUSTER_TRY(tasks.emplace_back(), eval::build_divergence_task(
                                           word, eval::default_divergence_texts(), options.limit));
      continue;
    }
    MUSTER_TRY(const auto files,
               client::read_benchmark_files({word}, flags.settings,
                                            /*has_chat_template=*/false, flags.use));
    MUSTER_TRY(const client::Benchmarks read, build_with_notes(files, {}));
    std::vector<std::string> texts;
    for (const eval::Item& item : read.tasks.front().items) texts.push_back(item.target);
    const std::vector<std::string_view> views(texts.begin(), texts.end());
    auto task =
        eval::build_divergence_task(read.tasks.front().task, views, options.limit, options.subset);
    if (!task) return fail(task.error().in(word));
    tasks.push_back(*std::move(task));
  }
  return tasks;
}

}  // namespace muster::cli
