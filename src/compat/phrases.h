#pragma once

#include <string_view>
#include <vector>

#include "muster/v1/job.pb.h"

// Older releases stored only text where later ones have a typed field. This is the only code that
// derives meaning from muster's own messages.
namespace muster::compat {

// Splits a result's joined note.
std::vector<v1::Note> notes_in(std::string_view joined);

// Fills in the level and the thinking mode of a note from before release 9.
void upgrade_note(v1::Note& note);

// A task's note is a part of its manifest, whose bytes make an upload's job id. A further field
// would change that id, so these two read the note of any release.
bool is_note_on_template(std::string_view task_note);
bool says_template_ignores(std::string_view task_note, std::string_view argument);

// Whether a charge's difference stands for an item of a private job.
bool is_private_difference(std::string_view difference);

}  // namespace muster::compat
