#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Finds the further jobs of a model. A command has several for each model if its tasks need that.
namespace muster::cli {

// A model or variant in one of the caller's experiments.
struct ModelEntry {
  std::string experiment;  // Its id.
  pb::ExperimentEntry entry;
};

// The entries with this run, the latest first. Another user's run has none.
Result<std::vector<ModelEntry>> entries_with_run(client::PoolClient& pool, const pb::JobRow& run);

// Commands share the jobs that they have in common, so a run can be in several entries. This takes
// the two that leave most to compare, and of those the latest in one experiment and variant. For an
// empty list, the entry has no runs.
std::pair<ModelEntry, ModelEntry> matching_entries(std::vector<ModelEntry> of_a,
                                                   std::vector<ModelEntry> of_b);

// What the user typed for the model, with its variant.
std::string entry_label(const pb::ExperimentEntry& entry);

}  // namespace muster::cli
