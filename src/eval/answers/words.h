#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// Splits a text into words that can be compared.
namespace muster::eval::answers {

struct Word {
  // Without case, accents or thousands separators. A number is in digits, and keeps its sign and
  // decimals. In scripts without spaces, such as Chinese, each character is a word.
  std::string plain;
  std::string_view text;
};
using Words = std::vector<Word>;

// The first `max_count` words, without punctuation, markup, the numbers of a list, or "the".
// Bytes that are not UTF-8 separate words.
Words words_of(std::string_view text, size_t max_count = SIZE_MAX);

// " first second ", so that searching one such string in another finds whole words.
std::string joined(std::span<const Word> words);
// Whether `part` occurs in `whole`, in linear time.
bool has_run(std::string_view whole, std::string_view part);

// The text from the first word to the last.
std::string_view extent(std::span<const Word> words);

}  // namespace muster::eval::answers
