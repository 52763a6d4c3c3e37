#include "engine/tokenizer/bpe.h"

#include <cstdio>
#include <queue>
#include <string>
#include <tuple>

#include "engine/tokenizer/byte_alphabet.h"
#include "engine/tokenizer/white_space.h"

namespace muster::engine {
namespace {

constexpr size_t kCacheEntries = 1 << 16;
constexpr size_t kCachedBytes = 64;
constexpr std::string_view kWordStart = "▁";  // SentencePiece's symbol for a space.

Status refuse_unless_empty(const Json& model, const char* key) {
  const Json& value = get_or_null(model, key);
  const bool empty = value.is_null() || value == "" || value == false || value == 0.0;
  if (empty) return {};
  return fail(Code::kUnsupported,
              std::string("model.") + key + " = " + value.dump() + " is not implemented");
}

std::string_view pair_key(const std::array<TokenId, 2>& pair) {
  return {reinterpret_cast<const char*>(pair.data()), sizeof pair};
}

std::string_view view_of(const Json& text) { return text.get_ref<const std::string&>(); }

// A merge is ["a", "b"], or "a b" in older files.
Result<std::array<std::string_view, 2>> parts_of_merge(const Json& entry) {
  if (entry.is_array() && entry.size() == 2 && entry[0].is_string() && entry[1].is_string()) {
    return std::array{view_of(entry[0]), view_of(entry[1])};
  }
  const std::string_view text = entry.is_string() ? view_of(entry) : "";
  const size_t space = text.find(' ');
  if (space == std::string_view::npos || space != text.rfind(' ')) {
    return fail(Code::kDataLoss, "model.merges: not a pair");
  }
  return std::array{text.substr(0, space), text.substr(space + 1)};
}

}  // namespace

Result<Bpe> Bpe::load(const Json& model, Alphabet alphabet) {
  // Older files do not say what they are: a model with merges is BPE.
  const Json& type = get_or_null(model, "type");
  const bool is_bpe = type == "BPE" || (type.is_null() && get_or_null(model, "merges").is_array());
  if (!is_bpe) {
    return fail(Code::kUnsupported, "model.type = " + type.dump() + "; only BPE is read");
  }
  for (const char* key : {"dropout", "continuing_subword_prefix", "end_of_word_suffix"}) {
    MUSTER_TRY_STATUS(refuse_unless_empty(model, key));
  }
  Bpe bpe;
  bpe.alphabet_ = alphabet;
  bpe.ignore_merges_ = get_or_null(model, "ignore_merges") == true;
  MUSTER_TRY(bpe.vocabulary_, Vocabulary::load(get_or_null(model, "vocab")));
  MUSTER_TRY_STATUS(bpe.load_symbols(model));
  MUSTER_TRY_STATUS(bpe.load_merges(get_or_null(model, "merges")));
  bpe.cuts_words_ = alphabet == Alphabet::kCharacters && !bpe.ignore_merges_ &&
                    bpe.vocabulary_.has_unique_ids() && bpe.vocabulary_.find(kWordStart) >= 0;
  return bpe;
}

Status Bpe::load_symbols(const Json& model) {
  const bool has_fallback = get_or_null(model, "byte_fallback") == true;
  for (unsigned byte = 0; byte < 256; ++byte) {
    const std::string itself(1, static_cast<char>(byte));
    byte_ids_[byte] =
        vocabulary_.find(alphabet_ == Alphabet::kBytes ? byte_alphabet()[byte] : itself);
    char name[8];
    std::snprintf(name, sizeof name, "<0x%02X>", byte);
    fallback_ids_[byte] = has_fallback ? vocabulary_.find(name) : -1;
  }
  fuses_unknown_ = get_or_null(model, "fuse_unk") == true;
  const Json& unknown = get_or_null(model, "unk_token");
  if (!unknown.is_string()) return {};
  unknown_ = vocabulary_.find(view_of(unknown));
  if (unknown_ >= 0 || alphabet_ == Alphabet::kBytes) return {};
  return fail(Code::kUnsupported, "model.unk_token = " + unknown.dump() + " is not in model.vocab");
}

Status Bpe::load_merges(const Json& merges) {
  if (!merges.is_array()) return fail(Code::kDataLoss, "model.merges must be a list");
  pairs_.reserve(merges.size());
  merges_.reserve(merges.size());
  int32_t rank = 0;
  for (const Json& entry : merges) {
    MUSTER_TRY(const auto parts, parts_of_merge(entry));
    MUSTER_TRY_STATUS(add_merge(parts[0], parts[1], rank++));
  }
  return {};
}

Status Bpe::add_merge(std::string_view left, std::string_view right, int32_t rank) {
  const TokenId a = vocabulary_.find(left), b = vocabulary_.find(right);
  const TokenId merged = vocabulary_.find(std::string(left).append(right));
  if (a < 0 || b < 0 || merged < 0) {
    return fail(Code::kDataLoss, "model.merges: '" + std::string(left) + " " + std::string(right) +
                                     "' is not made of vocabulary entries");
  }
  // A pair that is listed twice has the later rank.
  const size_t number = pairs_.insert(pair_key({a, b}));
  merges_.resize(pairs_.size());
  merges_[number] = {rank, merged};
  if (!left.empty() && right.starts_with(kWordStart)) {
    joins_next_word_.set(static_cast<unsigned char>(left.back()));
  }
  return {};
}

const Bpe::Merge* Bpe::find_merge(TokenId left, TokenId right) const {
  const size_t number = pairs_.find(pair_key({left, right}));
  return number == StringTable::kAbsent ? nullptr : &merges_[number];
}

TokenId Bpe::character_id(std::string_view character) const {
  return character.size() == 1 ? byte_ids_[static_cast<unsigned char>(character[0])]
                               : vocabulary_.find(character);
}

// SentencePiece tokenizers pass a whole text as one pre-token, which no cache would hold. The text
// can be cut before U+2581 without changing an id, if the previous character is a symbol and no
// merge joins a token that ends with it to one that starts with U+2581.
size_t Bpe::word_end(std::string_view text) const {
  for (size_t at = text.find(kWordStart, 1); at != std::string_view::npos;
       at = text.find(kWordStart, at + 1)) {
    const bool may_join = joins_next_word_[static_cast<unsigned char>(text[at - 1])];
    if (!may_join && character_id(last_character(text.substr(0, at))) >= 0) return at;
  }
  return text.size();
}

void Bpe::encode(std::string_view pre_token, std::vector<TokenId>& out) {
  while (!pre_token.empty()) {
    const size_t end = cuts_words_ ? word_end(pre_token) : pre_token.size();
    encode_cached(pre_token.substr(0, end), out);
    pre_token.remove_prefix(end);
  }
}

void Bpe::encode_cached(std::string_view word, std::vector<TokenId>& out) {
  if (word.size() > kCachedBytes) return encode_word(word, out);
  size_t number = cache_.words.find(word);
  if (number == StringTable::kAbsent) {
    if (cache_.words.size() >= kCacheEntries) cache_ = {};
    number = cache_.words.insert(word);
    encode_word(word, cache_.ids);
    cache_.offsets.push_back(static_cast<uint32_t>(cache_.ids.size()));
  }
  for (size_t i = cache_.offsets[number]; i < cache_.offsets[number + 1]; ++i) {
    out.push_back(cache_.ids[i]);
  }
}

void Bpe::encode_word(std::string_view word, std::vector<TokenId>& out) const {
  if (ignore_merges_) {
    const TokenId whole = alphabet_ == Alphabet::kBytes ? vocabulary_.find(to_byte_letters(word))
                                                        : vocabulary_.find(word);
    if (whole >= 0) return out.push_back(whole);
  }
  merge(first_symbols(word), out);
}

// A character without a token becomes its bytes' tokens, else the unknown token, else nothing. As
// in the tokenizers library, a pending unknown token comes after any fallback bytes that follow it.
std::vector<TokenId> Bpe::first_symbols(std::string_view word) const {
  const bool is_bytes = alphabet_ == Alphabet::kBytes;
  std::vector<TokenId> ids;
  ids.reserve(word.size());
  bool has_pending = false;
  while (!word.empty()) {
    const std::string_view unit = is_bytes ? word.substr(0, 1) : first_character(word);
    word.remove_prefix(unit.size());
    if (const TokenId id = character_id(unit); id >= 0) {
      if (has_pending) ids.push_back(unknown_);
      has_pending = false;
      ids.push_back(id);
      continue;
    }
    const std::string character = is_bytes ? to_byte_letters(unit) : std::string(unit);
    if (append_fallback(character, ids) || unknown_ < 0) continue;
    if (has_pending && !fuses_unknown_) ids.push_back(unknown_);
    has_pending = true;
  }
  if (has_pending) ids.push_back(unknown_);
  return ids;
}

bool Bpe::append_fallback(std::string_view character, std::vector<TokenId>& out) const {
  for (const unsigned char byte : character) {
    if (fallback_ids_[byte] < 0) return false;
  }
  for (const unsigned char byte : character) out.push_back(fallback_ids_[byte]);
  return true;
}

// The symbols form a doubly linked list; a heap holds the possible merges, stale ones included
// (recognised because their left symbol has changed).
void Bpe::merge(const std::vector<TokenId>& first, std::vector<TokenId>& out) const {
  struct Symbol {
    TokenId id;
    int32_t previous, next;  // -1 at the ends; id -1 once merged away.
  };
  struct Candidate {
    int32_t rank, left;
    TokenId left_id, right_id, merged;
    bool operator>(const Candidate& o) const {
      return std::tie(rank, left) > std::tie(o.rank, o.left);
    }
  };
  std::vector<Symbol> symbols;
  symbols.reserve(first.size());
  for (const TokenId id : first) {
    const auto at = static_cast<int32_t>(symbols.size());
    symbols.push_back({id, at - 1, at + 1});
  }
  if (symbols.empty()) return;
  symbols.back().next = -1;
  const auto count = static_cast<int32_t>(symbols.size());
  std::priority_queue<Candidate, std::vector<Candidate>, std::greater<>> heap;
  auto consider = [&](int32_t left) {
    if (left < 0 || symbols[left].next < 0) return;
    const TokenId a = symbols[left].id, b = symbols[symbols[left].next].id;
    if (const Merge* found = find_merge(a, b)) heap.push({found->rank, left, a, b, found->merged});
  };
  for (int32_t i = 0; i < count; ++i) consider(i);
  while (!heap.empty()) {
    const Candidate best = heap.top();
    heap.pop();
    Symbol& left = symbols[best.left];
    if (left.id != best.left_id || left.next < 0) continue;
    Symbol& right = symbols[left.next];
    if (right.id != best.right_id) continue;
    left.id = best.merged;
    right.id = -1;
    left.next = right.next;
    if (left.next >= 0) symbols[left.next].previous = best.left;
    consider(left.previous);
    consider(best.left);
  }
  for (const Symbol& symbol : symbols) {
    if (symbol.id >= 0) out.push_back(symbol.id);
  }
}

}  // namespace muster::engine
