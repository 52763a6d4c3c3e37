#pragma once

#include <cstdint>
#include <mutex>
#include <utility>

#include "base/file.h"

namespace muster::io {

// A file that holds back disk space for what must work on a full disk: the server's start, and the
// removal of a run, whose journal takes about as much space as the run.
//
// It has the size of the database, rounded up to whole MiB plus one, and at most kMaxBytes. It
// never grows into the last of the free space. Failures are ignored, because the server works
// without it. Thread-safe.
class DiskReserve {
 public:
  static constexpr uint64_t kMaxBytes = uint64_t{256} << 20;

  // `database` is an SQLite file on the same disk, or empty if the database is elsewhere.
  DiskReserve(Path file, Path database) : file_(std::move(file)), database_(std::move(database)) {}

  // Frees the space for as long as it lives. Then the reserve takes back as much of it as is left.
  class Release {
   public:
    explicit Release(DiskReserve& reserve);
    ~Release();
    Release(const Release&) = delete;
    Release& operator=(const Release&) = delete;

   private:
    DiskReserve& reserve_;
  };

  // Follows the size of the database. Call it every few seconds.
  void adjust();

 private:
  [[nodiscard]] uint64_t wanted_bytes() const;
  void grow_to(uint64_t bytes) const;

  const Path file_, database_;
  std::mutex mutex_;  // Guards what follows, and the file.
  int releases_ = 0;
  uint64_t released_bytes_ = 0;
};

}  // namespace muster::io
