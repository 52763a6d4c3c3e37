#include "results/text_excerpt.h"

#include "eval/images/markers.h"

namespace muster::results {
namespace {

bool begins_a_character(std::string_view text, size_t at) {
  return at == text.size() || (static_cast<unsigned char>(text[at]) & 0xC0U) != 0x80U;
}

}  // namespace

bool has_span_in(const pb::Grade& grade, std::string_view text) {
  return grade.begin() < grade.end() && grade.end() <= text.size() &&
         begins_a_character(text, grade.begin()) && begins_a_character(text, grade.end());
}

std::string first_bytes_of(std::string_view text, size_t most) {
  if (text.size() <= most) return std::string(text);
  most = eval::outside_image_marker(text, most);
  while (most > 0 && !begins_a_character(text, most)) --most;
  return std::string(text.substr(0, most)) + "…";
}

std::string last_bytes_of(std::string_view text, size_t most) {
  if (text.size() <= most) return std::string(text);
  size_t from = eval::outside_image_marker(text, text.size() - most);
  while (!begins_a_character(text, from)) ++from;
  return "…" + std::string(text.substr(from));
}

Json marked_text_json(const pb::Grade& grade, std::string_view text, const ExcerptBytes& most) {
  const bool has_span = has_span_in(grade, text);
  const size_t begin = has_span ? grade.begin() : text.size(),
               end = has_span ? grade.end() : text.size();
  const std::string_view before = text.substr(0, begin), answer = text.substr(begin, end - begin),
                         after = text.substr(end);
  return {{"before", last_bytes_of(before, most.before)},
          {"answer", first_bytes_of(answer, most.answer)},
          {"after", first_bytes_of(after, most.after)}};
}

}  // namespace muster::results
