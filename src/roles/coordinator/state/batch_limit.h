#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace muster::roles::coordinator {

// Bounds the batches of a machine that has crashed or stalled with texts, for it may have less
// memory than it reports. Each failure halves the bound. Answers raise it again, and more slowly
// after each failure, so such a machine spends most of its time on batches that it can finish.
class BatchLimit {
 public:
  // Each of its engines held `texts`.
  void on_failure(size_t texts) {
    constexpr double kMinGrowth = 1.0 / 16;
    limit_ = std::max(1.0, std::min(limit_, static_cast<double>(texts)) / 2);
    growth_ = std::max(kMinGrowth, growth_ / 2);
  }
  void on_answer() { limit_ += growth_; }

  // For each engine; at least 1.
  [[nodiscard]] size_t texts() const { return static_cast<size_t>(limit_); }

 private:
  double limit_ = UINT32_MAX, growth_ = 1;
};

}  // namespace muster::roles::coordinator
