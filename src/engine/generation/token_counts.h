#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "engine/model/prediction.h"

namespace muster::engine {

// The distinct tokens of a prompt and of the text after it, for the penalties.
class TokenCounts {
 public:
  struct Entry {
    TokenId token;
    int32_t generated;  // 0 if it is only in the prompt.
  };

  TokenCounts() = default;
  explicit TokenCounts(std::span<const TokenId> prompt) {
    for (const TokenId token : prompt) find_or_insert(token);
  }

  void add_generated(std::span<const TokenId> tokens) {
    for (const TokenId token : tokens) ++find_or_insert(token).generated;
  }
  [[nodiscard]] std::span<const Entry> entries() const { return entries_; }

 private:
  Entry& find_or_insert(TokenId token) {
    const auto at =
        std::lower_bound(entries_.begin(), entries_.end(), token,
                         [](const Entry& entry, TokenId id) { return entry.token < id; });
    return at != entries_.end() && at->token == token ? *at : *entries_.insert(at, {token, 0});
  }

  std::vector<Entry> entries_;  // Sorted by token.
};

}  // namespace muster::engine
