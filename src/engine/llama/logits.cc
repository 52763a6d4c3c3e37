#include "engine/llama/logits.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace muster::engine::llama {

// The kernel summarizes kLanes rows at once. Here, each lane gets every kLanes-th logit of one row.
Prediction summarize_logits(const Kernels& kernels, std::span<const float> logits) {
  constexpr int64_t kLines = 128, kBlock = kLines * kLanes;
  constexpr float kPadding = -1e30F;  // A lane of infinities would give NaN.
  alignas(64) float block[kBlock];
  LogitSummary lanes{};
  for (int64_t start = 0; start < std::ssize(logits); start += kBlock) {
    const int64_t count = std::min(kBlock, std::ssize(logits) - start);
    std::fill(std::copy_n(logits.begin() + start, count, block), block + kBlock, kPadding);
    kernels.summarize(block, kLines, static_cast<int32_t>(start / kLanes), start == 0, lanes);
  }
  constexpr float kLowest = -std::numeric_limits<float>::infinity();
  Prediction all{.top = kLowest, .second = kLowest};
  for (int64_t lane = 0; lane < kLanes; ++lane) {
    const float top = lanes.top[lane];
    const auto token = static_cast<TokenId>(lanes.top_index[lane] * kLanes + lane);
    if (top > all.top || (top == all.top && token < all.top_token)) all.top_token = token;
    all.second = std::max({all.second, lanes.second[lane], std::min(all.top, top)});
    all.top = std::max(all.top, top);
  }
  double sum = 0;
  for (int64_t lane = 0; lane < kLanes; ++lane)
    sum += lanes.sum[lane] * std::exp(double{lanes.top[lane]} - all.top);
  all.log_sum_exp = all.top > kPadding ? all.top + std::log(sum) : std::nan("");
  return all;
}

}  // namespace muster::engine::llama
