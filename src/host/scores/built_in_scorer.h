#pragma once

#include <string>
#include <vector>

#include "host/scores/scorer.h"

namespace muster::host {

// Scores built-in tasks and users' files by their eval::Scoring. A metric without a finite value is
// omitted, with a note. `groups` names built-in groups; kUnsupported if one is unknown.
Scorer built_in_scorer(std::vector<std::string> groups);

}  // namespace muster::host
