#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/json.h"
#include "base/result.h"
#include "cli/experiments/recorded_command.h"
#include "client/pool_client.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::cli {

// Stores a command as an experiment, one run at a time. Nothing is stored before the first run, so
// a refused command does not take the name from an earlier one. An error only prints a warning,
// because the runs have their names without an experiment too.
class ExperimentRecorder {
 public:
  // `pool` must outlive the object. `name` may be empty.
  ExperimentRecorder(client::PoolClient& pool, RecordedCommand command, const std::string& name);

  // Announces the command's next job. Part 0 begins an entry. `variant` is an object or null.
  void plan(const std::string& model, const Json& variant, size_t part,
            const std::string& run_name);

  // The planned job with this index, counted from 0, now has this run.
  void record(size_t index, const std::string& job, uint32_t run);

  // Empty until a run has been recorded.
  [[nodiscard]] const std::string& id() const { return id_; }

 private:
  Status store(const pb::ExperimentEntry& changed);

  client::PoolClient& pool_;
  const RecordedCommand command_;
  pb::Experiment experiment_;
  std::string id_;
  bool is_stored_ = false;  // The server has everything that was recorded before.
  bool has_warned_ = false;
};

}  // namespace muster::cli
