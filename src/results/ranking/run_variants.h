#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "wire/pb.h"

// Tells the runs of a sweep apart by their settings.
namespace muster::results {

// Leaves each object the keys in which some of them differ. One that lacks such a key gets null.
void keep_differing_keys(std::vector<Json>& objects);

// For each run, the settings in which the requests differ. The runs need no result.
std::vector<Json> requested_variants(std::span<const pb::JobRow> runs);

// The phrases of list_settings() for one score, after its number of examples if the run states it.
std::vector<std::string> list_scored_settings(const pb::JobRow& run, const pb::TaskResult& task);

// Removes from `shared` the phrases that `phrases` lacks.
void keep_shared_phrases(const std::vector<std::string>& phrases, std::vector<std::string>& shared);

}  // namespace muster::results
