#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Finds the further jobs of a model. A command has several for each model if its tasks need that.
namespace muster::results {

// A model or variant in one of the caller's experiments.
struct ModelEntry {
  std::string experiment;  // Its id.
  pb::ExperimentEntry entry;
};

// The entries with this run, in the order of the experiments.
std::vector<ModelEntry> entries_with_run(const std::vector<pb::Experiment>& experiments,
                                         const pb::JobRow& run);

// Commands share the jobs that they have in common, so a run can be in several entries. This takes
// the two that leave most to compare, and of those the latest in one experiment and variant. For an
// empty list, the entry has no runs.
std::pair<ModelEntry, ModelEntry> matching_entries(std::vector<ModelEntry> of_a,
                                                   std::vector<ModelEntry> of_b);

// As ModelResult::variant.
Json entry_variant(const pb::ExperimentEntry& entry);

}  // namespace muster::results
