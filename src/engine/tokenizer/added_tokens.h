#pragma once

#include <bitset>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "engine/tokenizer/vocabulary.h"

namespace muster::engine {

struct AddedToken {
  std::string text;
  TokenId id = -1;                               // -1: the files do not state it.
  bool strip_left = false, strip_right = false;  // Takes the white space beside it along.
  bool normalized = false;  // Looked for in the normalised text, in its own normalised form.
  bool single_word = false;
  // The tokenizers library keeps these two when a token is added again with other flags.
  bool special = false;
  bool decodes_normalized = false;
};

// The "added_tokens" list of tokenizer.json. kDataLoss for an entry without text or id.
Result<std::vector<AddedToken>> read_added_tokens(const Json& list);

// Tokens that are cut out of a text before anything else sees it: "<|endoftext|>", runs of spaces.
// Leftmost match first, the longest of those that begin there.
class AddedTokens {
 public:
  struct Piece {
    std::string_view text;
    TokenId id = -1;  // -1: plain text, still to be encoded.
  };

  AddedTokens() = default;
  // No text is empty. Of tokens with the same text, the last one counts.
  explicit AddedTokens(std::vector<AddedToken> tokens);

  // Of valid UTF-8.
  void split(std::string_view text, std::vector<Piece>& pieces) const;

 private:
  [[nodiscard]] const AddedToken* longest_at(std::string_view rest) const;

  std::vector<AddedToken> tokens_;  // Sorted by text.
  std::bitset<65536> first_pairs_;  // The first two bytes of any text that starts with a token.
};

}  // namespace muster::engine
