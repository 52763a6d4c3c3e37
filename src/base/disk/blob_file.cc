#include "base/disk/blob_file.h"

#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/disk/spool.h"

namespace muster {

Result<int> BlobFile::descriptor() {
  if (file_ == nullptr) {
    MUSTER_TRY(Descriptor created, create_spool_file());
    file_ = std::make_shared<const Descriptor>(std::move(created));
  }
  return file_->fd;
}

Result<BlobReader> BlobFile::add(std::string_view bytes) {
  MUSTER_TRY(const int fd, descriptor());
  MUSTER_TRY_STATUS(write_spool_file(fd, size_, bytes));
  return part(std::exchange(size_, size_ + bytes.size()), bytes.size());
}

BlobReader BlobFile::part(size_t offset, size_t size) const {
  return [file = file_, offset, size]() -> Result<std::string> {
    std::string bytes(size, '\0');
    for (size_t done = 0; done < size;) {
      const ssize_t count = file == nullptr ? 0
                                            : ::pread(file->fd, bytes.data() + done, size - done,
                                                      static_cast<off_t>(offset + done));
      if (count == 0 || (count < 0 && errno != EINTR))
        return fail(Code::kDisk, "cannot read a temporary file in " + spool_folder());
      if (count > 0) done += static_cast<size_t>(count);
    }
    return bytes;
  };
}

}  // namespace muster
