#include "client/imported_files.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/file.h"
#include "eval/files/benchmark.h"
#include "eval/files/encoding.h"
#include "eval/files/gzip.h"
#include "eval/files/json_rows.h"
#include "eval/files/limits.h"
#include "eval/tasks/evaluate.h"

namespace muster::client {
namespace {

// Both programs write samples_TASK_DATE.jsonl and results_DATE.json.
struct SamplesPath {
  Path path;
  std::string task, date;  // The date is empty if the name has none.
};

std::string stem_without_gzip(const Path& path) {
  return (path.extension() == ".gz" ? path.stem().stem() : path.stem()).string();
}

bool is_samples_name(const Path& path) {
  const std::string name = path.filename().string();
  return name.starts_with("samples_") && (name.ends_with(".jsonl") || name.ends_with(".jsonl.gz"));
}

SamplesPath split_samples_name(const Path& path) {
  constexpr std::string_view kPrefix = "samples_";
  std::string stem = stem_without_gzip(path);
  if (!stem.starts_with(kPrefix)) return {path, eval::files::benchmark_name(stem), ""};
  stem.erase(0, kPrefix.size());
  const size_t cut = stem.rfind('_');
  const std::string date = cut == std::string::npos ? "" : stem.substr(cut + 1);
  const bool is_date = date.find('T') == std::string_view("2025-01-31").size() &&
                       date.find_first_not_of("0123456789-T.:") == std::string::npos;
  return is_date ? SamplesPath{path, stem.substr(0, cut), date} : SamplesPath{path, stem, ""};
}

std::vector<Path> entries_of_folder(const Path& folder) {
  std::vector<Path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error))
    entries.push_back(entry->path());
  std::ranges::sort(entries);
  return entries;
}

// The folder itself if it has samples, and else those of its subfolders that have some.
std::vector<Path> folders_with_samples(const Path& folder) {
  std::vector<Path> entries = entries_of_folder(folder);
  if (std::ranges::any_of(entries, is_samples_name)) return {folder};
  std::erase_if(entries, [](const Path& entry) {
    return std::ranges::none_of(entries_of_folder(entry), is_samples_name);
  });
  return entries;
}

// The latest file of each task, the oldest of them first.
Result<std::vector<SamplesPath>> latest_samples_in(const Path& typed) {
  const std::vector<Path> folders = folders_with_samples(typed);
  if (folders.empty()) {
    return fail(Code::kNotFound, typed.string() +
                                     " has no files samples_*.jsonl; write them with --output_path "
                                     "and --log_samples");
  }
  if (folders.size() > 1) {
    return fail(Code::kInvalidArgument,
                typed.string() + " has the samples of " + std::to_string(folders.size()) +
                    " models; name one, such as " + folders.front().string());
  }
  std::map<std::string, SamplesPath> by_task;
  for (const Path& path : entries_of_folder(folders.front())) {
    if (!is_samples_name(path)) continue;
    SamplesPath file = split_samples_name(path);
    SamplesPath& known = by_task[file.task];
    if (file.date >= known.date) known = std::move(file);
  }
  std::vector<SamplesPath> files;
  for (auto& [task, file] : by_task) files.push_back(std::move(file));
  std::ranges::stable_sort(files, {}, &SamplesPath::date);
  return files;
}

Result<std::string> read_decoded_file(const Path& path) {
  constexpr size_t kMaxBytes = eval::files::kMaxResponseFileBytes;
  MUSTER_TRY(std::string bytes, read_input(path, kMaxBytes));
  auto unpacked = eval::files::is_gzip(bytes) ? eval::files::gunzip(bytes, kMaxBytes)
                                              : Result<std::string>(std::move(bytes));
  auto decoded =
      unpacked.and_then([](const std::string& text) { return eval::files::decode_text(text, ""); });
  if (!decoded) return fail(decoded.error().in(path.string()));
  return std::move(decoded->text);
}

// Null if there is none. With --output_path NAME.json, lm-eval names it NAME_DATE.json.
Result<Json> read_results_beside(const SamplesPath& file) {
  const Path folder = file.path.has_parent_path() ? file.path.parent_path() : Path(".");
  for (const Path& path : entries_of_folder(folder)) {
    const std::string name = path.filename().string();
    const bool fits = file.date.empty() ? name == "results.json" && is_samples_name(file.path)
                                        : name.ends_with("_" + file.date + ".json");
    if (!fits) continue;
    MUSTER_TRY(const std::string text, read_decoded_file(path));
    auto json = parse_json(text, text.size());
    if (!json) json = eval::files::parse_json_as_written(text);
    if (!json) return fail(json.error().in(path.string()));
    if (get_or_null(*json, "muster").contains("partial")) {
      return fail(Code::kFailed, path.string() +
                                     ": the run is incomplete or provisional; repeat it until it "
                                     "is done");
    }
    return json;
  }
  return Json();
}

// A file's name has "__" in place of the characters that a path cannot have.
std::string listed_task_name(const std::string& in_path, const Json& results) {
  const auto letters = [](std::string name) {
    std::erase_if(name, [](char one) {
      return std::string_view("_<>:\"/\\|?*[]").find(one) != std::string_view::npos;
    });
    return name;
  };
  const Json& listed = get_or_null(results, "n-samples");
  if (!listed.is_object() || listed.contains(in_path)) return in_path;
  for (const auto& task : listed.items()) {
    if (letters(task.key()) == letters(in_path)) return task.key();
  }
  return in_path;
}

