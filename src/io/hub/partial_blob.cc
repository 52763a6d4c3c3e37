#include "io/hub/partial_blob.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <map>

#include "base/disk/digest_cache.h"
#include "io/hub/file_progress.h"
#include "io/hub/hub_cache.h"

namespace muster::io {
namespace {

constexpr char kIncompleteSuffix[] = ".incomplete", kPausedSuffix[] = ".paused";
// A file that has not been written for this long has no live writer.
constexpr std::chrono::hours kAbandonedAfter{1};
// One sync of many gigabytes could take minutes, during which no progress is reported.
constexpr uint64_t kBlobSyncBytes = uint64_t{512} << 20;

// By size, largest first.
std::multimap<uint64_t, Path, std::greater<>> partial_files(const Path& blob) {
  std::multimap<uint64_t, Path, std::greater<>> found;
  const std::string prefix = blob.filename().string() + ".";
  std::error_code error;
  for (std::filesystem::directory_iterator entry(blob.parent_path(), error), end;
       !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    const bool is_partial = name.ends_with(kIncompleteSuffix) || name.ends_with(kPausedSuffix);
    if (!name.starts_with(prefix) || !is_partial) continue;
    std::error_code gone;
    const uint64_t bytes = entry->file_size(gone);
    if (!gone) found.emplace(bytes, entry->path());
  }
  return found;
}

bool is_abandoned(const Path& path) {
  std::error_code error;
  const auto written = std::filesystem::last_write_time(path, error);
  return !error && std::filesystem::file_time_type::clock::now() - written > kAbandonedAfter;
}

Error blob_error(const Path& path) {
  const std::string cause = std::strerror(errno);
  return {Code::kDisk, in_cache(path) + ": " + cause};
}

}  // namespace

uint64_t partial_bytes(const Path& blob) {
  uint64_t total = 0;
  for (const auto& [bytes, path] : partial_files(blob)) total += bytes;
  return total;
}

PartialBlob::~PartialBlob() {
  if (size_ == 0) discard();
  if (fd_ < 0) return;
  close();
  (void)std::rename(path_.c_str(), Path(path_).replace_extension(kPausedSuffix).c_str());
}

Status PartialBlob::resume(uint64_t blob_bytes, const Fetch& fetch) {
  path_ = blob_.string() + "." + random_suffix() + kIncompleteSuffix;
  Path copied;
  for (const auto& [bytes, other] : partial_files(blob_)) {
    if (bytes > blob_bytes) continue;
    const bool can_claim = other.extension() == kPausedSuffix && ::access(other.c_str(), W_OK) == 0;
    if (!can_claim || std::rename(other.c_str(), path_.c_str()) != 0) copied = other;
    break;
  }
  fd_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
  const off_t end = fd_ < 0 ? -1 : ::lseek(fd_, 0, SEEK_END);
  if (end < 0) return fail(blob_error(path_));
  size_ = static_cast<uint64_t>(end);
  return copied.empty() ? Status() : copy_from(copied, fetch);
}

Status PartialBlob::copy_from(const Path& other, const Fetch& fetch) {
  FileProgress progress("resuming a download", fetch);
  Status written;
  // The other file may vanish or be unreadable. Whatever was copied until then is still a prefix.
  const Status copied = read_pieces(other, [&](std::string_view piece) {
    written = write(size_, piece);
    if (written) written = progress.at(size_);
    return written;
  });
  if (copied && is_abandoned(other)) ::unlink(other.c_str());
  return written;
}

Status PartialBlob::write(uint64_t offset, std::string_view piece) {
  if (offset < size_ && ::ftruncate(fd_, static_cast<off_t>(offset)) != 0) {
    return fail(blob_error(path_));
  }
  size_ = offset;
  MUSTER_TRY_STATUS(room_.take(piece.size()));
  while (!piece.empty()) {
    const ssize_t written = ::pwrite(fd_, piece.data(), piece.size(), static_cast<off_t>(size_));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return fail(blob_error(path_));
    piece.remove_prefix(static_cast<size_t>(written));
    size_ += static_cast<uint64_t>(written);
  }
  return offset / kBlobSyncBytes == size_ / kBlobSyncBytes ? Status() : sync();
}

Status PartialBlob::sync() { return ::fsync(fd_) == 0 ? Status() : fail(blob_error(path_)); }

Status PartialBlob::publish() {
  const auto verified = FileVersion::of(path_);
  if (std::rename(path_.c_str(), blob_.c_str()) != 0) return fail(blob_error(blob_));
  close();
  if (verified) DigestCache::of_user().follow_rename(*verified, blob_);
  for (const auto& [bytes, other] : partial_files(blob_)) ::unlink(other.c_str());
  return {};
}

void PartialBlob::discard() {
  if (fd_ < 0) return;
  close();
  ::unlink(path_.c_str());
}

void PartialBlob::close() { ::close(std::exchange(fd_, -1)); }

}  // namespace muster::io
