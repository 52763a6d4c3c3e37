#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/visibility.h"

// Who has asked for a run, and what each of them calls it. Researchers are compared by key_of().
// All operators' tokens count as one researcher, whose name is empty.
namespace muster::wire {

// The run's submitters, the earliest first. There is at least one.
std::vector<pb::Submitter> submitters_of(const pb::JobRow& run);

bool is_submitter(const std::string& researcher, const pb::JobRow& run);

// Whether the viewer may rename, hide or remove the run: a submitter or an operator.
bool may_change(const JobViewer& viewer, const pb::JobRow& run);

// The submitter for whom the viewer reads and changes the run's name, as an index into
// submitters_of(), or -1. An operator who is no submitter gets the operators' entry, or the first.
int submitter_index(const JobViewer& viewer, const pb::JobRow& run);

// The run's name as this viewer sees it. Empty: it has none. Others get only the name that
// was published with the run's scores.
std::string run_name(const JobViewer& viewer, const pb::JobRow& run);

// Leaves only the entry that submitter_index() selects, so a client finds its name in the first.
void hide_other_submitters(const JobViewer& viewer, pb::JobRow& run);

// The name in a row that the server has sent to a client.
std::string own_run_name(const pb::JobRow& run);

}  // namespace muster::wire
