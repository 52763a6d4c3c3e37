#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/digest.h"
#include "base/file.h"
#include "base/result.h"
#include "wire/pb.h"

namespace muster::io {

// Up to `bytes` bytes of a file from `offset` on; fewer at its end. kNotFound or kDisk. The message
// has no path, because it may be sent to another machine.
Result<std::string> read_range(const Path& path, uint64_t offset, size_t bytes);

// A shared file that arrives in order, chunk by chunk, and is hashed as it is written. It keeps no
// descriptor open between calls. Errors have no paths, and a full disk has Cause::kPoolFull. For
// one thread.
class PartialFile {
 public:
  // Continues whatever is at `path` already; a file that is too long is started again.
  PartialFile(Path path, pb::SharedFile file);

  [[nodiscard]] uint64_t received() const { return received_; }
  [[nodiscard]] uint64_t hashed() const { return hashed_; }
  [[nodiscard]] bool is_whole() const { return received_ == file_.bytes(); }

  // Hashes up to 64 MiB of the bytes that were on disk at the start. Returns whether all of them
  // are hashed now, which append() and finish() require (checked).
  Result<bool> catch_up();

  // kInvalidArgument if the file would grow beyond its size; kDisk.
  Status append(std::string_view data);

  // Verifies the whole file, syncs it and renames it to `target`. The object is spent afterwards. A
  // file with another digest (kDataLoss) or format (kUnsupported) is deleted.
  Status finish(const Path& target);

 private:
  Status verify();

  const Path path_;
  const pb::SharedFile file_;
  Hasher hasher_;
  uint64_t received_ = 0, hashed_ = 0, synced_ = 0;
};

}  // namespace muster::io
