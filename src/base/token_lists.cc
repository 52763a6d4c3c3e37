#include "base/token_lists.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/rng.h"

namespace muster {
namespace {

constexpr size_t kListCountBytes = 2, kListIdBytes = 3, kListFloatBytes = 4;
constexpr double kListRounding = 0.01;  // Far above that of float32.

void put_list_number(uint64_t value, size_t bytes, std::string& out) {
  for (size_t i = 0; i < bytes; ++i) out += static_cast<char>(value >> (8 * i));
}

void put_list_float(float value, std::string& out) {
  put_list_number(std::bit_cast<uint32_t>(value), kListFloatBytes, out);
}

// Reads little-endian numbers. Past the end it yields zeros and is no longer valid.
class TokenListReader {
 public:
  explicit TokenListReader(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] bool is_valid() const { return is_valid_; }
  [[nodiscard]] bool is_at_end() const { return rest_.empty(); }

  uint32_t number(size_t bytes) {
    is_valid_ = is_valid_ && rest_.size() >= bytes;
    if (!is_valid_) return 0;
    uint32_t value = 0;
    for (size_t i = 0; i < bytes; ++i)
      value |= uint32_t{static_cast<unsigned char>(rest_[i])} << (8 * i);
    rest_.remove_prefix(bytes);
    return value;
  }

  TokenList list() {
    TokenList read;
    read.top_token = number(kListIdBytes);
    read.margin = real();
    read.threshold = real();
    const size_t length = number(1);
    is_valid_ = is_valid_ && read.margin >= 0 && read.threshold >= kLowestListKey &&
                read.threshold <= -kLowestListKey && length > 0 && length <= kListLength;
    double mass = 0;
    for (size_t i = 0; i < length && is_valid_; ++i) {
      const ListedToken token{number(kListIdBytes), real()};
      is_valid_ = is_valid_ && (i == 0 || token.id > read.listed.back().id) &&
                  token.logprob >= 2 * kLowestListKey;
      mass += std::exp(double{token.logprob});
      read.listed.push_back(token);
    }
    is_valid_ = is_valid_ && mass <= 1 + kListRounding;
    return read;
  }

 private:
  float real() {
    const auto value = std::bit_cast<float>(number(kListFloatBytes));
    is_valid_ = is_valid_ && std::isfinite(value);
    return value;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

}  // namespace

std::vector<uint32_t> TokenLists::noise_offsets() const {
  std::vector<uint32_t> offsets;
  uint64_t hash = 0;
  for (size_t i = 0; i < tokens.size(); ++i) {
    if (i + lists.size() >= tokens.size())
      offsets.push_back(static_cast<uint32_t>(hash % kListNoiseSize));
    hash = Rng(hash ^ tokens[i]).next();
  }
  return offsets;
}

double list_noise_uniform(uint32_t index) {
  return (static_cast<double>(Rng(index).next() >> 12U) + 0.5) * 0x1p-52;
}

double list_noise(uint32_t offset, uint32_t token) {
  return -std::log(-std::log(list_noise_uniform((offset + token) % kListNoiseSize)));
}

std::string encode_token_lists(const TokenLists& lists) {
  std::string out;
  put_list_number(lists.tokens.size() - lists.lists.size(), kListCountBytes, out);
  put_list_number(lists.lists.size(), kListCountBytes, out);
  for (const uint32_t token : lists.tokens) put_list_number(token, kListIdBytes, out);
  for (const TokenList& list : lists.lists) {
    put_list_number(list.top_token, kListIdBytes, out);
    put_list_float(list.margin, out);
    put_list_float(list.threshold, out);
    put_list_number(list.listed.size(), 1, out);
    for (const ListedToken& token : list.listed) {
      put_list_number(token.id, kListIdBytes, out);
      put_list_float(token.logprob, out);
    }
  }
  return out;
}

Result<TokenLists> decode_token_lists(std::string_view bytes) {
  const Error malformed{Code::kDataLoss, "the token lists are malformed"};
  TokenListReader reader(bytes);
  const size_t context = reader.number(kListCountBytes);
  const size_t positions = reader.number(kListCountBytes);
  if (context == 0 || context > kMaxListContext || positions == 0 ||
      positions > kMaxListedPositions)
    return fail(malformed);
  TokenLists read;
  for (size_t i = 0; i < context + positions; ++i)
    read.tokens.push_back(reader.number(kListIdBytes));
  for (size_t i = 0; i < positions && reader.is_valid(); ++i) read.lists.push_back(reader.list());
  if (!reader.is_valid() || !reader.is_at_end()) return fail(malformed);
  return read;
}

bool are_valid_token_lists(std::string_view bytes, size_t continuation_tokens) {
  const auto read = decode_token_lists(bytes);
  if (!read || read->lists.size() != std::min(continuation_tokens, kMaxListedPositions))
    return false;
  const std::vector<uint32_t> offsets = read->noise_offsets();
  for (size_t i = 0; i < offsets.size(); ++i) {
    const TokenList& list = read->lists[i];
    if (list.listed.size() < kListLength && list.threshold > kLowestListKey) return false;
    for (const ListedToken& token : list.listed) {
      if (token.logprob + list_noise(offsets[i], token.id) < list.threshold - kListRounding)
        return false;
    }
  }
  return true;
}

}  // namespace muster
