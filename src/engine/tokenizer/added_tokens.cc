#include "engine/tokenizer/added_tokens.h"

#include <algorithm>

#include "engine/tokenizer/white_space.h"

namespace muster::engine {
namespace {

// How many bytes of white space `text` ends and begins with.
size_t trailing_space(std::string_view text) {
  const size_t all = text.size();
  while (!text.empty() && is_white_space(last_character(text))) {
    text.remove_suffix(last_character(text).size());
  }
  return all - text.size();
}

size_t leading_space(std::string_view text) {
  const size_t all = text.size();
  while (!text.empty() && is_white_space(first_character(text))) {
    text.remove_prefix(first_character(text).size());
  }
  return all - text.size();
}

size_t first_pair(std::string_view text) {
  const size_t second = text.size() > 1 ? static_cast<unsigned char>(text[1]) : 0;
  return size_t{static_cast<unsigned char>(text[0])} << 8 | second;
}

}  // namespace

Result<std::vector<AddedToken>> read_added_tokens(const Json& list) {
  std::vector<AddedToken> tokens;
  if (list.is_null()) return tokens;
  if (!list.is_array()) return fail(Code::kDataLoss, "added_tokens must be a list");
  for (const Json& entry : list) {
    AddedToken token;
    MUSTER_TRY(token.text, get_string(entry, "content"));
    MUSTER_TRY(auto id, get_int(entry, "id"));
    if (id < 0 || id > INT32_MAX) {
      return fail(Code::kDataLoss, "added_tokens: an entry without text or id");
    }
    token.id = static_cast<TokenId>(id);
    MUSTER_TRY(token.single_word, get_bool(entry, "single_word"));
    MUSTER_TRY(token.normalized, get_bool(entry, "normalized"));
    MUSTER_TRY(token.strip_left, get_bool(entry, "lstrip"));
    MUSTER_TRY(token.strip_right, get_bool(entry, "rstrip"));
    token.special = get_or_null(entry, "special") == true;
    token.decodes_normalized = token.normalized;
    tokens.push_back(std::move(token));
  }
  return tokens;
}

AddedTokens::AddedTokens(std::vector<AddedToken> tokens) : tokens_(std::move(tokens)) {
  std::reverse(tokens_.begin(), tokens_.end());
  std::stable_sort(tokens_.begin(), tokens_.end(),
                   [](const AddedToken& a, const AddedToken& b) { return a.text < b.text; });
  const auto same = [](const AddedToken& a, const AddedToken& b) { return a.text == b.text; };
  tokens_.erase(std::unique(tokens_.begin(), tokens_.end(), same), tokens_.end());
  for (const AddedToken& token : tokens_) {
    const size_t pairs = token.text.size() == 1 ? 256 : 1;
    for (size_t i = 0; i < pairs; ++i) first_pairs_.set(first_pair(token.text) + i);
  }
}

// Narrows the range of tokens that share the first `depth` bytes with `rest`. A token of exactly
// that length is the first of its range.
const AddedToken* AddedTokens::longest_at(std::string_view rest) const {
  const AddedToken* longest = nullptr;
  auto first = tokens_.begin(), last = tokens_.end();
  for (size_t depth = 0; depth < rest.size() && first != last; ++depth) {
    const auto wanted = static_cast<unsigned char>(rest[depth]);
    const auto byte_of = [depth](const AddedToken& token) {
      return static_cast<unsigned char>(token.text[depth]);
    };
    first = std::partition_point(first, last, [&](const auto& t) { return byte_of(t) < wanted; });
    last = std::partition_point(first, last, [&](const auto& t) { return byte_of(t) == wanted; });
    if (first != last && first->text.size() == depth + 1) longest = &*first++;
  }
  return longest;
}

// The matches follow one another whatever white space they take along: what one took may be
// another's, too.
void AddedTokens::split(std::string_view text, std::vector<Piece>& pieces) const {
  size_t done = 0;
  for (size_t at = 0; at < text.size() && !tokens_.empty();) {
    const std::string_view rest = text.substr(at);
    const AddedToken* token = first_pairs_[first_pair(rest)] ? longest_at(rest) : nullptr;
    if (token == nullptr) {
      ++at;
      continue;
    }
    size_t start = at, end = at + token->text.size();
    at = end;
    if (token->strip_left && start > done) {
      start -= trailing_space(text.substr(done, start - done));
    }
    if (token->strip_right) end += leading_space(text.substr(end));
    if (start > done) pieces.push_back({text.substr(done, start - done), -1});
    pieces.push_back({text.substr(start, end - start), token->id});
    done = end;
  }
  if (done < text.size()) pieces.push_back({text.substr(done), -1});
}

}  // namespace muster::engine
