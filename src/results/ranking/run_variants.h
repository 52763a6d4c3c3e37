#pragma once

#include <span>
#include <vector>

#include "base/json.h"
#include "wire/pb.h"

// Tells the runs of a sweep apart by their settings.
namespace muster::results {

// Leaves each object the keys in which some of them differ. One that lacks such a key gets null.
void keep_differing_keys(std::vector<Json>& objects);

// For each run, the settings in which the requests differ. The runs need no result.
std::vector<Json> requested_variants(std::span<const pb::JobRow> runs);

}  // namespace muster::results
