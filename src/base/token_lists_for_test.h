#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/token_lists.h"

namespace muster {

// A model whose logits follow Zipf's law, each moved by up to `error`. Its text is the tokens from
// `text` on, with one of context.
struct ListedModel {
  double error = 0;
  uint32_t vocabulary = 300, text = 0, positions = 8;

  [[nodiscard]] std::vector<double> logprobs(uint32_t position) const {
    Rng rng(uint64_t{text} << 32U | position);
    std::vector<double> values;
    double sum = 0;
    for (uint32_t id = 0; id < vocabulary; ++id) {
      values.push_back(-1.3 * std::log(id + 1) +
                       error * (static_cast<double>(rng.next()) * 0x1p-63 - 1));
      sum += std::exp(values.back());
    }
    for (double& value : values) value -= std::log(sum);
    return values;
  }

  [[nodiscard]] TokenLists lists() const {
    TokenLists out{.tokens = {}, .lists = std::vector<TokenList>(positions)};
    for (uint32_t i = 0; i <= positions; ++i) out.tokens.push_back(text + i);
    const std::vector<uint32_t> offsets = out.noise_offsets();
    for (uint32_t i = 0; i < positions; ++i) out.lists[i] = list_of(logprobs(i), offsets[i]);
    return out;
  }

  static TokenList list_of(std::vector<double> values, uint32_t offset) {
    std::vector<std::pair<double, uint32_t>> keys;
    for (uint32_t id = 0; id < values.size(); ++id)
      keys.emplace_back(values[id] + list_noise(offset, id), id);
    std::ranges::sort(keys, std::greater<>());
    TokenList list{.top_token =
                       static_cast<uint32_t>(std::ranges::max_element(values) - values.begin())};
    if (keys.size() > kListLength) list.threshold = static_cast<float>(keys[kListLength].first);
    keys.resize(std::min(keys.size(), kListLength));
    for (const auto& key : keys)
      list.listed.push_back({key.second, static_cast<float>(values[key.second])});
    std::ranges::sort(list.listed, {}, &ListedToken::id);
    std::ranges::partial_sort(values, values.begin() + 2, std::greater<>());
    list.margin = static_cast<float>(values[0] - values[1]);
    return list;
  }
};

}  // namespace muster
