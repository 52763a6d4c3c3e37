#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "roles/database.h"

// The rules for naming, hiding and removing runs (docs/internals/managing-runs.md). These functions
// only decide; Revisions and JobTable write the result.
namespace muster::roles::server {

// What records `researcher` as a submitter of the run, under `name` unless that is empty. Nothing
// if the row says so already, or if it has kMaxSubmitters others. A repeated name gets the new
// time.
std::optional<ReviseJob> add_submitter(const pb::JobRow& run, const std::string& researcher,
                                       const std::string& name, int64_t now_ms = 0);

// Gives a new run what it inherits from the job's latest run, which may be null, and from removed
// runs: the submitters with their names, the privacy, and a number and an epoch that no stored
// record has.
void continue_job(const pb::JobRow* latest, const JobHistory& history, pb::JobRow& run);

struct PlannedChange {
  ReviseJob revision;
  pb::ChangeJobReply reply;
};
// `runs` are the job's runs that the viewer may see, or only its running one.
//
// kNotFound: there is no such run. kPermission: the viewer is neither a submitter nor an operator.
// kFailed: the job is running, or a shared job would become private. kInvalidArgument: a bad name.
Result<PlannedChange> plan_change(const std::vector<pb::JobRow>& runs,
                                  const wire::JobViewer& viewer, const pb::ChangeJob& asked,
                                  int64_t now_ms = 0);

// A job that was made private keeps its id. Another researcher's equal request gets this id
// instead, or the one after it.
std::string next_job_id(const std::string& id);

}  // namespace muster::roles::server
