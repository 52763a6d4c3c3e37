#pragma once

#include <cstddef>
#include <string>

#include "base/file.h"
#include "base/result.h"

namespace muster::cli {

// How far a worker has come. The values are stored.
enum class WorkerStage : char {
  kSubmitted = 's',
  kUnreachable = 'u',  // It gave up without ever reaching the server.
  kConnected = 'c',
  kWorked = 'w',  // It has answered an item.
};

// A worker's state directory, which one batch job after another uses. The pool therefore sees a
// fixed set of machines, each with its certificate and reputation. It is on a shared file system,
// or else a NodeSession carries its key to the node and the log and the stage back.
//
// Files are created before the submission and then overwritten in place, because an NFS client
// caches directory entries but checks a file's contents when it opens it.
struct WorkerSlot {
  Path folder;

  // The slot with this index, counted from 0, in the state directory of a fleet.
  static WorkerSlot at(const Path& fleet, size_t index);

  [[nodiscard]] Path log() const { return folder / "log"; }
  // Prepares the slot for a new job. The previous log becomes log.old. kDisk.
  [[nodiscard]] Status reset() const;
  // Does nothing in a state directory that reset() has not prepared.
  void report(WorkerStage stage) const;
  [[nodiscard]] WorkerStage stage() const;
  [[nodiscard]] std::string last_log_line() const;
};

}  // namespace muster::cli
