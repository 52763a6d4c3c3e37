#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "engine/tokenizer/string_table.h"
#include "engine/tokenizer/vocabulary.h"

namespace muster::engine {

// Byte-pair encoding. Turns one pre-token into token ids by merging the adjacent pair of lowest
// rank, leftmost first, until no pair is in the merge list.
//
// Source: Sennrich et al., ACL 2016, as Hugging Face's tokenizers apply it.
class Bpe {
 public:
  // The symbols that merging starts from.
  enum class Alphabet {
    kBytes,       // GPT-2: the vocabulary is written in the letters of byte_alphabet.h.
    kCharacters,  // SentencePiece. Pre-tokens must be valid UTF-8.
  };

  // From the "model" object of tokenizer.json. kUnsupported names a setting this class does not
  // implement; kDataLoss a merge whose parts or result are not in the vocabulary.
  static Result<Bpe> load(const Json& model, Alphabet alphabet);

  // Appends the ids of `pre_token`. Caches short words, so it is not safe for two threads.
  // Cost: n log n in the pre-token's bytes.
  void encode(std::string_view pre_token, std::vector<TokenId>& out);

  [[nodiscard]] const Vocabulary& vocabulary() const { return vocabulary_; }

 private:
  struct Merge {
    int32_t rank;
    TokenId merged;
  };
  struct Cache {
    StringTable words;
    std::vector<TokenId> ids;
    std::vector<uint32_t> offsets = {0};  // Word n has ids[offsets[n]] up to ids[offsets[n + 1]].
  };

  Status load_symbols(const Json& model);
  Status load_merges(const Json& merges);
  Status add_merge(std::string_view left, std::string_view right, int32_t rank);
  [[nodiscard]] const Merge* find_merge(TokenId left, TokenId right) const;
  [[nodiscard]] TokenId character_id(std::string_view character) const;
  [[nodiscard]] size_t word_end(std::string_view text) const;
  void encode_cached(std::string_view word, std::vector<TokenId>& out);
  void encode_word(std::string_view word, std::vector<TokenId>& out) const;
  [[nodiscard]] std::vector<TokenId> first_symbols(std::string_view word) const;
  bool append_fallback(std::string_view character, std::vector<TokenId>& out) const;
  void merge(const std::vector<TokenId>& first, std::vector<TokenId>& out) const;

  Alphabet alphabet_ = Alphabet::kBytes;
  Vocabulary vocabulary_;
  StringTable pairs_;          // The bytes of two ids.
  std::vector<Merge> merges_;  // By the number in pairs_.
  // In these three, -1 means that there is no such token.
  std::array<TokenId, 256> byte_ids_{};      // The symbols that are one byte of the text.
  std::array<TokenId, 256> fallback_ids_{};  // "<0x00>" to "<0xFF>", with byte_fallback.
  TokenId unknown_ = -1;
  bool fuses_unknown_ = false;
  bool ignore_merges_ = false;  // A pre-token that is a whole entry is taken as it is.
  bool cuts_words_ = false;     // See word_end().
  // The last bytes of the tokens that merge with a token that starts with U+2581.
  std::bitset<256> joins_next_word_;
  Cache cache_;  // Bounded, emptied when full.
};

}  // namespace muster::engine
