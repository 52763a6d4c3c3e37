#include "io/weights/partial_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/cause.h"
#include "base/check.h"
#include "wire/model/shared_weights.h"

namespace muster::io {
namespace {

constexpr uint64_t kCatchUpBytes = uint64_t{64} << 20;
// One sync of many gigabytes would hold up the commits of a database on the same disk.
constexpr uint64_t kSyncEveryBytes = uint64_t{32} << 20;

Error last_file_error() {
  const int error = errno;
  return {error == ENOENT ? Code::kNotFound : Code::kDisk, std::strerror(error),
          error == ENOSPC ? Cause::kPoolFull : Cause::kNone};
}

Descriptor open_for_writing(const Path& path) {
  return Descriptor(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
}

}  // namespace

Result<std::string> read_range(const Path& path, uint64_t offset, size_t bytes) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.fd < 0) return fail(last_file_error());
  std::string data(bytes, '\0');
  size_t have = 0;
  while (have < bytes) {
    const ssize_t got =
        ::pread(file.fd, data.data() + have, bytes - have, static_cast<off_t>(offset + have));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return fail(last_file_error());
    if (got == 0) break;
    have += static_cast<size_t>(got);
  }
  data.resize(have);
  return data;
}

PartialFile::PartialFile(Path path, pb::SharedFile file)
    : path_(std::move(path)), file_(std::move(file)) {
  std::error_code error;
  const uint64_t size = std::filesystem::file_size(path_, error);
  if (error) return;
  if (size <= file_.bytes()) {
    received_ = synced_ = size;
  } else {
    std::filesystem::remove(path_, error);
  }
}

Result<bool> PartialFile::catch_up() {
  const uint64_t end = std::min(received_, hashed_ + kCatchUpBytes);
  while (hashed_ < end) {
    const size_t bytes = std::min<uint64_t>(end - hashed_, wire::kSharedChunkBytes);
    MUSTER_TRY(const std::string data, read_range(path_, hashed_, bytes));
    if (data.empty()) return fail(Code::kDisk, "the file shrank while it was read");
    hasher_.add(data);
    hashed_ += data.size();
  }
  return hashed_ == received_;
}

Status PartialFile::append(std::string_view data) {
  MUSTER_CHECK(hashed_ == received_);
  if (data.size() > file_.bytes() - received_) {
    return fail(Code::kInvalidArgument, "more bytes arrived than the file has");
  }
  const Descriptor file = open_for_writing(path_);
  if (file.fd < 0) return fail(last_file_error());
  while (!data.empty()) {
    const ssize_t count =
        ::pwrite(file.fd, data.data(), data.size(), static_cast<off_t>(received_));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return fail(last_file_error());
    const auto written = static_cast<size_t>(count);
    hasher_.add(data.substr(0, written));
    hashed_ = received_ += written;
    data.remove_prefix(written);
  }
  if (received_ - synced_ < kSyncEveryBytes) return {};
  if (::fdatasync(file.fd) != 0) return fail(last_file_error());
  synced_ = received_;
  return {};
}

Status PartialFile::verify() {
  if (to_hex(hasher_.finish()) != file_.digest()) {
    return fail(Code::kDataLoss, file_.name() + " does not have the expected SHA-256");
  }
  MUSTER_TRY(const std::string head, read_range(path_, 0, wire::kSharedHeadBytes));
  return wire::check_shared_head(file_, head);
}

Status PartialFile::finish(const Path& target) {
  MUSTER_CHECK(is_whole() && hashed_ == received_);
  const Descriptor file = open_for_writing(path_);
  if (file.fd < 0) return fail(last_file_error());
  if (Status verified = verify(); !verified) {
    ::unlink(path_.c_str());
    return verified;
  }
  if (::fdatasync(file.fd) != 0 || ::rename(path_.c_str(), target.c_str()) != 0) {
    return fail(last_file_error());
  }
  const Descriptor folder(::open(target.parent_path().c_str(), O_RDONLY | O_CLOEXEC));
  if (folder.fd < 0 || ::fsync(folder.fd) != 0) return fail(last_file_error());
  return {};
}

}  // namespace muster::io
