#include "web/accounts/rate_limits.h"

#include <algorithm>
#include <cmath>

namespace muster::web {
namespace {

std::string bucket_name(const Rate& rate, const std::string& whom) {
  return std::string(rate.name) + " " + whom;
}

// "12 s", "20 min": no less than it is.
std::string wait_text(int64_t seconds) {
  constexpr int64_t kMinute = 60;
  if (seconds < 2 * kMinute) return std::to_string(seconds) + " s";
  return std::to_string((seconds + kMinute - 1) / kMinute) + " min";
}

}  // namespace

tl::expected<void, Problem> RateLimits::spend(const Rate& rate, const std::string& whom,
                                              int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  const std::string key = bucket_name(rate, whom);
  if (!buckets_.contains(key)) make_room(now_ms);
  Bucket& bucket = buckets_.try_emplace(key, Bucket{rate, rate.burst, now_ms}).first->second;
  refill(bucket, now_ms);
  if (bucket.tokens >= 1) {
    bucket.tokens -= 1;
    return {};
  }
  const auto wait_s = static_cast<int64_t>(std::ceil((1 - bucket.tokens) / rate.per_second));
  return to_problem(Problem{.kind = ProblemKind::kTooManyRequests,
                            .detail = "Too many requests. Try again in " + wait_text(wait_s) + ".",
                            .retry_after_s = std::max<int64_t>(wait_s, 1)});
}

void RateLimits::give_back(const Rate& rate, const std::string& whom) {
  const std::lock_guard lock(mutex_);
  const auto bucket = buckets_.find(bucket_name(rate, whom));
  if (bucket == buckets_.end()) return;
  bucket->second.tokens = std::min(rate.burst, bucket->second.tokens + 1);
}

size_t RateLimits::size() const {
  const std::lock_guard lock(mutex_);
  return buckets_.size();
}

void RateLimits::refill(Bucket& bucket, int64_t now_ms) {
  const auto passed_ms = static_cast<double>(std::max<int64_t>(now_ms - bucket.at_ms, 0));
  bucket.tokens =
      std::min(bucket.rate.burst, bucket.tokens + bucket.rate.per_second * passed_ms / 1000);
  bucket.at_ms = now_ms;
}

// A bucket that is full again says nothing of its owner.
void RateLimits::make_room(int64_t now_ms) {
  if (buckets_.size() < kMost) return;
  auto fullest = buckets_.begin();
  double least_lacking = fullest->second.rate.burst;
  for (auto bucket = buckets_.begin(); bucket != buckets_.end();) {
    refill(bucket->second, now_ms);
    const double lacking = bucket->second.rate.burst - bucket->second.tokens;
    if (lacking <= 0) {
      bucket = buckets_.erase(bucket);
      least_lacking = -1;  // There is room.
      continue;
    }
    if (lacking < least_lacking) {
      least_lacking = lacking;
      fullest = bucket;
    }
    ++bucket;
  }
  if (buckets_.size() >= kMost) buckets_.erase(fullest);
}

}  // namespace muster::web