// A baseline that has lost a file would guard fewer tasks.
Status check_has_listed_tasks(const Json& results, const std::vector<host::ImportedTask>& tasks) {
  const Json& listed = get_or_null(results, "n-samples");
  if (!listed.is_object()) return {};
  for (const auto& task : listed.items()) {
    if (std::ranges::any_of(tasks, [&](const auto& one) { return one.samples.name == task.key(); }))
      continue;
    return fail(Code::kNotFound, "its results file has the task " + task.key() +
                                     ", whose samples file is missing; write the folder again");
  }
  return {};
}

// Each row becomes the document that a run of the same questions would have.
Result<host::SampledTask> task_of_response_table(ResponseFile file) {
  eval::Scoring scoring{.output = eval::Output::kGenerate,
                        .metrics = {{.name = "exact_match",
                                     .measure = eval::Measure::kExactMatchAny,
                                     .is_main = true}},
                        .exact_match = {.strip = true}};
  constexpr uint32_t kShownTokenLimit = 256;
  host::SampledTask task;
  task.output = eval::Output::kGenerate;
  for (size_t i = 0; i < file.set.problems.size(); ++i) {
    const eval::answers::Problem& problem = file.set.problems[i];
    if (problem.question.empty()) {
      return fail(Code::kDataLoss,
                  file.set.place(i) +
                      ": a run needs each row's question; add a column 'question', "
                      "or name it with --prompt '{COLUMN}'");
    }
    host::SampledDocument& document = task.documents.emplace_back();
    eval::Item& item = document.item;
    item.doc_id = static_cast<int64_t>(i);
    item.requests = {{.context = problem.question,
                      .kind = eval::Kind::kGenerate,
                      .generation = {.max_tokens = kShownTokenLimit}}};
    item.doc["context"] = problem.question;
    if (!problem.choices.empty()) item.doc["choices"] = problem.choices;
    // A judge reads the run, and must see more than the question if the model did.
    if (i < file.set.sources.size()) {
      const Json& shown = file.set.sources[i].messages;
      if (shown.size() > 1 || (!shown.empty() && shown.back()["content"] != problem.question))
        item.messages = shown;
    }
    if (i < file.columns.size()) item.columns = file.columns[i];
    const std::string& text = file.set.texts[i].text;
    document.answers.emplace_back().responses.emplace_back().set_text(text);
    if (problem.targets.empty()) continue;
    item.target = Json(problem.targets).dump(-1, ' ', false, Json::error_handler_t::replace);
    document.values["exact_match"] = eval::judge(scoring, item, {{.text = text}}).values.front();
    item.doc["target"] = problem.targets;
    if (problem.targets.size() == 1) item.doc["target"] = item.target = problem.targets.front();
  }
  if (file.set.problems.front().targets.empty()) return task;
  task.metrics = {"exact_match"};
  task.scorer = to_string(eval::answers::fitting_scorer(file.set.problems));
  return task;
}

}  // namespace

bool has_importable_answers(const std::string& path) {
  const Path place = expanded(path);
  std::error_code error;
  if (!std::filesystem::is_directory(place, error))
    return std::filesystem::exists(place, error) && place.extension() != ".gguf";
  return !std::filesystem::exists(place / "config.json", error) &&
         !std::filesystem::exists(place / "adapter_config.json", error) &&
         !folders_with_samples(place).empty();
}

Result<ImportedRun> read_imported_run(const std::string& path, ResponseFormat format,
                                      std::optional<eval::answers::Scorer> scorer,
                                      const std::function<void(const std::string&)>& on_note) {
  std::error_code error;
  const Path place = expanded(path);
  const bool is_folder = std::filesystem::is_directory(place, error);
  std::vector<SamplesPath> files{split_samples_name(place)};
  if (is_folder) {
    MUSTER_TRY(files, latest_samples_in(place));
  }
  std::map<std::string, Json> results;  // By date.
  std::vector<host::ImportedTask> tasks;
  for (const SamplesPath& file : files) {
    const auto text = read_decoded_file(file.path);
    const bool is_table = !is_samples_name(file.path) && !(text && host::is_samples_text(*text));
    if (!is_table && !text) return fail(text.error());
    if (!is_table && (!format.settings.empty() || !format.response_column.empty()))
      return fail(Code::kInvalidArgument, "a flag for a table's columns does not apply to samples");
    if (!results.contains(file.date)) {
      MUSTER_TRY(results[file.date], read_results_beside(file));
    }
    const Json& own = results[file.date];
    Result<host::SampledTask> samples;
    if (is_table) {
      format.use.keeps_all = true;
      MUSTER_TRY(ResponseFile table, read_response_file(path, format));
      for (const std::string& note : table.notes) on_note(path + ": " + note);
      samples = task_of_response_table(std::move(table));
    } else {
      samples = host::read_sampled_task(*text);
      if (samples && own.is_null()) {
        on_note(file.path.string() +
                ": it has no results file beside it, so its scores are computed from its lines");
      }
    }
    if (!samples) return fail(samples.error().in(file.path.string()));
    samples->name = listed_task_name(file.task, own);
    tasks.push_back({*std::move(samples), file.path.string(), &own});
  }
  if (results.size() > 1)
    on_note(path + " has the files of several runs; using the latest samples of each task");
  if (const Status whole =
          is_folder ? check_has_listed_tasks(*tasks.back().results, tasks) : Status();
      !whole)
    return fail(whole.error().in(path));
  const Path named = std::filesystem::weakly_canonical(place, error);
  return host::import_run(std::move(tasks), (error ? place : named).filename().string(), scorer);
}

}  // namespace muster::client
