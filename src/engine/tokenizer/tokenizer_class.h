#pragma once

#include <map>
#include <string>

#include "base/json.h"
#include "base/result.h"

namespace muster::engine {

// The class that transformers' AutoTokenizer reads tokenizer.json with. Only kGeneric follows the
// file. The others take its vocabulary, merges and post-processor, and bring their own pipeline.
enum class TokenizerClass { kGeneric, kGpt2, kGptNeoX, kQwen2, kQwen35, kLlama, kGemma };

// Chooses by tokenizer_config.json (`config`) and config.json (`model`). `mentions_byte_level`:
// the text of tokenizer.json contains "ByteLevel", with the quotes. kUnsupported names the file and
// the key if the class or the model type is not known here.
Result<TokenizerClass> choose_tokenizer_class(const Json& config, const Json& model,
                                              bool mentions_byte_level);

// The special tokens that a class has unless the files name others, such as "bos_token". An empty
// text means that the class has none, even if the padding in tokenizer.json names one.
std::map<std::string, std::string> default_special_tokens(TokenizerClass type);

// Replaces the parts of tokenizer.json (`settings`) that the class ignores.
Status rebuild_pipeline(TokenizerClass type, const Json& config, const std::string& unknown_token,
                        Json& settings);

// The kUnsupported error for one key of one of a tokenizer's files.
Error unsupported_setting(const char* file, const std::string& key, const Json& value);

}  // namespace muster::engine
