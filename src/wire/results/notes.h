#pragma once

#include <string>
#include <vector>

#include "compat/phrases.h"
#include "wire/bounds.h"
#include "wire/pb.h"

// The notes of a pb::TaskResult or a pb::JobResult. Change them only through these functions, which
// keep the list `notes` and the joined text `note` equal.
namespace muster::wire {

using Notes = std::vector<pb::Note>;

// It describes one job, and may be untrue of the others in the same results file.
inline constexpr const char* kPlainFileNote =
    "the prompts were sent without the model's chat template";

inline pb::Note make_note(pb::Note::Kind kind, const std::string& text) {
  pb::Note note;
  note.set_kind(kind);
  note.set_text(text);
  return note;
}

inline std::string join_notes(const Notes& notes) {
  std::string text;
  for (const pb::Note& note : notes) text.append(text.empty() ? "" : "; ").append(note.text());
  return text;
}

inline Notes without_kind(Notes notes, pb::Note::Kind kind) {
  std::erase_if(notes, [&](const pb::Note& note) { return note.kind() == kind; });
  return notes;
}

inline Notes without_text(Notes notes, const std::string& text) {
  std::erase_if(notes, [&](const pb::Note& note) { return note.text() == text; });
  return notes;
}

template <typename Noted>
Notes notes_of(const Noted& result) {
  if (result.notes().empty()) return compat::notes_in(result.note());
  Notes notes(result.notes().begin(), result.notes().end());
  for (pb::Note& note : notes) compat::upgrade_note(note);
  return notes;
}

// All notes as one text. The field `note` has only as much of it as a message may hold.
template <typename Noted>
std::string whole_note(const Noted& result) {
  return result.notes().empty() ? result.note() : join_notes(notes_of(result));
}

// Empty notes are dropped. The rest is cut to the limits of a message.
template <typename Noted>
void set_notes(Notes notes, Noted& result) {
  std::erase_if(notes, [](const pb::Note& note) { return note.text().empty(); });
  if (notes.size() > kMaxNotes) notes.resize(kMaxNotes);
  result.set_note(fit_sentence(join_notes(notes), kMaxTextBytes));
  result.clear_notes();
  for (const pb::Note& note : notes) {
    pb::Note& added = *result.add_notes() = note;
    added.set_text(fit_sentence(note.text(), kMaxTextBytes));
  }
}

template <typename Noted>
void add_notes(const Notes& added, Noted& result) {
  Notes notes = notes_of(result);
  notes.insert(notes.end(), added.begin(), added.end());
  set_notes(std::move(notes), result);
}

}  // namespace muster::wire
