#pragma once

#include <functional>
#include <string>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "wire/pb.h"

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
  // `chunk_of` says the answers that are kept of the task from an item on; its errors are passed
  // on. kUnsupported: another release of muster asked this run.
  using ChunkOf = std::function<Result<pb::ItemChunk>(uint32_t item)>;
  [[nodiscard]] Result<Path> write_samples(const pb::TaskResult& task,
                                           const ChunkOf& chunk_of) const;

 private:
  ResultFiles(Path folder, std::string stem, std::string time)
      : folder_(std::move(folder)), stem_(std::move(stem)), time_(std::move(time)) {}

  Path folder_;
  std::string stem_, time_;
};

}  // namespace muster::cli
