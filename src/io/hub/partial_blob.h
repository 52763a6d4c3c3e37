#pragma once

#include <cstdint>
#include <string_view>

#include "base/file.h"
#include "base/result.h"
#include "io/model_source.h"

namespace muster::io {

// A blob that is being downloaded, in the file BLOB.RANDOM.incomplete.
//
// On some cluster file systems every caller gets a lock, so this class does not rely on one: no
// file ever has two writers. An unfinished download is closed and renamed to BLOB.RANDOM.paused,
// which exactly one process can claim by renaming it. The .incomplete file of another process, dead
// or alive, is only ever copied. Resumed bytes may be wrong, so the caller hashes the file before
// it publishes it.
class PartialBlob {
 public:
  explicit PartialBlob(Path blob) : blob_(std::move(blob)), room_(blob_.parent_path()) {}
  PartialBlob(const PartialBlob&) = delete;
  PartialBlob& operator=(const PartialBlob&) = delete;
  // Pauses a download that was neither published nor discarded.
  ~PartialBlob();

  // Opens the file, with the longest earlier download of at most `blob_bytes` as its content.
  Status resume(uint64_t blob_bytes, const Fetch& fetch);
  // Writes at `offset`, which is at most size(), and drops what was behind it.
  Status write(uint64_t offset, std::string_view piece);
  // Writes the file through to the disk.
  Status sync();
  // Renames the file to the blob and removes all other partial downloads of it.
  Status publish();
  void discard();

  [[nodiscard]] const Path& path() const { return path_; }
  [[nodiscard]] uint64_t size() const { return size_; }

 private:
  Status copy_from(const Path& other, const Fetch& fetch);
  void close();

  Path blob_, path_;
  RoomWatch room_;
  int fd_ = -1;
  uint64_t size_ = 0;
};

// The bytes in all partial downloads of a blob, those of other tools included.
uint64_t partial_bytes(const Path& blob);

}  // namespace muster::io
