#include "cli/output/result_files.h"

#include <chrono>
#include <cstdio>
#include <ctime>
#include <string_view>

#include "base/printable.h"
#include "cli/output/shell_word.h"
#include "results/results_file.h"

namespace muster::cli {
namespace {

// Local time as Python's isoformat() with ":" replaced: 2026-11-23T17-20-01.123456.
std::string time_stamp() {
  const auto now = std::chrono::system_clock::now();
  const std::time_t whole = std::chrono::system_clock::to_time_t(now);
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(
                          now - std::chrono::system_clock::from_time_t(whole))
                          .count();
  std::tm local{};
  localtime_r(&whole, &local);
  char text[64], all[80];
  std::strftime(text, sizeof text, "%Y-%m-%dT%H-%M-%S", &local);
  std::snprintf(all, sizeof all, "%s.%06ld", text, static_cast<long>(micros));
  return all;
}

// The sanitized name, kept inside the output folder and within the file system's limit. The end of
// a long path is the part that tells checkpoints apart.
std::string model_folder(const std::string& model) {
  constexpr size_t kMaxFileNameBytes = 255;
  std::string name = results::folder_name(model);
  if (name == "." || name == "..") return name + "__";
  while (name.size() > kMaxFileNameBytes || !is_utf8(name)) name.erase(0, 1);
  return name;
}

// "./x" gets the name of "x". Other dots are replaced, because "../x" is another model.
std::string visible_folder_name(std::string name) {
  constexpr std::string_view kHere = ".__";
  if (name.starts_with(kHere) && name != kHere) name.erase(0, kHere.size());
  for (size_t i = 0; i < name.size() && name[i] == '.'; ++i) name[i] = '_';
  return name;
}

Result<Path> create_output_folder(Path folder) {
  if (folder.empty()) folder = ".";
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) return folder;
  return fail(Code::kDisk, "cannot create " + folder.string() + ": " + error.message() +
                               "; run the command again with another --output_path");
}

bool names_results_file(const Path& output_path) { return output_path.extension() == ".json"; }

}  // namespace

std::string link_hidden_folder(const Path& output_path, const std::string& model) {
  const std::string hidden = model_folder(model);
  if (names_results_file(output_path) || !hidden.starts_with('.')) return "";
  // The link is one level down, so that a pattern such as DIR/*/results_* finds no file twice.
  const Path link = output_path / "local" / visible_folder_name(hidden), target = "../" + hidden;
  std::error_code error;
  std::filesystem::create_directories(link.parent_path(), error);
  std::filesystem::create_directory_symlink(target, link, error);
  if (std::filesystem::read_symlink(link, error) == target) return "";
  return "the files go to a hidden folder, because lm-eval's layout keeps the path's leading dot; "
         "list it with: ls -A " +
         shell_word(output_path.string());
}

Result<Path> write_summary_files(const Path& output_path, const results::Summary& summary,
                                 const Json& json, const std::string& plot) {
  MUSTER_TRY(const Path folder,
             create_output_folder(names_results_file(output_path) ? output_path.parent_path()
                                                                  : output_path));
  const std::string stem = "summary_" + time_stamp();
  Path csv = folder / (stem + ".csv");
  MUSTER_TRY_STATUS(write_file_atomically(csv, summary.csv(), FileAccess::kUmask));
  MUSTER_TRY_STATUS(
      write_file_atomically(folder / (stem + ".json"), json.dump(2) + "\n", FileAccess::kUmask));
  if (!plot.empty())
    MUSTER_TRY_STATUS(write_file_atomically(folder / (stem + ".svg"), plot, FileAccess::kUmask));
  return csv;
}

Result<ResultFiles> ResultFiles::begin(const Path& output_path, const std::string& model) {
  const bool names_file = names_results_file(output_path);
  MUSTER_TRY(Path folder, create_output_folder(names_file ? output_path.parent_path()
                                                          : output_path / model_folder(model)));
  return ResultFiles(std::move(folder), names_file ? output_path.stem().string() : "results",
                     time_stamp());
}

Result<Path> ResultFiles::write_results(const Json& results) const {
  Path path = folder_ / (stem_ + "_" + time_ + ".json");
  MUSTER_TRY_STATUS(write_file_atomically(path, results.dump(2) + "\n", FileAccess::kUmask));
  return path;
}

Result<Path> ResultFiles::write_samples(const std::string& task,
                                        results::SampleLines& lines) const {
  const auto fill = [&](const Sink& sink) -> Status {
    while (true) {
      MUSTER_TRY(const std::string line, lines.next());
      if (line.empty()) return {};
      MUSTER_TRY_STATUS(sink(line));
    }
  };
  Path path = folder_ / ("samples_" + results::folder_name(task) + "_" + time_ + ".jsonl");
  MUSTER_TRY_STATUS(write_file_atomically(path, fill, FileAccess::kUmask));
  return path;
}

}  // namespace muster::cli
