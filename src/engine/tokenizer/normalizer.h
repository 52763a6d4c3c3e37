#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "engine/tokenizer/replacement.h"

namespace muster::engine {

// The "normalizer" of tokenizer.json: NFC, and at most one Prepend and one Replace, in any order.
class Normalizer {
 public:
  // kUnsupported names a setting that is not implemented.
  static Result<Normalizer> load(const Json& settings);

  // `text` is valid UTF-8. The result is empty only if `text` is.
  [[nodiscard]] Result<std::string> apply(std::string_view text) const;
  [[nodiscard]] bool empty() const { return steps_.empty(); }

 private:
  enum class Step { kNfc, kPrepend, kReplace };
  Status add(const Json& settings);

  std::vector<Step> steps_;
  std::string prefix_;
  Replacement replacement_;
};

}  // namespace muster::engine
