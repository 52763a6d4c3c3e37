#include "engine/generation/stop_rule.h"

#include <algorithm>
#include <cstdint>

namespace muster::engine {
namespace {

// A pool's text must fit into a record.
constexpr size_t kMaxTextBytes = 48 << 10, kMaxBytesPerToken = 64;
// In context, a token can decode to this much more than alone, for example by a leading space.
constexpr size_t kJointBytes = 4;
// A stop string may span more generated tokens than its own encoding has.
constexpr size_t kLookbackSlack = 2;

void cut_at_character(std::string& text, size_t max_bytes) {
  if (text.size() <= max_bytes) return;
  while (max_bytes > 0 && (static_cast<unsigned char>(text[max_bytes]) & 0xc0) == 0x80) --max_bytes;
  text.resize(max_bytes);
}

}  // namespace

Result<StopRule> StopRule::create(Tokenizer& tokenizer, const GenerateRequest& request) {
  MUSTER_TRY_STATUS(tokenizer.can_decode());
  StopRule rule;
  rule.tokenizer_ = &tokenizer;
  rule.max_tokens_ = static_cast<size_t>(request.max_new_tokens);
  rule.byte_limit_ = request.is_for_pool
                         ? std::min(kMaxTextBytes, kMaxBytesPerToken * rule.max_tokens_)
                         : SIZE_MAX;
  rule.end_tokens_ = request.end_tokens;
  std::vector<std::string> stops = request.until;
  if (!request.is_for_pool) rule.cuts_ = stops;
  // A model can also spell the end token with ordinary tokens.
  if (const TokenId end = tokenizer.end_token(); end >= 0) {
    rule.end_tokens_.push_back(end);
    stops.push_back(tokenizer.decode(std::span(&end, 1), false));
    rule.cuts_.push_back(stops.back());
  }
  std::erase(stops, "");
  std::erase(rule.cuts_, "");
  for (const std::string& stop : stops) {
    MUSTER_TRY(const auto ids, tokenizer.encode(stop, false));
    rule.stops_.push_back({stop, ids.size() + kLookbackSlack});
  }
  return rule;
}

bool StopRule::ends(std::span<const TokenId> tokens, size_t& max_text_bytes) const {
  const auto is_completed = [&](const Stop& stop) {
    const auto last = tokens.last(std::min(stop.lookback, tokens.size()));
    return tokenizer_->decode(last, false).find(stop.text) != std::string::npos;
  };
  max_text_bytes += tokenizer_->decode(tokens.last(1), true).size() + kJointBytes;
  return tokens.size() == max_tokens_ ||
         std::find(end_tokens_.begin(), end_tokens_.end(), tokens.back()) != end_tokens_.end() ||
         std::any_of(stops_.begin(), stops_.end(), is_completed) ||
         (max_text_bytes >= byte_limit_ && tokenizer_->decode(tokens, true).size() >= byte_limit_);
}

bool StopRule::ends_exactly(std::span<const TokenId> tokens) const {
  size_t max_text_bytes = 0;
  for (size_t count = 1; count <= tokens.size(); ++count) {
    if (ends(tokens.first(count), max_text_bytes)) return count == tokens.size();
  }
  return false;
}

std::string StopRule::text(std::span<const TokenId> tokens) const {
  std::string text = tokenizer_->decode(tokens, true);
  cut_at_character(text, byte_limit_);
  for (const std::string& cut : cuts_) text.resize(std::min(text.size(), text.find(cut)));
  return text;
}

}  // namespace muster::engine
