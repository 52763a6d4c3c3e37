#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// How GGUF files are named.
namespace muster::eval {

// The paths of all parts, in order, if `path` ends like "-00002-of-00003.gguf". Otherwise `path`.
std::vector<std::string> gguf_parts(const std::string& path);

// A tag, such as ":Q4_K_M", takes the place of gguf_file= until the model is pinned.
inline bool is_gguf_tag(std::string_view gguf_file) { return gguf_file.starts_with(':'); }

struct TaggedModel {
  std::string model;      // With its revision.
  std::string gguf_file;  // A tag, a path that ends in ".gguf", or empty.
};

// Splits "ORG/NAME:Q4_K_M" or "ORG/NAME:FILE.gguf". "@REVISION" may precede or follow the tag. It
// does not check the model's name.
TaggedModel split_gguf_tag(const std::string& typed);

// Whether the file is a vision projector, an importance matrix or a draft head, by its name.
bool is_gguf_companion(const std::string& path);

// The files among `paths` that are language models by their names. Of a split file, the first part.
std::vector<std::string> gguf_models_among(const std::vector<std::string>& paths);

// Whether the file has the tag only as part of a longer one, such as UD-Q4_K_M for Q4_K_M.
bool is_gguf_variant(const std::string& path, const std::string& tag);

// The one model among a repository's `paths` that has the tag as a word, in any case. A variant
// counts only if nothing else matches. kUnsupported lists the choices if there is none, or several.
Result<std::string> find_gguf_file(const std::vector<std::string>& paths, const std::string& tag);

}  // namespace muster::eval
