#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

// The files that muster and lm-eval write with --output_path and --log_samples.
namespace muster::client {

// Both programs write samples_TASK_DATE.jsonl and results_DATE.json.
struct SamplesPath {
  Path path;
  std::string task, date;  // The date is empty if the name has none.
};

bool is_samples_name(const Path& path);
SamplesPath split_samples_name(const Path& path);

// The folder itself if it has samples, and else those of its subfolders that have some.
std::vector<Path> folders_with_samples(const Path& folder);

struct SamplesFolder {
  std::vector<SamplesPath> latest;   // One for each task, the oldest first.
  std::vector<SamplesPath> earlier;  // The others.
};

// kNotFound: it has no samples. kInvalidArgument: they are of several models.
Result<SamplesFolder> find_samples(const Path& folder);

// Unpacks and decodes a file. Errors name it.
Result<std::string> read_decoded_file(const Path& path);

// Null if there is none. kFailed: its run is incomplete or provisional.
Result<Json> read_results_beside(const SamplesPath& file);

// kFailed if an earlier samples file has questions that the latest of its task lacks, because a
// gate would not guard those. Any other path passes.
Status check_latest_samples_cover_all(const Path& folder);

}  // namespace muster::client
