#include "eval/tasks/task.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "eval/generation_kwargs.h"
#include "eval/tasks/catalog.h"
#include "eval/tasks/definition.h"
#include "eval/tasks/task_config.h"

namespace muster::eval {
namespace {

class NoData final : public DataSource {
 public:
  Result<Rows> read(const Split& split) override {
    return fail(Code::kUnsupported,
                "the " + split.name + " split of " + split.repository + " is not built in");
  }
  Result<std::string> irt_file() override {
    return fail(Code::kUnsupported, "the IRT parameters are not built in");
  }
};

// Levenshtein distance, letters compared without case.
size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 0; i < a.size(); ++i) {
    size_t diagonal = row[0]++;
    for (size_t j = 0; j < b.size(); ++j) {
      const bool same = std::tolower(static_cast<unsigned char>(a[i])) ==
                        std::tolower(static_cast<unsigned char>(b[j]));
      const size_t replaced = diagonal + (same ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({replaced, row[j] + 1, diagonal + 1});
    }
  }
  return row[b.size()];
}

const Task* task_named(std::string_view name) {
  const auto found = std::ranges::find(tasks(), name, &Task::name);
  return found == tasks().end() ? nullptr : &*found;
}

// The split of the examples; null if the task runs without any.
const Split* examples_split(const Task& task, const TaskOptions& options) {
  const auto shots = resolve_fewshot(task, options);
  return task.examples && shots.value_or(0) > 0 ? &*task.examples : nullptr;
}

// The rows of a task's documents and examples.
struct TaskRows {
  Rows documents, examples;
};

Result<TaskRows> read_task_rows(const Task& task, const TaskOptions& options, DataSource& source) {
  TaskRows rows;
  if (task.is_bundled) {
    MUSTER_TRY(rows.documents.rows, bundled_rows(task.name + ".jsonl"));
  } else {
    MUSTER_TRY(rows.documents, source.read(task.evaluation));
  }
  if (rows.documents.rows.empty()) {
    return fail(Code::kDataLoss,
                "the " + task.split + " split of " + task.dataset_path + " has no rows");
  }
  if (const Split* split = examples_split(task, options)) {
    MUSTER_TRY(rows.examples, source.read(*split));
  }
  return rows;
}

Documents documents_from(const std::vector<Json>& rows, size_t count, RowReader read) {
  const auto at = [&rows, read](size_t index) {
    Result<Document> document = read(rows[index]);
    if (!document) document.error().code = Code::kDataLoss;  // Also for a missing column.
    return document;
  };
  return {count, at};
}

Result<Prompting> prompting_of(const Task& task, const TaskOptions& options) {
  Prompting prompting{.output = task.scoring.output,
                      .description = task.description,
                      .sampler = task.sampler,
                      .seed = options.fewshot_seed};
  MUSTER_TRY(prompting.num_fewshot, resolve_fewshot(task, options));
  if (prompting.output == Output::kGenerate) {
    MUSTER_TRY(prompting.generation, generation_of(task, options));
  }
  return prompting;
}

std::string task_note(const Task& task, const TaskOptions& options, const TaskRows& rows) {
  std::string note;
  if (!options.fewshot_of(task.name) && task.default_fewshot > 0 &&
      !examples_split(task, options)) {
    note = "lm-eval's " + std::to_string(task.default_fewshot) +
           " few-shot examples must be downloaded, and this job uses only built-in data; running "
           "with 0";
  }
  for (const std::string* part : {&rows.documents.note, &rows.examples.note}) {
    if (part->empty() || note == *part) continue;
    note.append(note.empty() ? "" : "; ").append(*part);
  }
  return note;
}

}  // namespace

const std::vector<Task>& tasks() {
  static const std::vector<Task> known = make_catalog();
  return known;
}

Result<const Task*> find_task(std::string_view name) {
  if (const Task* task = task_named(name)) return task;
  const std::string_view start = name.substr(0, 64);
  const auto nearest = std::ranges::min_element(
      tasks(), {}, [&](const Task& task) { return edit_distance(task.name, start); });
  const bool is_close =
      edit_distance(nearest->name, start) <= start.size() / 3 || nearest->name.starts_with(start);
  return fail(Code::kUnsupported,
              "unknown task '" + std::string(name) + "'" +
                  (is_close ? "; the closest built-in task is " + nearest->name : ""));
}

