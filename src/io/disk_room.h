#pragma once

#include <cstdint>
#include <utility>

#include "base/file.h"
#include "base/result.h"

// How much of a disk downloads may take. They leave a reserve of 2% of the disk, and at most 1 GB,
// for the machine's owner and for the records of a storage node.
namespace muster::io {

// The free bytes beyond the reserve. `folder` need not exist yet. UINT64_MAX if the file system
// does not tell.
uint64_t room_for_downloads(const Path& folder);

// Its message names no path, because the job's submitter reads it.
Error no_room_error(uint64_t needed, uint64_t room);

// Fails with that error unless `bytes` fit.
Status check_room(const Path& folder, uint64_t bytes);

// Ends a download that has passed check_room() when other writers have taken the space since. It
// asks the file system only after a part of the known room has been used.
class RoomWatch {
 public:
  explicit RoomWatch(Path folder) : folder_(std::move(folder)) {}
  // Call it before writing `bytes` more. kDisk.
  Status take(uint64_t bytes);

 private:
  Path folder_;
  uint64_t unchecked_bytes_ = 0;  // What may be written before the next check.
};

}  // namespace muster::io
