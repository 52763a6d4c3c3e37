#include "engine/scoring/list_sampler.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

std::span<const float> list_noise_table() {
  static const std::vector<float> table = [] {
    std::vector<float> values(kListNoiseSize);
    for (uint32_t i = 0; i < kListNoiseSize; ++i)
      values[i] = static_cast<float>(-portable::log(-portable::log(list_noise_uniform(i))));
    return values;
  }();
  return table;
}

using KeyedToken = std::pair<float, uint32_t>;

// Up to kListLength + 1 tokens with the largest keys, as a heap with the smallest first.
std::vector<KeyedToken> largest_keys(std::span<const float> logits, float log_sum_exp,
                                     uint32_t offset) {
  const float* noise = list_noise_table().data();
  std::vector<KeyedToken> heap;
  float lowest = kLowestListKey;
  for (uint32_t id = 0; id < logits.size(); ++id) {
    const float key = (logits[id] - log_sum_exp) + noise[(offset + id) % kListNoiseSize];
    if (!(key > lowest)) continue;
    if (heap.size() > kListLength) {
      std::ranges::pop_heap(heap, std::greater<>());
      heap.pop_back();
    }
    heap.emplace_back(key, id);
    std::ranges::push_heap(heap, std::greater<>());
    if (heap.size() > kListLength) lowest = heap.front().first;
  }
  return heap;
}

}  // namespace

ListSampler::ListSampler(const Window& window) {
  const auto context = std::span(window.tokens).first(window.first_output() + 1);
  const auto kept = context.last(std::min(context.size(), kMaxListContext));
  lists_.lists.resize(std::min(window.targets.size(), kMaxListedPositions));
  lists_.tokens.assign(kept.begin(), kept.end());
  lists_.tokens.insert(lists_.tokens.end(), window.targets.begin(),
                       window.targets.begin() + std::ssize(lists_.lists));
  offsets_ = lists_.noise_offsets();
}

void ListSampler::add(size_t output, const Prediction& prediction, std::span<const float> logits) {
  if (output >= lists_.lists.size()) return;
  const std::vector<KeyedToken> keys =
      largest_keys(logits, static_cast<float>(prediction.log_sum_exp), offsets_[output]);
  TokenList list{.top_token = static_cast<uint32_t>(prediction.top_token),
                 .margin = std::min(prediction.top - prediction.second, -kLowestListKey)};
  const bool is_full = keys.size() > kListLength;
  if (is_full) list.threshold = keys.front().first;
  for (const auto& [key, id] : std::span(keys).subspan(is_full ? 1 : 0))
    list.listed.push_back({id, static_cast<float>(logits[id] - prediction.log_sum_exp)});
  std::ranges::sort(list.listed, {}, &ListedToken::id);
  lists_.lists[output] = std::move(list);
}

}  // namespace muster::engine
