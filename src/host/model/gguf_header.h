#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"

// Reads the header of a GGUF file without llama.cpp. All inputs are untrusted.
// Format: https://github.com/ggml-org/ggml/blob/master/docs/gguf.md
namespace muster::host {

struct GgufHeader {
  // The metadata that is not an array. A float is kept as its bits, and a text need not be UTF-8.
  std::map<std::string, uint64_t> numbers;
  std::map<std::string, std::string> texts;
  std::map<std::string, std::vector<uint64_t>> per_layer;  // The short arrays about attention.
  std::vector<std::string> tokens, merges;
  std::vector<float> token_scores;          // Of a SentencePiece tokenizer.
  std::vector<uint8_t> token_types;         // One for each token.
  std::vector<uint32_t> suppressed_tokens;  // The model must not generate them.
  uint64_t parameters = 0;                  // At most kMaxParameterCount.
  uint64_t min_file_bytes = 0;  // Where the last tensor ends, or starts if its type is unknown.

  [[nodiscard]] std::optional<uint64_t> number(const std::string& key) const;
  [[nodiscard]] std::string text(const std::string& key) const;  // Empty if it is absent.
  // The id of the token with a role such as "bos", if the vocabulary has it.
  [[nodiscard]] std::optional<uint32_t> token_id(const std::string& role) const;
  [[nodiscard]] bool is_control(size_t id) const;
};

// Nothing if `start` ends within the header. kDataLoss unless it is GGUF, version 2 or 3.
Result<std::optional<GgufHeader>> parse_gguf_header(std::string_view start);

// "a vision projector (mmproj)" or the like for a file that only accompanies a model. Else empty.
std::string gguf_companion_kind(const GgufHeader& header);

// kUnsupported says what the file is, if its metadata shows that it is no causal language model.
Status check_gguf_kind(const GgufHeader& header);

// The chat templates, special tokens and added tokens, in the form of a tokenizer_config.json.
// Texts that are not UTF-8 are left out.
Json gguf_tokenizer_config(const GgufHeader& header);

}  // namespace muster::host
