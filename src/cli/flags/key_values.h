#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::cli {

// One argument of an lm-eval flag such as --model_args.
struct KeyValue {
  std::string key;
  std::string value;       // Without its quotes. JSON's null is "None".
  bool is_quoted = false;  // A quoted value is a string, even if it reads "True" or "None".

  [[nodiscard]] bool is_none() const;
  // True, False, 1 or 0 in any letter case; otherwise nothing.
  [[nodiscard]] std::optional<bool> as_bool() const;
  [[nodiscard]] std::optional<uint32_t> as_whole_number() const;
  // A word from which parse_key_values() reads this argument.
  [[nodiscard]] std::string word() const;
};

// Splits words that are JSON objects or lists of key=value. Each key is returned once, at the
// position where it first appeared and with its last value. kUnsupported: a word is malformed.
Result<std::vector<KeyValue>> parse_key_values(const std::vector<std::string>& words);

// Removes an argument from `words`. Malformed words stay as they are, for their own parser's error.
std::optional<KeyValue> take_key_value(std::string_view key, std::vector<std::string>& words);

}  // namespace muster::cli
