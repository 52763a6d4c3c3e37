#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "base/memory/shared_bytes.h"

namespace muster {

// Immutable bytes that another thread may move out of the heap. No reader can tell whether it has.
class MovableBytes {
 public:
  explicit MovableBytes(std::string bytes) : bytes_(std::move(bytes)) {}

  [[nodiscard]] SharedBytes get() const {
    const std::scoped_lock lock(mutex_);
    return bytes_;
  }
  // `copy` has the same bytes.
  void move_to(SharedBytes copy) {
    const std::scoped_lock lock(mutex_);
    bytes_ = std::move(copy);
  }

 private:
  mutable std::mutex mutex_;
  SharedBytes bytes_;
};

}  // namespace muster
