#include "client/imports/samples_folder.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/printable.h"
#include "eval/documents_digest.h"
#include "eval/files/benchmark.h"
#include "eval/files/encoding.h"
#include "eval/files/gzip.h"
#include "eval/files/json_rows.h"
#include "eval/files/limits.h"
#include "host/imports/sampled_task.h"

namespace muster::client {
namespace {

std::string stem_without_gzip(const Path& path) {
  return (path.extension() == ".gz" ? path.stem().stem() : path.stem()).string();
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

// A checkpoint may be trained on and written again under its name, so its weights must be equal
// only among the files that are used. A file without a readable results file fits any model.
Status check_one_model(const Path& typed, const SamplesFolder& found) {
  std::set<std::string> dates, names, commits;
  for (const std::vector<SamplesPath>* files : {&found.latest, &found.earlier}) {
    for (const SamplesPath& file : *files) {
      if (!dates.insert(file.date).second) continue;
      const Json results = read_results_beside(file).value_or(Json());
      const Json& config = get_or_null(results, "config");
      const std::string name = get_string(results, "model_name").value_or(""),
                        revision = get_string(config, "model_revision").value_or("main"),
                        commit = get_string(config, "model_sha").value_or("");
      if (name.empty()) continue;
      names.insert(printable(revision == "main" ? name : name + "@" + revision));
      if (files == &found.latest && !commit.empty()) commits.insert(printable(commit));
    }
  }
  const std::set<std::string>& differing = names.size() > 1 ? names : commits;
  if (differing.size() < 2) return {};
  return fail(Code::kInvalidArgument,
              typed.string() + " has the samples of " + std::to_string(differing.size()) +
                  " models, such as " + *differing.begin() + " and " + *differing.rbegin() +
                  "; write each to its own folder, or name one samples file");
}

Result<std::set<std::string>> documents_in_samples(const Path& path) {
  MUSTER_TRY(const std::string text, read_decoded_file(path));
  MUSTER_TRY(const host::SampledTask task, host::read_sampled_task(text));
  std::set<std::string> digests;
  for (const host::SampledDocument& document : task.documents)
    digests.emplace(eval::document_digest(document.item).view());
  return digests;
}

}  // namespace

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

std::vector<Path> folders_with_samples(const Path& folder) {
  std::vector<Path> entries = entries_of_folder(folder);
  if (std::ranges::any_of(entries, is_samples_name)) return {folder};
  std::erase_if(entries, [](const Path& entry) {
    return std::ranges::none_of(entries_of_folder(entry), is_samples_name);
  });
  return entries;
}

Result<SamplesFolder> find_samples(const Path& folder) {
  const std::vector<Path> folders = folders_with_samples(folder);
  if (folders.empty()) {
    return fail(Code::kNotFound, folder.string() +
                                     " has no files samples_*.jsonl; write them with --output_path "
                                     "and --log_samples");
  }
  if (folders.size() > 1) {
    return fail(Code::kInvalidArgument,
                folder.string() + " has the samples of " + std::to_string(folders.size()) +
                    " models; name one, such as " + folders.front().string());
  }
  std::vector<SamplesPath> all;
  for (const Path& path : entries_of_folder(folders.front())) {
    if (is_samples_name(path)) all.push_back(split_samples_name(path));
  }
  std::ranges::stable_sort(all, {},
                           [](const SamplesPath& file) { return std::tie(file.date, file.task); });
  std::map<std::string, const SamplesPath*> latest;
  for (const SamplesPath& file : all) latest[file.task] = &file;
  SamplesFolder found;
  for (const SamplesPath& file : all)
    (latest.at(file.task) == &file ? found.latest : found.earlier).push_back(file);
  if (all.front().date != all.back().date) MUSTER_TRY_STATUS(check_one_model(folder, found));
  return found;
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

// With --output_path NAME.json, lm-eval names it NAME_DATE.json.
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

Status check_latest_samples_cover_all(const Path& folder) {
  const SamplesFolder found = find_samples(folder).value_or(SamplesFolder());
  for (const SamplesPath& file : found.earlier) {
    const auto earlier = documents_in_samples(file.path);
    if (!earlier) continue;  // It is not the baseline that its writer meant.
    const Path& path = std::ranges::find(found.latest, file.task, &SamplesPath::task)->path;
    MUSTER_TRY(const std::set<std::string> latest, documents_in_samples(path));
    const auto lacking = std::ranges::count_if(
        *earlier, [&](const std::string& digest) { return !latest.contains(digest); });
    if (lacking == 0) continue;
    return fail(Code::kFailed, "the baseline " + folder.string() +
                                   " has runs of different questions: " + path.filename().string() +
                                   " lacks " + std::to_string(lacking) + " of the " +
                                   std::to_string(earlier->size()) + " questions of " +
                                   file.path.filename().string() +
                                   "; delete the files of the run that is not meant");
  }
  return {};
}

}  // namespace muster::client
