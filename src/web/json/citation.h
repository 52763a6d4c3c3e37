#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "wire/pb.h"

namespace muster::web {

// How to cite a run that is done, as a text and for BibTeX: what was computed from what, by how
// many votes, when, and where it stands.
//
//   marks  of its tasks, whose digests are named; those that are not known are left out
//   site   where this website is, as "http://pool.example"; empty: not known. None: the run is
//          kept on the user's machine, so no reader could follow a link.
Json citation_json(const pb::JobRow& run, const std::vector<pb::TaskMarks>& marks,
                   const std::optional<std::string>& site);

}  // namespace muster::web
