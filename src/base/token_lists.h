#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// Samples of a model's distributions over a text, from which the KL divergence between any two
// models can be estimated (docs/internals/kl-divergence.md).
//
// A token's key is its log-probability plus Gumbel noise. The noise depends only on the text's
// tokens, so two close models list nearly the same ones.
namespace muster {

inline constexpr size_t kListLength = 32;
// A longer continuation has lists for its first positions, and a longer context keeps its end. An
// answer then fits a record.
inline constexpr size_t kMaxListedPositions = 192, kMaxListContext = 1024;
inline constexpr uint32_t kListNoiseSize = 1U << 18U;
// The threshold of a list that holds all possible tokens.
inline constexpr float kLowestListKey = -1e4F;

struct ListedToken {
  uint32_t id = 0;
  float logprob = 0;
  bool operator==(const ListedToken&) const = default;
};

// One position.
struct TokenList {
  uint32_t top_token = 0;
  float margin = 0;                   // The top token's lead over the next, in nats.
  float threshold = kLowestListKey;   // The largest key of a token that is not listed.
  std::vector<ListedToken> listed{};  // Those with the largest keys, in order of id.
  bool operator==(const TokenList&) const = default;
};

struct TokenLists {
  std::vector<uint32_t> tokens;  // The context, and then the token that follows at each position.
  std::vector<TokenList> lists;
  bool operator==(const TokenLists&) const = default;

  // For each position, where token 0 has its noise in the table.
  [[nodiscard]] std::vector<uint32_t> noise_offsets() const;
};

// Entry `index` of the table is -log(-log(u)) for this u, which lies strictly between 0 and 1.
double list_noise_uniform(uint32_t index);
// The last bits depend on the C library. An exact engine therefore builds its own table.
double list_noise(uint32_t offset, uint32_t token);

// At most 239 bytes per position, and 3 per token of the context. Ids are below 2^24.
std::string encode_token_lists(const TokenLists& lists);
// kDataLoss unless the bytes are well formed: within the limits, with finite numbers, ascending
// ids, and no list whose probabilities exceed 1.
Result<TokenLists> decode_token_lists(std::string_view bytes);

// Whether the bytes can be the lists of a continuation with this many tokens. It also checks each
// key against its threshold.
bool are_valid_token_lists(std::string_view bytes, size_t continuation_tokens);

// Calls `visit(id, in_a, in_b)` for each token of either list, with null where a list lacks it.
template <typename Visit>
void for_each_listed(const TokenList& a, const TokenList& b, const Visit& visit) {
  std::span<const ListedToken> of_a = a.listed, of_b = b.listed;
  while (!of_a.empty() || !of_b.empty()) {
    const uint32_t id_a = of_a.empty() ? UINT32_MAX : of_a.front().id;
    const uint32_t id_b = of_b.empty() ? UINT32_MAX : of_b.front().id;
    const ListedToken* in_a = id_a <= id_b ? of_a.data() : nullptr;
    const ListedToken* in_b = id_b <= id_a ? of_b.data() : nullptr;
    visit(id_a <= id_b ? id_a : id_b, in_a, in_b);
    if (in_a != nullptr) of_a = of_a.subspan(1);
    if (in_b != nullptr) of_b = of_b.subspan(1);
  }
}

}  // namespace muster
