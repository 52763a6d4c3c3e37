#pragma once

#include <string>
#include <string_view>

#include "base/json.h"
#include "base/result.h"

namespace muster::engine {

// Replaces every occurrence of one text with another, from left to right.
struct Replacement {
  // Limits how much a step can lengthen a text.
  static constexpr size_t kMaxBytes = 16;

  // Reads a "Replace" step of a normalizer or decoder. kUnsupported for a regular expression, for
  // empty texts and for content above kMaxBytes.
  static Result<Replacement> load(const Json& step);
  [[nodiscard]] std::string apply(std::string_view text) const;

  std::string from, to;  // `from` is not empty.
};

// A "Metaspace" step of a pre-tokenizer or decoder. It writes spaces as a visible character.
struct Metaspace {
  // Which pieces get that character in front, unless they start with it.
  enum class Prepend { kAlways, kFirst, kNever };

  // kUnsupported names a field that is not valid.
  static Result<Metaspace> load(const Json& step);

  std::string character;
  Prepend prepend = Prepend::kAlways;
  bool splits = true;  // Before each occurrence of the character.
};

// Whether `value` is a string of exactly one character.
bool is_one_character(const Json& value);

}  // namespace muster::engine
