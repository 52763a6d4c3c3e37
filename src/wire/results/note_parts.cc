#include "wire/results/note_parts.h"

#include <string>

namespace muster::wire {

Notes notes_of_text(std::string_view text) {
  constexpr std::string_view kSeparator = "; ";
  Notes notes;
  while (text.size() > kMaxTextBytes) {
    size_t end = text.rfind(kSeparator, kMaxTextBytes);
    if (end == std::string_view::npos) end = text.find(kSeparator);
    if (end == std::string_view::npos) break;
    notes.push_back(make_note(pb::Note::OTHER, std::string(text.substr(0, end))));
    text.remove_prefix(end + kSeparator.size());
  }
  notes.push_back(make_note(pb::Note::OTHER, std::string(text)));
  return notes;
}

}  // namespace muster::wire
