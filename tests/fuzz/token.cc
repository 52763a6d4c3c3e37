// A token's word (identity/token.h), as people copy it. One that is read is the same word again,
// and its id can stand in a name; any other letter makes it none.
#include "identity/token.h"
#include "base/check.h"
#include "base/hex.h"
#include "input.h"
#include "target.h"

namespace muster::fuzz::token_target {
namespace {

std::string refusal_of(const std::string& word) {
  const auto token = identity::Token::parse(word);
  MUSTER_CHECK(!token);
  return token.error().message;
}

// Always one of the same sentences: nothing of a secret is in them.
bool is_a_sentence(const std::string& message) {
  static const std::string damaged = refusal_of("");
  static const std::string mistyped = [] {
    std::string word = identity::Token::make(sha256("a")).word();
    word[10] = word[10] == 'A' ? 'B' : 'A';
    return refusal_of(word);
  }();
  return message == damaged || message == mistyped;
}

void look(std::string_view word) {
  const auto token = identity::Token::parse(word);
  if (!token) {
    MUSTER_CHECK(token.error().code == Code::kInvalidArgument);
    MUSTER_CHECK(is_a_sentence(token.error().message));
    return;
  }
  MUSTER_CHECK(token->word() == word);
  MUSTER_CHECK(is_hex(token->id, 16) && token->secret.size() == 16);
  const identity::Token other{token->id, std::string(16, '\0'), token->authority};
  MUSTER_CHECK((other.hash() == token->hash()) == (other.secret == token->secret));
}

// Of the next 56 bytes.
identity::Token take_token(Input& input) {
  const auto take = [&](size_t size) {
    std::string bytes(input.take(size));
    bytes.resize(size);
    return bytes;
  };
  return {to_hex(take(8)), take(16), *Digest::from_bytes(take(32))};
}

}  // namespace

// No change of a word gets past its checksum: so every other input is what a good word is made of,
// and letters that are then typed over it.
void run(std::string_view bytes) {
  Input input(bytes);
  if (input.below(2) == 0) return look(input.rest());
  const identity::Token made = take_token(input);
  std::string word = made.word();
  const auto read = identity::Token::parse(word);
  MUSTER_CHECK(read && read->id == made.id && read->secret == made.secret &&
               read->authority == made.authority);
  const size_t at = input.below(word.size());
  look(word.replace(at, input.rest().size(), input.rest()));
}

std::vector<std::string> seeds() {
  const std::string plain(1, '\0'), parts(56, '\xFF');
  Input input(parts);
  const std::string word = take_token(input).word();
  return {plain + word, plain + word.substr(0, 40), plain + word + word, "\x01" + parts,
          "\x01" + parts + "\x10-"};
}

std::vector<std::string> words() { return {"muster_", "-", "_", "=", "A"}; }

const Registration kRegistration("token", {run, seeds, words});

}  // namespace muster::fuzz::token_target
