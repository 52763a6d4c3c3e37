#pragma once

#include <soci/soci.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"
#include "wire/visibility.h"

// Reads and changes the tables experiments and experiment_runs
// (docs/internals/database.md#experiments). These functions throw what SOCI does.
namespace muster::io {

struct ExperimentFilter {
  // A visitor finds nothing, a researcher their own experiments, and an operator everyone's.
  wire::JobViewer viewer{};
  // For an operator: only their own. An account's include those of the server's own tokens.
  bool only_own = false;
  std::string id{};
  std::string text{};  // In the name, the command or a model. Case does not matter.
  std::string name{};  // Some run has this name in it, or a name in this group.
  std::string job{};   // It has a run of this job that is not removed.
  uint32_t run = 0;    // With `job`. 0: any.
  // Continues a list after this experiment, of which only `started_at_ms` and `id` count.
  std::optional<pb::Experiment> after{};
};

// Up to `most` whole experiments, the latest to start first. It reads no job's row, so the caller
// finds each run as usual, with its viewer. kDisk: a row cannot be read.
Result<std::vector<pb::Experiment>> read_experiments(soci::session& sql,
                                                     const ExperimentFilter& filter, size_t most);

// Applies a client's call in the caller's transaction, and returns the experiment's id, if any.
// `researcher` is a key_of(). kInvalidArgument. kUnsupported: a limit is reached.
Result<std::string> change_experiments(soci::session& sql, const std::string& researcher,
                                       const pb::PutExperiment& asked, int64_t now_ms);

// Marks the run as removed for those who are no submitters of `after`, which is null if the run is
// erased. It deletes the experiments that have no other run.
void remove_from_experiments(soci::session& sql, const pb::JobRow& before, const pb::JobRow* after);

// Follows the renaming of one run, and must precede the writing of `after`. An experiment of that
// run alone takes its new name.
void rename_in_experiments(soci::session& sql, const pb::JobRow& before, const pb::JobRow& after);

// A local command records a run before the store has numbered it. `run` has its final number.
void renumber_in_experiments(soci::session& sql, const pb::JobRow& run);

}  // namespace muster::io
