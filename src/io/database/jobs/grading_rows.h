#pragma once

#include <soci/soci.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/results/gradings.h"
#include "wire/visibility.h"

// The tables gradings, grades and judge_jobs (docs/internals/database.md#gradings). These functions
// throw what SOCI does.
namespace muster::io {

// - A row of `grades` has the values and grades of 256 items.
// - A row of `gradings` has the scorer and its scores. Its `row` stays empty until all grades have
//   arrived, so no reader sees half a grading. The id is a hash of the owner and the contents.
// - A row of `judge_jobs` is one run's use of a judge's job. The transaction that removes the last
//   such run removes that job too. If it is still running, the first change of any run after its
//   end does.

// Stores one part, and returns the grading's id. Call it in a transaction that has locked the run.
// kPermission: the author is neither a submitter nor an operator. kDataLoss: the part does not fit
// the run. kUnsupported: the run is not done, or has too many gradings.
Result<std::string> write_grading_part(soci::session& sql, const wire::JobViewer& author,
                                       const pb::JobRow& run, const pb::PutGrading& part,
                                       int64_t now_ms);

// The complete gradings that the viewer may see. Researchers who share a run do not see each
// other's.
Result<wire::Gradings> read_gradings(soci::session& sql, const pb::JobRow& run,
                                     const wire::JobViewer& viewer);

// The whole parts that have the items from `from` up to `to`. It checks no permission.
Result<pb::ItemScores> read_grades(soci::session& sql, const std::string& job, uint32_t run,
                                   const std::string& id, const std::string& task, uint32_t from,
                                   uint32_t to);

// Erases the gradings of the researchers who are submitters of `before` but not of `after`. If the
// run is removed, `after` is null and all are erased.
void erase_gradings(soci::session& sql, const pb::JobRow& before, const pb::JobRow* after);

// The runs of the judges' jobs that no stored run needs any more. The caller must remove them. A
// job that is still running is returned by a later call.
std::vector<pb::GradedRun> take_unused_judge_runs(soci::session& sql);

}  // namespace muster::io