// lm-eval has near neighbours of short names (pisa, arc_es), and variants with a letter in front
// (cmmlu_anatomy) or inside (mmlu_pro_history beside mmlu_prehistory).
bool is_misspelled_task(std::string_view name) {
  return task_named(name) == nullptr && std::ranges::any_of(tasks(), [&](const Task& task) {
           const size_t length = std::min(name.size(), task.name.size());
           const size_t max_edits = length < 5 ? 0 : length < 7 || name.size() > length ? 1 : 2;
           return edit_distance(name.substr(0, 1), task.name.substr(0, 1)) == 0 &&
                  edit_distance(name.substr(0, 64), task.name) <= max_edits;
         });
}

int64_t limited(int64_t documents, std::optional<double> limit) {
  if (!limit || *limit >= static_cast<double>(documents)) return documents;
  const double count =
      *limit < 1 ? std::ceil(*limit * static_cast<double>(documents)) : std::floor(*limit);
  return static_cast<int64_t>(count);
}

std::optional<int64_t> TaskOptions::fewshot_of(const std::string& task) const {
  const auto own = task_fewshot.find(task);
  return own == task_fewshot.end() ? num_fewshot : own->second;
}

Result<int64_t> resolve_fewshot(const Task& task, const TaskOptions& options) {
  if (!task.examples) return 0;
  const auto asked = options.fewshot_of(task.name);
  if (!asked) return task.is_bundled && !options.default_fewshot ? 0 : task.default_fewshot;
  if (*asked >= 0 && *asked <= task.examples->rows) return *asked;
  return fail(
      Code::kUnsupported,
      task.name + " has " + std::to_string(task.examples->rows) +
          " few-shot examples, so it cannot run with --num_fewshot " + std::to_string(*asked) +
          "; give each task or group its own number, as in --num_fewshot hellaswag=10,mmlu=5");
}

std::string fewshot_note(const Task& task, std::optional<int64_t> asked) {
  if (!task.fewshot_fixed || asked.value_or(0) == 0) return "";
  const char* why = task.scoring.output == Output::kRolling ? "it has no prompt to put examples in"
                                                            : "its examples are fixed";
  return std::string(why) + "; --num_fewshot " + std::to_string(asked.value_or(0)) +
         " changes nothing";
}

bool uses_fewshot_seed(const Task& task, const TaskOptions& options) {
  return task.sampler != Sampler::kFirst && examples_split(task, options) != nullptr;
}

Result<Generation> generation_of(const Task& task, const TaskOptions& options) {
  auto generation = generation_kwargs_of(task, options).and_then(to_generation);
  if (!generation) return fail(generation.error().in("--gen_kwargs"));
  if (generation->do_sample.value_or(false)) generation->seed = options.sampling_seed;
  return generation;
}

std::vector<Split> needed_splits(const Task& task, const TaskOptions& options) {
  std::vector<Split> splits;
  if (!task.is_bundled) splits.push_back(task.evaluation);
  const Split* examples = examples_split(task, options);
  if (examples != nullptr && examples->name != task.split) splits.push_back(*examples);
  return splits;
}

Result<TaskData> build_task(const Task& task, const TaskOptions& options, DataSource& source) {
  MUSTER_TRY(const Prompting prompting, prompting_of(task, options));
  MUSTER_TRY(const TaskRows rows, read_task_rows(task, options, source));
  const std::vector<Json>&documents = rows.documents.rows, &examples = rows.examples.rows;
  const auto total = static_cast<int64_t>(documents.size());
  auto items = assemble_items(
      documents_from(documents, static_cast<size_t>(limited(total, options.limit)), task.read),
      documents_from(examples, examples.size(), task.read_example ? task.read_example : task.read),
      prompting);
  if (!items) return fail(items.error().in(task.name));
  MUSTER_TRY(Json config, task_config(task, options));
  const std::string& commit = task.is_bundled ? rows.examples.commit : rows.documents.commit;
  if (!commit.empty()) config["metadata"]["dataset_revision"] = commit;
  return TaskData{.task = task.name,
                  .version = task.version,
                  .num_fewshot = static_cast<int32_t>(prompting.num_fewshot),
                  .documents = total,
                  .note = task_note(task, options, rows),
                  .items = *std::move(items),
                  .scoring = task.scoring,
                  .alias = task.alias,
                  .config = std::move(config)};
}

Result<std::vector<Item>> build_items(const Task& task, const TaskOptions& options) {
  MUSTER_TRY(TaskData data, build_task(task, options, no_data()));
  return std::move(data.items.edit());
}

DataSource& no_data() {
  static NoData source;
  return source;
}

}  // namespace muster::eval
