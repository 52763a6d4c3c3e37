#pragma once

#include <vector>

#include "wire/pb.h"

// The provisional scores of a running job (JobRow.unchecked). They rest on first answers, so they
// are never ranked, reused or written as a result, and a run that ends drops them.
//
// A checker could derive an answer from a score. Only the viewers of may_see_paths() therefore get
// them: operators, and the researcher who began the run. Anyone can become a further submitter.
namespace muster::wire {

// Adds tasks and groups to `into`, replacing those of the same name. Tasks keep the order of the
// row's request, and a group precedes its children. Tasks of other jobs are ignored.
void add_scores(const pb::JobResult& scores, const pb::JobRow& row, pb::JobResult& into);

// Adds the tasks and groups that `row.unchecked` lacks. The first score of each stays, because the
// researcher has seen it.
void add_unchecked_scores(const pb::JobResult& scores, pb::JobRow& row);

// The latest score of each task and group: that of `row.partial`, or else the provisional one.
pb::JobResult scores_so_far(const pb::JobRow& row);

// The outermost_scores() of that result which are provisional.
std::vector<pb::TaskResult> provisional_scores(const pb::JobRow& row);

// Gives each task of `result` a note if its leading score differs from the provisional one in the
// digits that a table shows.
void note_changed_scores(const pb::JobResult& unchecked, pb::JobResult& result);

}  // namespace muster::wire
