#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/memory/movable_bytes.h"
#include "base/memory/shared_bytes.h"

namespace muster {

// For large temporary files: TMPDIR, or else /var/tmp if possible, since /tmp is often memory.
std::string spool_folder();
// A nameless file there, and a write to it. The errors have the code kDisk.
Result<Descriptor> create_spool_file();
Status write_spool_file(int fd, size_t offset, std::string_view bytes);

// Collects bytes that may not fit in memory. Beyond kMemoryBytes they go to a nameless file, which
// is then mapped. The kernel can evict its pages, and frees it even if the process is killed.
class Spool {
 public:
  static constexpr size_t kMemoryBytes = 4U << 20;

  // kDisk if the file cannot be written; the spool is then of no further use.
  Status append(std::string_view bytes);
  [[nodiscard]] size_t size() const { return written_ + buffer_.size(); }
  // All that was appended. Call it once.
  Result<SharedBytes> finish();

 private:
  Status flush();

  std::string buffer_;
  std::optional<Descriptor> file_;
  size_t written_ = 0;
};

// Moves the bytes to one spool. After an error they are still in the heap.
Status move_to_spool(const std::vector<std::shared_ptr<MovableBytes>>& pieces);

}  // namespace muster
