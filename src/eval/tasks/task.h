#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/data_source.h"
#include "eval/few_shot.h"
#include "eval/item.h"
#include "eval/scoring.h"
#include "eval/task_data.h"
#include "eval/tasks/task_group.h"

namespace muster::eval {

// Fails if the row lacks a column or has a value of another type.
using RowReader = Result<Document> (*)(const Json& row);

// A built-in task. Names, versions and numbers are lm-eval's. Each is defined in eval/tasks/.
struct Task {
  std::string name;
  std::string version;  // As lm-eval prints it.
  std::string alias;    // May be empty.
  std::string summary;  // What the task measures, in a few words.

  Split evaluation;
  bool is_bundled = false;  // The rows of `evaluation` are in the bundle, as NAME.jsonl.
  RowReader read = nullptr;

  std::optional<Split> examples;     // Absent: the task takes no few-shot examples.
  RowReader read_example = nullptr;  // Null: `read`.
  Sampler sampler = Sampler::kRandom;
  int64_t default_fewshot = 0;  // lm-eval's.

  std::string description;  // Begins every prompt.
  Scoring scoring;          // Includes the output type.
  // The entries of lm-eval's task configuration that the fields above do not give, such as
  // doc_to_text and generation_kwargs.
  Json config;

  // The catalog derives these from the fields above.
  bool fewshot_fixed = false;  // --num_fewshot changes nothing.
  int64_t documents = 0;       // In the evaluation split, as published.
  std::string dataset_path, split;
  std::string main_metric;  // Metric::key() of the metric that stands for the task.
};

// The catalog, which begins with tinyHellaswag and tinyMMLU.
const std::vector<Task>& tasks();

// kUnsupported names the nearest task when there is none of this name.
Result<const Task*> find_task(std::string_view name);

// Whether the name is so close to a built-in task's that it cannot be another task of lm-eval.
bool is_misspelled_task(std::string_view name);

// wire::task_options() reads these from a job's request.
struct TaskOptions {
  std::optional<double> limit;  // The first so many documents; below 1, that share of them.
  std::optional<int64_t> num_fewshot;
  // Without `num_fewshot`, a bundled task has lm-eval's default only if this is set, and otherwise
  // no examples, as in release 1. Other tasks always have lm-eval's default.
  bool default_fewshot = false;
  uint32_t fewshot_seed = kDefaultSeed;
  std::string gen_kwargs;  // A JSON object that overrides the task's generation_kwargs, or empty.
  uint64_t sampling_seed = kDefaultSeed;
  ChatOptions chat;         // Only for benchmark files.
  NamedShots task_fewshot;  // Replaces `num_fewshot`, by the name of a task or the path of a file.
  std::optional<int64_t> subset{};  // Builders keep every item, and host::take_subset() selects.

  // The number of examples that was asked for this task, if any.
  [[nodiscard]] std::optional<int64_t> fewshot_of(const std::string& task) const;
};

// How many documents --limit leaves of `documents`.
int64_t limited(int64_t documents, std::optional<double> limit);

// The number of examples that will run. kUnsupported if the task has fewer than were asked for.
Result<int64_t> resolve_fewshot(const Task& task, const TaskOptions& options);

// A note for a user whose --num_fewshot the task ignores; otherwise empty.
std::string fewshot_note(const Task& task, std::optional<int64_t> asked);

// Whether the few-shot seed changes the task's prompts.
bool uses_fewshot_seed(const Task& task, const TaskOptions& options);

// The settings of a task that generates text, without the model's defaults. Errors are those of
// to_generation().
Result<Generation> generation_of(const Task& task, const TaskOptions& options);

// The splits that build_task() reads from its DataSource. Empty if the bundle is enough.
std::vector<Split> needed_splits(const Task& task, const TaskOptions& options);

// The task's entry in the `configs` of lm-eval's results file.
Result<Json> task_config(const Task& task, const TaskOptions& options);

// The task with its items in document order, exactly as lm-eval builds them with one process.
// Errors are those of the source, or kDataLoss for a malformed row.
Result<TaskData> build_task(const Task& task, const TaskOptions& options, DataSource& source);

// The items from the bundle alone. kUnsupported if needed_splits() is not empty.
Result<std::vector<Item>> build_items(const Task& task, const TaskOptions& options);

// A source that has nothing: every call fails with kUnsupported.
DataSource& no_data();

}  // namespace muster::eval
