#include "io/disk_watch.h"

#include <filesystem>
#include <system_error>
#include <utility>

namespace muster::io {

std::optional<uint32_t> disk_use(const Path& path) {
  std::error_code error;
  const auto space = std::filesystem::space(path, error);
  if (error || space.free > space.capacity) return std::nullopt;
  // As in df, blocks that are reserved for others count as neither used nor available.
  const auto used = static_cast<double>(space.capacity - space.free);
  const double usable = used + static_cast<double>(space.available);
  if (usable == 0) return std::nullopt;
  return static_cast<uint32_t>(100 * used / usable);
}

DiskWatch::DiskWatch(Path path, host::Inbox& inbox)
    : path_(std::move(path)),
      inbox_(inbox),
      thread_([this](const std::deque<Look>&) { look(); }, 1, kEvery) {
  (void)thread_.put({});
}

void DiskWatch::look() {
  if (const auto percent = disk_use(path_)) {
    inbox_.post(pb::ROLE_SERVER, roles::DiskUse{*percent});
  }
}

}  // namespace muster::io
