#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Experiments, and what a name means (docs/internals/managing-runs.md#experiments).
namespace muster::wire {

constexpr size_t kMaxExperimentRuns = 4096;
constexpr size_t kMaxCommandBytes = 8192, kMaxEntryModelBytes = 512, kMaxEntryVariantBytes = 2048;
constexpr size_t kMaxExperimentBytes = 768U << 10;  // Serialized, so that it fits one message.

// kInvalidArgument: it exceeds a limit above, or has a malformed name, job id or variant.
Status check_experiment(const pb::Experiment& experiment);

// 16 hexadecimal digits. `researcher` is a key_of().
std::string experiment_id(const std::string& researcher, std::string_view key);

// Whether the run was submitted and has not been removed.
inline bool is_present(const pb::ExperimentRun& run) {
  return !run.job().empty() && !run.is_removed();
}

// The name of each run of a command, in the order of entries and then parts. One run gets `name`
// itself, and several get NAME/checkpoint-10, NAME/part-1 and the like. All are empty if `name` is.
std::vector<std::string> sweep_run_names(const std::string& name,
                                         const std::vector<std::string>& models, size_t parts);

// "lr3/v1" for "lr3/v1/part-2". Other names stay as they are.
std::string name_without_part(const std::string& name);

// The names that the user gave to single entries, as opposed to those that the command made.
std::set<std::string> chosen_entry_names(const pb::Experiment& experiment);

// What lists call it: its name, or else the short id of its only run, or else its own short id.
std::string experiment_title(const pb::Experiment& experiment);

// Experiments for names that no command has recorded, such as those of older releases. `rows` are
// one researcher's, and the first submitter of each has the name. Names with the same first segment
// form one experiment. Where jobs share a name, the earlier ones go into earlier experiments. The
// latest comes first. They have no command and no owner, and `id` is a key for experiment_id().
std::vector<pb::Experiment> experiments_of_names(const std::vector<pb::JobRow>& rows);

// What `text` means to a researcher: the entries with this name or in this group, each from the
// latest experiment that has it. An experiment hides everything earlier under its own name. The
// result has no entries if the text names nothing.
//
// `stored` are the researcher's experiments with such entries, in any order; an older server has
// none. `named` are the rows that carry such a name now, as for experiments_of_names(). They count
// only where no stored experiment accounts for the name.
std::vector<pb::ExperimentEntry> resolve_name(const std::string& text,
                                              std::vector<pb::Experiment> stored,
                                              const std::vector<pb::JobRow>& named);

// For each run of the entries that is not present, a sentence that says why.
std::vector<std::string> missing_runs(const std::vector<pb::ExperimentEntry>& entries);

}  // namespace muster::wire
