#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::cli {

// What a worker tells its machine's owner. It keeps this in its state directory, so that commands
// on that machine need neither a login nor the server. The totals carry over to its next start.
struct WorkerStatus {
  std::string machine;
  std::string server;  // HOST:PORT
  bool is_running = false, is_connected = false;
  bool is_supervised = false;  // `muster up` or a local run has started it.
  bool computes = true;        // False with --role storage.

  std::string job, model;  // Empty: it is not lent.
  bool is_loading = false, is_outside_hours = false, is_paused = false;
  int64_t paused_until_ms = 0;  // Unix time; 0: until it is resumed.

  // The lender's limits. 0 or empty: none.
  uint64_t threads = 0, memory_bytes = 0, disk_limit_bytes = 0;
  std::string hours;
  bool may_use_gpus = true;

  int64_t since_ms = 0;  // Unix time at which the totals began.
  uint64_t answers = 0, computed_ms = 0;

  uint64_t model_bytes = 0, record_bytes = 0;
  std::string model_folder;                // Where it downloads to.
  std::set<std::string> hub_repositories;  // That it has used from the user's Hub cache.

  bool operator==(const WorkerStatus&) const = default;
};

// The status counts as that of a running worker while the result is open.
Descriptor mark_worker_as_running(const Path& state_dir);

// kDisk.
Status write_worker_status(const Path& state_dir, const WorkerStatus& status);

// Nothing if the file is missing or damaged. Of a worker that has ended, even by a crash, the
// result has no connection and no job.
std::optional<WorkerStatus> read_worker_status(const Path& state_dir);

// For `muster machine status --json`.
Json worker_status_json(const WorkerStatus& status);

// One sentence about what the machine does, and a line each for its pool, limits, contribution and
// disk.
std::string worker_status_text(const WorkerStatus& status);

// "paused until 2027-01-01 15:30:00", or "paused until 'muster machine resume'".
std::string pause_phrase(int64_t paused_until_ms);
// "200 answers in 3 min of computing since 2027-01-01"
std::string contribution_phrase(const WorkerStatus& status);
// "272.1 MB of models in FOLDER, 1.2 MB of stored records"
std::string disk_phrase(const WorkerStatus& status);

}  // namespace muster::cli
