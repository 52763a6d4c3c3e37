#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/file.h"

namespace muster {

// Returns the same bytes each time, on any thread.
using BlobReader = std::function<Result<std::string>()>;

// Keeps blobs in a nameless temporary file. Unlike a Spool it is not mapped, so reading all blobs
// does not add them to the process's memory, and it can be read while it grows.
class BlobFile {
 public:
  // The reader keeps the file alive. kDisk if the file cannot be written.
  Result<BlobReader> add(std::string_view bytes);

  // For another process that writes the file instead of add(). The errors are those of add().
  Result<int> descriptor();
  [[nodiscard]] bool is_open() const { return file_ != nullptr; }
  // Its reader fails with kDisk unless the file has these bytes.
  [[nodiscard]] BlobReader part(size_t offset, size_t size) const;

 private:
  std::shared_ptr<const Descriptor> file_;
  size_t size_ = 0;
};

}  // namespace muster
