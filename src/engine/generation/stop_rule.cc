#include "engine/generation/stop_rule.h"

#include <algorithm>
#include <cstdint>

namespace muster::engine {
namespace {

// The text of a segment must fit into a record.
constexpr size_t kMaxTextBytes = 48 << 10, kMaxBytesPerToken = 64;
// In context, a token can decode to this much more than alone, for example by a leading space.
constexpr size_t kJointBytes = 4;
// A stop string may span more generated tokens than its own encoding has.
constexpr size_t kLookbackSlack = 2;

// The length of the longest start of `text` that has whole characters and at most `bytes`.
size_t whole_characters(const std::string& text, size_t bytes) {
  if (text.size() <= bytes) return text.size();
  while (bytes > 0 && (static_cast<unsigned char>(text[bytes]) & 0xc0) == 0x80) --bytes;
  return bytes;
}

size_t shared_bytes(const std::string& text, const std::string& start) {
  const auto end = std::mismatch(text.begin(), text.end(), start.begin(), start.end()).first;
  return whole_characters(text, static_cast<size_t>(end - text.begin()));
}

void cut_before(std::string& text, const std::string& stop) {
  if (!stop.empty()) text.resize(std::min(text.size(), text.find(stop)));
}

}  // namespace

Result<StopRule> StopRule::create(TextCodec& tokenizer, const GenerateRequest& request,
                                  int64_t room) {
  MUSTER_TRY_STATUS(tokenizer.can_decode());
  StopRule rule;
  rule.tokenizer_ = &tokenizer;
  rule.is_for_pool_ = request.is_for_pool;
  MUSTER_TRY_STATUS(rule.set_limits(request, room));
  rule.end_tokens_ = request.end_tokens;
  if (const TokenId end = tokenizer.end_token(); end >= 0) {
    rule.end_tokens_.push_back(end);
    rule.end_text_ = tokenizer.decode(std::span(&end, 1), false);
  }
  std::vector<std::string> stops = request.until;
  stops.push_back(rule.end_text_);
  std::erase(stops, "");
  for (const std::string& stop : stops) {
    MUSTER_TRY(const auto ids, tokenizer.encode(stop, false));
    rule.stops_.push_back({stop, ids.size() + kLookbackSlack});
  }
  if (request.think_end.token || !request.think_end.text.empty()) {
    rule.thinking_.emplace(tokenizer, request.think_end, request.think_start.text);
    rule.plain_tokens_ = static_cast<size_t>(request.think_start.plain_tokens);
  }
  for (const TokenId token : request.prefix) rule.push(token);
  rule.prefix_length_ = request.prefix.size();
  rule.prefix_text_ = tokenizer.decode(request.prefix, true);
  return rule;
}

Status StopRule::set_limits(const GenerateRequest& request, int64_t room) {
  const int64_t rest = std::min(request.max_new_tokens, room) - std::ssize(request.prefix);
  if (rest < 1) return fail(Code::kDataLoss, "'prefix' must leave room for another token");
  max_new_tokens_ = static_cast<size_t>(std::min(rest, request.segment_tokens));
  if (room < request.max_new_tokens) ending_ = Ending::kContext;
  if (request.segment_tokens < rest) ending_ = Ending::kSegment;
  const size_t counted =
      std::min(kMaxTextBytes / kMaxBytesPerToken, static_cast<size_t>(request.max_new_tokens));
  byte_limit_ = request.is_for_pool ? kMaxBytesPerToken * counted : SIZE_MAX / 2;
  return {};
}

bool StopRule::append(TokenId token) {
  push(token);
  const bool is_at_plain_limit =
      thinking_ && !thinking_->has_begun() && tokens_.size() >= plain_tokens_;
  const bool is_last = is_at_plain_limit || tokens_.size() == prefix_length_ + max_new_tokens_;
  bytes_bound_ += tokenizer_->decode({&token, 1}, true).size() + kJointBytes;
  if (is_last || bytes_bound_ >= byte_limit_) {
    const std::string whole = tokenizer_->decode(tokens_, true);
    bytes_bound_ = whole.size() - shared_bytes(whole, prefix_text_);
  }
  const auto is_completed = [&](const Stop& stop) { return completes(stop); };
  if (std::find(end_tokens_.begin(), end_tokens_.end(), token) != end_tokens_.end()) {
    ending_ = Ending::kEndToken;
  } else if (std::any_of(stops_.begin(), stops_.end(), is_completed)) {
    ending_ = Ending::kStopString;
  } else if (is_at_plain_limit || bytes_bound_ >= byte_limit_) {
    ending_ = Ending::kLimit;
  } else {
    return is_last;
  }
  return true;
}

bool StopRule::ends_exactly(std::span<const TokenId> tokens) const {
  StopRule trial = *this;
  for (size_t index = 0; index < tokens.size(); ++index) {
    if (trial.append(tokens[index])) return index + 1 == tokens.size();
  }
  return false;
}

Generation StopRule::result() const {
  std::string whole = tokenizer_->decode(tokens_, true);
  const size_t shared = shared_bytes(whole, prefix_text_);
  whole.resize(whole_characters(whole, shared + byte_limit_));
  cut_before(whole, end_text_);
  const auto appended = std::span(tokens_).subspan(prefix_length_);
  Generation out{.text_offset = std::min(shared, whole.size()),
                 .ending = ending_,
                 .tokens = {appended.begin(), appended.end()}};
  if (const auto thought = thinking_ ? thinking_->text(tokens_) : std::nullopt) {
    out.answer_offset = shared_bytes(whole, *thought);
  }
  // A stored text lacks special tokens, so it would not show whether the limit has cut thinking.
  const bool is_plain = thinking_ && !thinking_->has_begun() && !out.answer_offset;
  if (is_plain && (ending_ == Ending::kLimit || ending_ == Ending::kContext)) out.answer_offset = 0;
  out.text = whole.substr(out.text_offset);
  if (is_for_pool_) return out;
  if (thinking_ && !is_plain)
    out.text = without_leading_space(whole.substr(out.answer_offset.value_or(whole.size())));
  for (const Stop& stop : stops_) cut_before(out.text, stop.text);
  return out;
}

void StopRule::push(TokenId token) {
  tokens_.push_back(token);
  if (thinking_) thinking_->see(tokens_);
}

bool StopRule::completes(const Stop& stop) const {
  const auto last = std::span(tokens_).last(std::min(stop.lookback, tokens_.size()));
  const std::string text = thinking_ && !thinking_->is_plain() && stop.text != end_text_
                               ? thinking_->recent_answer(tokens_, stop.lookback)
                               : tokenizer_->decode(last, false);
  return text.find(stop.text) != std::string::npos;
}

}  // namespace muster::engine
