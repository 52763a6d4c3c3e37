#include "eval/files/messages.h"

#include <algorithm>

#include "base/printable.h"
#include "eval/text.h"

namespace muster::eval::files {

std::string quote(std::string_view text) {
  constexpr size_t kMaxShownBytes = 60;
  return std::string("'").append(printable(text, kMaxShownBytes)).append("'");
}

std::string quote_all(const std::vector<std::string>& names) {
  constexpr size_t kMaxShown = 12;
  std::string list;
  for (size_t i = 0; i < std::min(names.size(), kMaxShown); ++i) {
    if (i > 0) list += i + 1 == names.size() ? " and " : ", ";
    list += quote(names[i]);
  }
  if (names.size() > kMaxShown)
    list += " and " + std::to_string(names.size() - kMaxShown) + " more";
  return list;
}

std::string text_position(std::string_view text, size_t offset) {
  const std::string_view before = text.substr(0, offset);
  const size_t line_start = before.rfind('\n') + 1;  // npos + 1 is 0.
  return "line " + std::to_string(std::ranges::count(before, '\n') + 1) + ", column " +
         std::to_string(length(before.substr(line_start)) + 1);
}

tl::unexpected<Error> bad_file(std::string message) {
  return fail(Code::kDataLoss, std::move(message));
}

}  // namespace muster::eval::files
