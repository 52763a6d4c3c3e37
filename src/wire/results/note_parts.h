#pragma once

#include <string_view>

#include "wire/results/notes.h"

namespace muster::wire {

// Notes of the kind OTHER for a text of clauses that "; " separates. There is one, unless the text
// exceeds the limit of a note. Each then ends with a whole clause.
Notes notes_of_text(std::string_view text);

}  // namespace muster::wire
