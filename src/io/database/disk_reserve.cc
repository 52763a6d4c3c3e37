#include "io/database/disk_reserve.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

namespace muster::io {
namespace {

constexpr uint64_t kReserveUnit = uint64_t{1} << 20;

uint64_t size_or_zero(const Path& file) {
  std::error_code error;
  const uint64_t bytes = std::filesystem::file_size(file, error);
  return error ? 0 : bytes;
}

// The file stays, because a full disk may have no inode for a new one.
void truncate_reserve(const Path& file, uint64_t bytes) {
  std::error_code ignored;
  std::filesystem::resize_file(file, bytes, ignored);
}

}  // namespace

DiskReserve::Release::Release(DiskReserve& reserve) : reserve_(reserve) {
  const std::lock_guard lock(reserve_.mutex_);
  if (reserve_.releases_++ > 0) return;
  reserve_.released_bytes_ = size_or_zero(reserve_.file_);
  truncate_reserve(reserve_.file_, 0);
}

DiskReserve::Release::~Release() {
  {
    const std::lock_guard lock(reserve_.mutex_);
    if (--reserve_.releases_ > 0) return;
    reserve_.grow_to(std::min(reserve_.released_bytes_, reserve_.wanted_bytes()));
  }
  reserve_.adjust();
}

// The log counts, because its pages may have to move into the file before a removal.
uint64_t DiskReserve::wanted_bytes() const {
  const uint64_t used =
      database_.empty() ? 0 : size_or_zero(database_) + size_or_zero(database_.string() + "-wal");
  return std::min(kMaxBytes, ((used + kReserveUnit - 1) / kReserveUnit + 1) * kReserveUnit);
}

void DiskReserve::adjust() {
  const std::lock_guard lock(mutex_);
  if (releases_ > 0) return;
  const uint64_t has = size_or_zero(file_), wanted = wanted_bytes();
  if (has == wanted) return;
  if (has > wanted) return truncate_reserve(file_, wanted);
  // Space that an operator has just freed is for the waiting jobs first.
  std::error_code error;
  const uint64_t available = std::filesystem::space(file_.parent_path(), error).available;
  if (!error && available >= 2 * (wanted - has)) grow_to(wanted);
}

// It halves the step after each failure, to get what is left of a full disk.
void DiskReserve::grow_to(uint64_t bytes) const {
  constexpr uint64_t kMinStep = 4096;
  const Descriptor file(::open(file_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file.fd < 0) return;
  uint64_t has = size_or_zero(file_);
  for (uint64_t step = kMaxBytes; has < bytes && step >= kMinStep; step /= 2) {
    const uint64_t more = std::min(step, bytes - has);
    if (::posix_fallocate(file.fd, static_cast<off_t>(has), static_cast<off_t>(more)) == 0)
      has += more;
  }
}

}  // namespace muster::io
