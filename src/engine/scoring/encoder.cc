#include "engine/scoring/encoder.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "base/digest.h"
#include "engine/scoring/whitespace.h"

namespace muster::engine {
namespace {

std::vector<TokenId> token_range(std::span<const TokenId> ids, size_t begin, size_t end) {
  const auto part = ids.subspan(begin, end - begin);
  return {part.begin(), part.end()};
}

// Returns whether any id was dropped.
bool keep_last(std::vector<TokenId>& ids, size_t count) {
  if (ids.size() <= count) return false;
  ids.erase(ids.begin(), ids.end() - static_cast<ptrdiff_t>(count));
  return true;
}

}  // namespace

uint32_t Window::hash() const {
  static_assert(std::endian::native == std::endian::little);
  std::vector<TokenId> ids = tokens;
  if (!targets.empty()) ids.push_back(targets.back());
  const Digest digest =
      sha256({reinterpret_cast<const char*>(ids.data()), ids.size() * sizeof(TokenId)});
  uint32_t start = 0;
  std::memcpy(&start, digest.bytes.data(), sizeof start);
  return start;
}

Result<Window> Encoder::loglikelihood(const std::string& context, const std::string& continuation) {
  MUSTER_TRY(Pair pair, encode_pair(context, continuation));
  if (pair.continuation.empty()) {
    return fail(Code::kUnsupported,
                continuation.empty()
                    ? "the continuation is empty"
                    : "the continuation adds no token: it merges into the last one of its context");
  }
  if (pair.context.empty()) {
    return fail(Code::kUnsupported, "the context is white space only and has no tokens");
  }
  if (pair.continuation.size() > max_positions_) {
    return fail(Code::kUnsupported,
                "the continuation has " + std::to_string(pair.continuation.size()) +
                    " tokens, but the model's length is " + std::to_string(max_positions_));
  }
  std::vector<TokenId> tokens = std::move(pair.context);
  tokens.insert(tokens.end(), pair.continuation.begin(), pair.continuation.end());
  const bool is_cut = keep_last(tokens, max_positions_ + 1);
  MUSTER_TRY_STATUS(check_ids(tokens));
  tokens.pop_back();
  return Window{std::move(tokens), std::move(pair.continuation), is_cut};
}

Result<std::vector<Window>> Encoder::rolling(std::string_view text) {
  MUSTER_TRY(const TokenId prefix, prefix_token());
  MUSTER_TRY(auto ids, tokenizer_->encode(text, true));
  if (ids.empty()) return std::vector<Window>();
  ids.insert(ids.begin(), prefix);
  MUSTER_TRY_STATUS(check_ids(ids));
  std::vector<Window> windows;
  for (size_t begin = 1; begin < ids.size(); begin += max_positions_) {
    const size_t end = std::min(begin + max_positions_, ids.size());
    const size_t length = std::min(end - 1, max_positions_);
    windows.push_back({token_range(ids, end - 1 - length, end - 1), token_range(ids, begin, end)});
  }
  return windows;
}

Result<Window> Encoder::prompt(std::string_view context, int64_t max_new_tokens) {
  if (static_cast<size_t>(max_new_tokens) >= max_positions_) {
    return fail(Code::kUnsupported,
                "max_gen_toks is " + std::to_string(max_new_tokens) + "; it must be less than " +
                    std::to_string(max_positions_) +
                    ", the model's length; lower it with --gen_kwargs max_gen_toks=N");
  }
  MUSTER_TRY(auto ids, encode_prompt(context));
  const bool is_cut = keep_last(ids, max_positions_ - static_cast<size_t>(max_new_tokens));
  MUSTER_TRY_STATUS(check_ids(ids));
  return Window{std::move(ids), {}, is_cut};
}

Result<Window> Encoder::whole_prompt(std::string_view context) {
  MUSTER_TRY(auto ids, encode_prompt(context));
  if (ids.size() >= max_positions_) {
    return fail(Code::kUnsupported,
                "the prompt has " + std::to_string(ids.size()) +
                    " tokens and leaves no room for an answer in the model's context of " +
                    std::to_string(max_positions_) +
                    "; use fewer examples (--num_fewshot) or a larger max_length");
  }
  MUSTER_TRY_STATUS(check_ids(ids));
  return Window{std::move(ids), {}};
}

Result<std::vector<TokenId>> Encoder::encode_prompt(std::string_view context) {
  MUSTER_TRY(auto ids, tokenizer_->encode_prompt(context));
  if (!ids.empty()) return ids;
  MUSTER_TRY(const TokenId prefix, prefix_token());
  return std::vector{prefix};
}

Result<Encoder::Pair> Encoder::encode_pair(const std::string& context,
                                           const std::string& continuation) {
  if (context.empty()) return encode_without_context(continuation);
  MUSTER_TRY(const auto whole, tokenizer_->encode(context + continuation, true));
  if (context != last_context_) {
    const std::string_view kept(context.data(), length_without_trailing_space(context));
    MUSTER_TRY(last_context_ids_, tokenizer_->encode(kept, true));
    last_context_ = context;
  }
  // Where a merge crosses the boundary, this differs from `whole`. lm-eval does the same.
  const size_t shared = std::min(last_context_ids_.size(), whole.size());
  return Pair{last_context_ids_, token_range(whole, shared, whole.size())};
}

Result<Encoder::Pair> Encoder::encode_without_context(const std::string& continuation) {
  MUSTER_TRY(auto ids, tokenizer_->encode(continuation, false));
  MUSTER_TRY(const TokenId prefix, prefix_token());
  if (!ids.empty() && ids.front() == prefix) ids.erase(ids.begin());
  return Pair{{prefix}, std::move(ids)};
}

Result<TokenId> Encoder::prefix_token() const {
  if (tokenizer_->prefix_token() >= 0) return tokenizer_->prefix_token();
  return fail(Code::kUnsupported,
              "an empty context needs a begin or end token, and the tokenizer names neither");
}

Status Encoder::check_ids(std::span<const TokenId> ids) const {
  if (std::all_of(ids.begin(), ids.end(), [&](TokenId id) { return id < vocabulary_; })) return {};
  return fail(Code::kDataLoss, "the tokenizer gives an id beyond the model's vocabulary");
}

size_t common_prefix(std::span<const TokenId> a, std::span<const TokenId> b) {
  return static_cast<size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first -
                             a.begin());
}

}  // namespace muster::engine
