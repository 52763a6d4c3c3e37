#pragma once

#include <string>
#include <string_view>

#include "base/json.h"
#include "host/model/gguf_header.h"
#include "wire/pb.h"

// What a pin states about a model's tokenizer: its chat template, BOS and end tokens, and RoPE's
// positions. Whatever the files do not show stays unset. All inputs are untrusted.
namespace muster::host {

// As llama.cpp reads the file, except that the tokens of fill-in-the-middle end no text.
pb::TokenizerTraits gguf_tokenizer_traits(const GgufHeader& header);

// As transformers reads a directory.
//
//   settings         tokenizer_config.json, or null
//   own_template     chat_template.jinja, or empty
//   tokenizer_start  tokenizer.json up to its vocabulary or further, or empty
//   generation       the model's settings, which have end tokens of their own
pb::TokenizerTraits tokenizer_traits_of(const Json& settings, const std::string& own_template,
                                        std::string_view tokenizer_start,
                                        const pb::Generation& generation);

// Adds the RoPE base and factor of config.json, as far as a GGUF file states them alike.
void add_position_traits(const Json& config, pb::TokenizerTraits& traits);

}  // namespace muster::host
