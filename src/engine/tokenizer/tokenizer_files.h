#pragma once

#include <string>
#include <vector>

#include "base/digest.h"
#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "engine/tokenizer/added_tokens.h"

namespace muster::engine {

// What the files of a model directory say of its tokenizer when they are taken together, as
// AutoTokenizer of the reference takes them: tokenizer.json, and what tokenizer_config.json,
// special_tokens_map.json, added_tokens.json and config.json change of it.
struct TokenizerFiles {
  Json settings;  // tokenizer.json with all changes made, except to added_tokens.
  std::vector<AddedToken> added_tokens;  // In the order in which new ones get their ids.
  std::string begin, end;  // Texts of the begin and the end token; empty: none is named.
  Digest digest;           // Of the bytes of all these files.
  Status decoding;         // kUnsupported names a setting of decode() that is not implemented.
  std::string note;        // A defect that transformers warns about; may be empty.
};

// kNotFound without tokenizer.json; kUnsupported names the file and the key of what is not
// implemented, since leaving it out would give other ids. For a separate tokenizer, the digest also
// covers the config.json of `other_model`.
Result<TokenizerFiles> read_tokenizer_files(const Path& directory, const Path& other_model = {});

}  // namespace muster::engine
