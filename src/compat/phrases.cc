#include "compat/phrases.h"

#include <algorithm>
#include <utility>

namespace muster::compat {
namespace {

// The first match counts. A phrase that begins with ^ must begin the note.
constexpr std::pair<std::string_view, v1::Note::Kind> kNotePhrases[] = {
    {" checked by a storage node", v1::Note::COPYABLE_CHECK},
    {"^machine ", v1::Note::MODEL},
    {"^machines ", v1::Note::MODEL},
    {"gp-IRT", v1::Note::ESTIMATE}};

v1::Note::Kind kind_of_note(std::string_view text) {
  for (const auto& [phrase, kind] : kNotePhrases) {
    const bool matches = phrase.starts_with('^') ? text.starts_with(phrase.substr(1))
                                                 : text.find(phrase) != std::string_view::npos;
    if (matches) return kind;
  }
  return {};
}

}  // namespace

std::vector<v1::Note> notes_in(std::string_view joined) {
  std::vector<v1::Note> notes;
  while (!joined.empty()) {
    const std::string_view clause = joined.substr(0, joined.find("; "));
    joined.remove_prefix(std::min(joined.size(), clause.size() + 2));
    v1::Note& note = notes.emplace_back();
    note.set_kind(kind_of_note(clause));
    note.set_text(std::string(clause));
  }
  return notes;
}

void upgrade_note(v1::Note& note) {
  constexpr std::string_view kThinking = "thinking: ";
  const std::string& text = note.text();
  if (note.level() == v1::Note::LEVEL_UNSPECIFIED && text.starts_with("served by "))
    note.set_level(v1::Note::SETTING);
  if (note.thinking_mode().empty() && note.kind() == v1::Note::MODEL && note.is_detail() &&
      text.starts_with(kThinking))
    note.set_thinking_mode(text.substr(kThinking.size()));
}

bool is_note_on_template(std::string_view task_note) {
  return task_note.find("the chat template") != std::string_view::npos;
}

bool says_template_ignores(std::string_view task_note, std::string_view argument) {
  const size_t begin = task_note.find("the chat template ignores ");
  if (begin == std::string_view::npos) return false;
  const std::string_view clause = task_note.substr(begin, task_note.find(';', begin) - begin);
  return clause.find(argument) != std::string_view::npos;
}

bool is_private_difference(std::string_view difference) {
  return difference == "an item of a private run";
}

}  // namespace muster::compat
