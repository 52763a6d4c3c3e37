#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "wire/bounds.h"

namespace muster::io {

// Bounds the replies above wire::kMaxEnvelopeBytes that clients have yet to read. Thread-safe.
class ReplyBudget {
 public:
  static constexpr size_t kMaxBytesOfUser = wire::kMaxMessageBytes, kMaxBytes = 8 * kMaxBytesOfUser;
  // Returns its bytes when the last copy is destroyed. The budget outlives it.
  using Reservation = std::shared_ptr<void>;

  // None if the budget is spent. A smaller reply always succeeds and takes nothing.
  std::optional<Reservation> reserve(const std::string& user, size_t bytes) {
    if (bytes <= wire::kMaxEnvelopeBytes) return Reservation();
    const std::lock_guard lock(mutex_);
    const size_t own = by_user_.contains(user) ? by_user_.at(user) : 0;
    if (own + bytes > kMaxBytesOfUser || total_ + bytes > kMaxBytes) return std::nullopt;
    by_user_[user] += bytes;
    total_ += bytes;
    return Reservation(this, [user, bytes](ReplyBudget* budget) { budget->release(user, bytes); });
  }

 private:
  void release(const std::string& user, size_t bytes) {
    const std::lock_guard lock(mutex_);
    total_ -= bytes;
    by_user_.at(user) -= bytes;
    if (by_user_.at(user) == 0) by_user_.erase(user);
  }

  std::mutex mutex_;
  std::map<std::string, size_t> by_user_;
  size_t total_ = 0;
};

}  // namespace muster::io
