#include "cli/output/marked_text.h"

#include <algorithm>

#include "base/printable.h"
#include "eval/images/markers.h"

namespace muster::cli {
namespace {

size_t character_start(std::string_view text, size_t at) {
  constexpr int kLongestContinuation = 3;
  const auto continues = [&] { return (static_cast<unsigned char>(text[at]) & 0xC0U) == 0x80U; };
  for (int i = 0; i < kLongestContinuation && at > 0 && at < text.size() && continues(); ++i) --at;
  return at;
}

}  // namespace

std::string marked_excerpt(std::string_view text, const pb::Grade& grade, size_t bytes) {
  const bool is_marked = grade.begin() < grade.end() && grade.end() <= text.size();
  if (!is_marked && eval::find_image_marker(text))
    return marked_excerpt(eval::replace_image_markers(text, eval::kImageLabel), {}, bytes);
  const size_t begin = character_start(text, is_marked ? grade.begin() : text.size());
  const size_t end = character_start(text, is_marked ? grade.end() : text.size());
  const size_t last = character_start(text, std::min(text.size(), end + bytes / 4));
  const size_t first = character_start(text, begin - std::min(begin, bytes - bytes / 4));
  const auto part = [&](size_t from, size_t to) {
    return printable(text.substr(from, to - from), 2 * bytes);
  };
  return (first > 0 ? "…" : "") + part(first, begin) +
         (is_marked ? "»" + part(begin, end) + "«" : "") + part(end, last) +
         (last < text.size() ? "…" : "");
}

std::string question_excerpt(const results::ListedQuestion& question, size_t bytes) {
  const std::string text = eval::replace_image_markers(question.within(bytes), eval::kImageLabel);
  return printable(text, 2 * text.size());
}

}  // namespace muster::cli
