#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/file.h"
#include "base/result.h"
#include "engine/tokenizer/added_tokens.h"
#include "engine/tokenizer/bpe.h"
#include "engine/tokenizer/detokenizer.h"
#include "engine/tokenizer/normalizer.h"
#include "engine/tokenizer/pre_tokenizer.h"
#include "engine/tokenizer/text_codec.h"
#include "engine/tokenizer/tokenizer_files.h"

namespace muster::engine {

// Text to token ids, as Hugging Face's tokenizers library does it from the same tokenizer.json:
// added tokens are cut out, the rest is normalised, split by the pre-tokenizers and merged by BPE.
// It reads byte-level and SentencePiece BPE. A setting that is not implemented is an error that
// names it (kUnsupported).
class Tokenizer final : public TextCodec {
 public:
  // Reads a model directory's tokenizer.json and the files beside it (tokenizer_files.h).
  // Unless `other` is empty, the tokenizer in that directory replaces the model's.
  // As in transformers, either value of `add_bos_token` replaces the post-processor: a text then
  // gets only the begin token, or nothing.
  static Result<Tokenizer> load(const Path& model, const Path& other = {},
                                std::optional<bool> add_bos_token = {});

  // As TokenizerFiles::note.
  [[nodiscard]] const std::string& note() const { return note_; }

  Result<std::vector<TokenId>> encode(std::string_view text, bool add_special) override;
  Result<std::vector<TokenId>> encode_prompt(std::string_view text) override;
  [[nodiscard]] Status can_decode() const override { return decoding_; }
  [[nodiscard]] std::string decode(std::span<const TokenId> ids, bool skip_special) const override;
  [[nodiscard]] TokenId end_token() const override { return end_token_; }
  [[nodiscard]] TokenId prefix_token() const override { return prefix_token_; }

  // Of the bytes of the files that it was read from.
  [[nodiscard]] const Digest& digest() const { return digest_; }

 private:
  Status load_pipeline(const Json& settings);
  Status load_added_tokens(std::vector<AddedToken> tokens);
  Status load_post_processor(const Json& settings);
  Status load_decoder(const TokenizerFiles& files);
  Status load_special_tokens(const TokenizerFiles& files);
  Result<std::vector<TokenId>> encode_text(std::string_view text, bool add_special);
  Status encode_plain(std::string_view text, bool is_first, std::vector<TokenId>& out);

  Bpe bpe_;
  AddedTokens raw_added_, normalized_added_;
  std::map<std::string, TokenId> added_ids_;
  std::map<TokenId, std::string> added_texts_;  // As decode() sees them.
  std::set<std::string, std::less<>> special_texts_;
  Normalizer normalizer_;
  PreTokenizer pre_tokenizer_;
  Detokenizer detokenizer_;
  Status decoding_;
  std::vector<std::string_view> pieces_;
  std::vector<TokenId> before_, after_;  // What the post-processor puts around a text.
  TokenId prefix_token_ = -1, end_token_ = -1;
  std::optional<std::string> prefix_text_;
  std::string begin_text_;
  std::string note_;
  Digest digest_;
};

}  // namespace muster::engine
