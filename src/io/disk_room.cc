#include "io/disk_room.h"

#include <algorithm>
#include <filesystem>

#include "base/byte_size.h"

namespace muster::io {

uint64_t room_for_downloads(const Path& folder) {
  constexpr uint64_t kMaxReserveBytes = 1'000'000'000;
  std::error_code error;
  Path existing = std::filesystem::absolute(folder, error);
  while (existing.has_relative_path() && !std::filesystem::exists(existing, error))
    existing = existing.parent_path();
  const auto space = std::filesystem::space(existing, error);
  if (error || space.capacity == 0) return UINT64_MAX;  // Some FUSE mounts report no size.
  const uint64_t reserve = std::min<uint64_t>(space.capacity / 50, kMaxReserveBytes);
  return space.available - std::min<uint64_t>(space.available, reserve);
}

Error no_room_error(uint64_t needed, uint64_t room) {
  return {Code::kDisk, "the download needs " + format_bytes(needed) +
                           " of disk space, and this machine has room for " + format_bytes(room) +
                           "; free some space"};
}

Status check_room(const Path& folder, uint64_t bytes) {
  const uint64_t room = room_for_downloads(folder);
  return bytes <= room ? Status() : fail(no_room_error(bytes, room));
}

Status RoomWatch::take(uint64_t bytes) {
  constexpr uint64_t kMaxUncheckedBytes = uint64_t{64} << 20, kAssumedWriters = 16;
  if (bytes <= unchecked_bytes_) {
    unchecked_bytes_ -= bytes;
    return {};
  }
  const uint64_t room = room_for_downloads(folder_);
  if (bytes > room) return fail(Code::kDisk, "the disk has run out of space during the download");
  unchecked_bytes_ = std::min((room - bytes) / kAssumedWriters, kMaxUncheckedBytes);
  return {};
}

}  // namespace muster::io
