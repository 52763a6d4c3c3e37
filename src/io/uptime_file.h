#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/file.h"
#include "io/work_thread.h"
#include "wire/pb.h"

namespace muster::io {

// A file whose modification time is a server's last sign of life, so that the next server can
// report the outage. A thread of its own touches it, because a disk may hang. A failure to write
// only makes the next outage unknown.
class UptimeFile {
 public:
  static constexpr std::chrono::seconds kEvery{2};

  // `pool_epoch` is that of the starting server, and `now_ms` is Unix time.
  UptimeFile(Path path, uint64_t pool_epoch, int64_t now_ms);
  UptimeFile(const UptimeFile&) = delete;
  UptimeFile& operator=(const UptimeFile&) = delete;
  // Records that the server has stopped in an orderly way.
  ~UptimeFile();

  // None for a new pool, and if another server or a restored backup came between the two starts.
  [[nodiscard]] const std::optional<pb::Outage>& outage() const { return outage_; }

 private:
  struct Touch {};

  const Path path_;
  const uint64_t pool_epoch_;
  const std::optional<pb::Outage> outage_;
  std::optional<WorkThread<Touch>> thread_;
};

}  // namespace muster::io
