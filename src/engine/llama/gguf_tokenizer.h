#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "engine/llama/gguf_file.h"
#include "engine/tokenizer/text_codec.h"

namespace muster::engine::llama {

// The tokenizer in a GGUF file, with lm-eval's rules for special tokens.
class GgufTokenizer final : public TextCodec {
 public:
  // `options` may have add_bos_token and prefix_token_id. The model must outlive the tokenizer.
  static Result<GgufTokenizer> create(const llama_model* model, const GgufFile& file,
                                      const Json& options);

  Result<std::vector<TokenId>> encode(std::string_view text, bool add_special) override;
  Result<std::vector<TokenId>> encode_prompt(std::string_view text) override;
  [[nodiscard]] Status can_decode() const override { return {}; }
  [[nodiscard]] std::string decode(std::span<const TokenId> ids, bool skip_special) const override;
  [[nodiscard]] TokenId end_token() const override { return end_; }
  [[nodiscard]] TokenId prefix_token() const override { return prefix_; }

  [[nodiscard]] TokenId size() const { return size_; }
  // All tokens at which llama.cpp's own programs stop.
  [[nodiscard]] std::vector<TokenId> end_tokens() const;

 private:
  [[nodiscard]] bool starts_with(std::string_view text, TokenId token) const;
  [[nodiscard]] Result<std::vector<TokenId>> encode_text(std::string_view text,
                                                         bool add_special) const;

  const llama_vocab* vocabulary_ = nullptr;
  std::vector<bool> is_special_;
  TokenId size_ = 0, begin_ = -1, end_ = -1, prefix_ = -1;
  bool adds_begin_ = false, adds_end_ = false, adds_space_ = false;
};

}  // namespace muster::engine::llama
