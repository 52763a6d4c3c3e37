#pragma once

#include <string>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "results/ranking/summary.h"
#include "results/samples_file.h"

namespace muster::cli {

// Writes the files of one run where lm-eval would:
//
//   --output_path DIR            DIR/MODEL/results_TIME.json
//   --output_path DIR/NAME.json  DIR/NAME_TIME.json
//
// The files samples_TASK_TIME.jsonl go beside the results. TIME is local and the same for all.
// Each file is written completely or not at all; errors are kDisk.
class ResultFiles {
 public:
  // Creates the folder. `model` is the name as it was typed.
  static Result<ResultFiles> begin(const Path& output_path, const std::string& model);

  [[nodiscard]] Result<Path> write_results(const Json& results) const;
  // Errors of `lines` are passed on.
  [[nodiscard]] Result<Path> write_samples(const std::string& task,
                                           results::SampleLines& lines) const;

 private:
  ResultFiles(Path folder, std::string stem, std::string time)
      : folder_(std::move(folder)), stem_(std::move(stem)), time_(std::move(time)) {}

  Path folder_;
  std::string stem_, time_;
};

// lm-eval's layout hides the folder of a model such as "./x", and scripts read that path. This adds
// a visible symbolic link to it, DIR/local/x. Returns a note if that is needed and impossible.
std::string link_hidden_folder(const Path& output_path, const std::string& model);

// Writes summary_TIME.csv and summary_TIME.json into DIR, and returns the path of the first.
// `plot` goes to summary_TIME.svg, unless it is empty.
Result<Path> write_summary_files(const Path& output_path, const results::Summary& summary,
                                 const Json& json, const std::string& plot);

}  // namespace muster::cli
