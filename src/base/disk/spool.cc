#include "base/disk/spool.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <system_error>

namespace muster {
namespace {

Error spool_error() {
  const std::string why = std::generic_category().message(errno);
  return {Code::kDisk, "cannot write a temporary file in " + spool_folder() + ": " + why +
                           "; free some space, or set TMPDIR to another folder"};
}

}  // namespace

std::string spool_folder() {
  const char* chosen = std::getenv("TMPDIR");
  if (chosen != nullptr && *chosen != '\0') return chosen;
  return ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

Result<Descriptor> create_spool_file() {
  std::string name = spool_folder() + "/muster-spool-XXXXXX";
  Descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (file.fd < 0) return fail(spool_error());
  ::unlink(name.c_str());
  return file;
}

Status write_spool_file(int fd, size_t offset, std::string_view bytes) {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t count =
        ::pwrite(fd, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (count < 0 && errno != EINTR) return fail(spool_error());
    if (count > 0) done += static_cast<size_t>(count);
  }
  return {};
}

Status Spool::append(std::string_view bytes) {
  buffer_ += bytes;
  return buffer_.size() > kMemoryBytes ? flush() : Status();
}

Status Spool::flush() {
  if (!file_) {
    MUSTER_TRY(Descriptor created, create_spool_file());
    file_.emplace(std::move(created));
  }
  MUSTER_TRY_STATUS(write_spool_file(file_->fd, written_, buffer_));
  written_ += buffer_.size();
  buffer_.clear();
  return {};
}

Result<SharedBytes> Spool::finish() {
  if (!file_) {
    buffer_.shrink_to_fit();
    return SharedBytes(std::move(buffer_));
  }
  const int descriptor = file_->fd;
  MUSTER_TRY_STATUS(flush());
  void* start = ::mmap(nullptr, written_, PROT_READ, MAP_SHARED, descriptor, 0);
  if (start == MAP_FAILED) return fail(spool_error());
  file_.reset();
  const auto unmap = [size = written_](void* mapped) { ::munmap(mapped, size); };
  return SharedBytes(std::shared_ptr<void>(start, unmap), {static_cast<char*>(start), written_});
}

Status move_to_spool(const std::vector<std::shared_ptr<MovableBytes>>& pieces) {
  Spool spool;
  for (const auto& piece : pieces) MUSTER_TRY_STATUS(spool.append(piece->get().view()));
  MUSTER_TRY(const SharedBytes all, spool.finish());
  size_t offset = 0;
  for (const auto& piece : pieces) {
    const size_t size = piece->get().view().size();
    piece->move_to(all.part(offset, size));
    offset += size;
  }
  return {};
}

}  // namespace muster
