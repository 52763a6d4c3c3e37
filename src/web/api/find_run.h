#pragma once

#include <optional>

#include "results/comparison/run_comparison.h"
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/api/run_task.h"
#include "web/live/pool_now.h"

namespace muster::web {

// A run as it is now: of one that goes on the last look says more than its row, of one that is over
// less.
JobNow as_now(const ApiSources& sources, pb::JobRow row);

// Gives each upload without scores in a list of job_json() the first metrics of its report. Reports
// can be large, so it stops after 50 of them or 16,384 metrics.
Status add_reported_metrics(io::Archive& archive, Json& jobs);

// "JOB.RUN", as a parameter has it: the job's 16 digits and a number. None: it is none.
std::optional<io::Archive::Place> read_run_name(const std::string& text);

// Which runs the caller may see.
wire::JobViewer job_viewer(const std::optional<Caller>& caller);
// The same, and a visitor also sees the runs whose keys are among `link_keys`. `sources` must
// outlive the result.
wire::JobViewer job_viewer(const ApiSources& sources, const std::optional<Caller>& caller,
                           std::string_view link_keys);
// The same for the sender of a request. One with an invalid token is a visitor.
tl::expected<wire::JobViewer, Problem> job_viewer(const ApiSources& sources,
                                                  const Request& request);
// For replies that do not need the database: while it is unavailable, everyone is a visitor.
wire::JobViewer viewer_or_visitor(const ApiSources& sources, const Request& request);

// The run that an address names by {job} and {run}; without the latter the latest. A run that the
// viewer may not see is not found, here and below.
tl::expected<JobNow, Problem> find_run(const ApiSources& sources, const Captured& captured,
                                       const wire::JobViewer& viewer);
// The same for the sender of a request.
tl::expected<JobNow, Problem> find_run(const ApiSources& sources, const Captured& captured,
                                       const Request& request);
// "JOB.RUN", as a parameter has it.
tl::expected<JobNow, Problem> find_run(const ApiSources& sources, const std::string& text,
                                       const wire::JobViewer& viewer);

// The same of a run that is done, with what became of its items: kConflict where it is not, kGone
// where that was not kept.
tl::expected<results::RunItems, Problem> find_run_items(const ApiSources& sources,
                                                        const std::string& text,
                                                        const wire::JobViewer& viewer);

// A task of it, with what became of its items. Of a run that was done before these were kept:
// kGone.
tl::expected<RunTask, Problem> find_task(const ApiSources& sources, const pb::JobRow& run,
                                         const std::string& task,
                                         const std::optional<Caller>& caller);

// Who asks, if the run may be restricted. Nobody otherwise, because all then get the same.
// The result is that of with_link_keys().
tl::expected<std::optional<Caller>, Problem> reader_of(const ApiSources& sources,
                                                       const Request& request,
                                                       const pb::JobRow& run);

// The caller with the keys of run links. A visitor who has some becomes a caller, so use the result
// only to decide which texts are shown.
std::optional<Caller> with_link_keys(std::optional<Caller> caller, std::string_view keys);

Result<wire::TextAccess> text_access_of(const ApiSources& sources,
                                        const std::optional<Caller>& caller, const pb::JobRow& run);

// Whether one of the keys is from the link that the researcher who began the run was given.
Result<bool> is_link_of_first_submitter(const ApiSources& sources, std::string_view keys,
                                        const pb::JobRow& run);

// Tags the reply. For such a run it also forbids caching, because the reply depends on who asks.
void set_tag(const Request& request, const pb::JobRow& run, Reply& reply);

// Of a model in a directory, where that lies is for its owner and for operators: to others it is
// called as the directory is.
void hide_path(const std::optional<Caller>& caller, pb::JobRow& run);

}  // namespace muster::web
