#include "engine/generation/thinking.h"

#include <algorithm>

namespace muster::engine {

std::string without_leading_space(std::string_view text) {
  return std::string(text.substr(std::min(text.size(), text.find_first_not_of(" \t\n\r\f\v"))));
}

void Thinking::look_for_opening(std::span<const TokenId> tokens) {
  constexpr size_t kMaxBlankTokens = 16;
  constexpr std::string_view kPartOfCharacter = "\uFFFD";
  std::string text = without_leading_space(tokenizer_->decode(tokens, false));
  if (text.starts_with(opening_)) return opening_.clear();
  while (text.ends_with(kPartOfCharacter)) text.resize(text.size() - kPartOfCharacter.size());
  is_plain_ = !opening_.starts_with(text) || tokens.size() > kMaxBlankTokens + opening_.size();
}

void Thinking::see(std::span<const TokenId> tokens) {
  if (!has_begun() && !is_plain_) look_for_opening(tokens);
  if (marker_.token) {
    if (tokens.back() == *marker_.token) end_ = start_ = tokens.size();
  } else {
    const std::string last = recent(tokens, marker_.text.size());
    if (const size_t found = last.rfind(marker_.text); found != std::string::npos) {
      end_ = start_ = tokens.size();
      rest_ = last.substr(found + marker_.text.size());
    }
  }
  if (end_ > 0 && start_ + 1 == tokens.size() && recent_answer(tokens, 2).empty()) ++start_;
}

std::string Thinking::recent_answer(std::span<const TokenId> tokens, size_t lookback) const {
  if (end_ == 0) return "";
  const std::string last = recent(tokens, lookback);
  return tokens.size() <= start_ + lookback ? without_leading_space(last) : last;
}

std::optional<std::string> Thinking::text(std::span<const TokenId> tokens) const {
  if (end_ == 0) return std::nullopt;
  std::string thought = tokenizer_->decode(tokens.first(end_), true);
  if (thought.ends_with(rest_)) thought.resize(thought.size() - rest_.size());
  return thought;
}

std::string Thinking::recent(std::span<const TokenId> tokens, size_t lookback) const {
  if (tokens.size() >= start_ + lookback) return tokenizer_->decode(tokens.last(lookback), false);
  return rest_ + tokenizer_->decode(tokens.subspan(start_), false);
}

}  // namespace muster::engine
