#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace muster::engine {

// Each incomplete character and each stray byte becomes one U+FFFD.
std::string repaired_utf8(std::string_view bytes);

// The "decoder" of tokenizer.json: joins the texts of tokens into one text. It implements
// ByteLevel, ByteFallback, Fuse, Metaspace, one Replace, and Strip at the start of a token.
class Detokenizer {
 public:
  using Texts = std::vector<std::string>;

  // kUnsupported names a setting that is not implemented. At most 32 steps.
  static Result<Detokenizer> load(const Json& settings);

  // The texts and the result are valid UTF-8.
  [[nodiscard]] std::string join(Texts texts) const;

 private:
  Status add(const Json& settings);

  std::vector<std::function<Texts(Texts)>> steps_;
  bool has_replace_ = false;
  std::string separator_;  // A space if there is no decoder.
};

}  // namespace muster::engine
