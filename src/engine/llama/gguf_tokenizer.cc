#include "engine/llama/gguf_tokenizer.h"

#include <cstdint>

#include "base/guarded.h"
#include "base/printable.h"
#include "engine/tokenizer/detokenizer.h"

namespace muster::engine::llama {

Result<GgufTokenizer> GgufTokenizer::create(const llama_model* model, const GgufFile& file,
                                            const Json& options) {
  GgufTokenizer made;
  const llama_vocab* vocabulary = made.vocabulary_ = LLAMA(llama_model_get_vocab)(model);
  if (LLAMA(llama_vocab_type)(vocabulary) == LLAMA_VOCAB_TYPE_NONE) {
    return fail(Code::kUnsupported, file.parts.front().string() + ": the file has no tokenizer");
  }
  made.size_ = LLAMA(llama_vocab_n_tokens)(vocabulary);
  if (file.names_begin_token) made.begin_ = LLAMA(llama_vocab_bos)(vocabulary);
  if (file.names_end_token) made.end_ = LLAMA(llama_vocab_eos)(vocabulary);
  made.is_special_ = file.is_special;
  made.is_special_.resize(made.size_);
  const int64_t prefix =
      get_int(options, "prefix_token_id").value_or(made.begin_ >= 0 ? made.begin_ : made.end_);
  if (prefix >= made.size_) {
    return fail(Code::kUnsupported, "prefix_token_id is " + std::to_string(prefix) +
                                        ", but the tokenizer has only " +
                                        std::to_string(made.size_) + " tokens");
  }
  made.prefix_ = static_cast<TokenId>(prefix);
  const Result<bool> adds = get_bool(options, "add_bos_token");
  made.adds_begin_ = made.begin_ >= 0 && adds.value_or(LLAMA(llama_vocab_get_add_bos)(vocabulary));
  made.adds_end_ =
      made.end_ >= 0 && adds.value_or(true) && LLAMA(llama_vocab_get_add_eos)(vocabulary);
  MUSTER_TRY(const auto letter, made.encode_text("a", false));
  made.adds_space_ = made.decode(letter, false) == " a";
  return made;
}

Result<std::vector<TokenId>> GgufTokenizer::encode(std::string_view text, bool add_special) {
  return encode_text(text, add_special && !starts_with(text, prefix_));
}

Result<std::vector<TokenId>> GgufTokenizer::encode_prompt(std::string_view text) {
  return encode_text(text, !starts_with(text, begin_));
}

// llama_detokenize() is not used, because it removes the spaces before punctuation.
std::string GgufTokenizer::decode(std::span<const TokenId> ids, bool skip_special) const {
  std::string text;
  for (const TokenId id : ids) {
    if (id < 0 || id >= size_ || (skip_special && (is_special_[id] || id == end_))) continue;
    const size_t start = text.size();
    const auto write = [&] {
      const auto room = static_cast<int32_t>(text.size() - start);
      return LLAMA(llama_token_to_piece)(vocabulary_, id, text.data() + start, room, 0, true);
    };
    text.resize(start + static_cast<size_t>(-write()));  // Without room, it returns minus the size.
    write();
  }
  return repaired_utf8(std::string_view(text).substr(adds_space_ && text.starts_with(' ') ? 1 : 0));
}

std::vector<TokenId> GgufTokenizer::end_tokens() const {
  std::vector<TokenId> ends;
  for (TokenId id = 0; id < size_; ++id) {
    if (LLAMA(llama_vocab_is_eog)(vocabulary_, id)) ends.push_back(id);
  }
  return ends;
}

bool GgufTokenizer::starts_with(std::string_view text, TokenId token) const {
  const std::string start = decode({&token, 1}, false);
  return !start.empty() && text.starts_with(start);
}

Result<std::vector<TokenId>> GgufTokenizer::encode_text(std::string_view text,
                                                        bool add_special) const {
  if (!is_utf8(text)) return fail(Code::kDataLoss, "a text to encode is not UTF-8");
  return guarded([&]() -> Result<std::vector<TokenId>> {
    std::vector<TokenId> ids(text.size() + 1);
    const auto tokenize = [&] {
      return LLAMA(llama_tokenize)(vocabulary_, text.data(), static_cast<int32_t>(text.size()),
                                   ids.data(), static_cast<int32_t>(ids.size()), false, true);
    };
    const int64_t count = tokenize();
    ids.resize(static_cast<size_t>(std::abs(count)));
    if (count < 0) tokenize();
    if (add_special && adds_begin_) ids.insert(ids.begin(), begin_);
    if (add_special && adds_end_) ids.push_back(end_);
    return ids;
  });
}

}  // namespace muster::engine::llama
