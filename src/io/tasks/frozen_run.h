#pragma once

#include "base/result.h"
#include "eval/data_source.h"
#include "host/lm_eval/task_process.h"
#include "io/tasks/page_server.h"
#include "io/tasks/shared_tasks.h"
#include "roles/role.h"
#include "wire/pages/page_parts.h"
#include "wire/pages/page_transfer.h"

namespace muster::io {

// Jobs with equal keys have equal tasks, while the data stays the same.
std::string sharing_key(const pb::JobRow& row, const host::LmEvalSettings& lm_eval);

// Reads a run's pages; both arguments outlive it. kTryLater: the failure is not the job's fault.
wire::ReadAhead run_pages(const pb::JobRow& row, PageServer& server);

// kUnsupported if an item has images and the job lacks the option `processor`. Only that option
// keeps a job from the engines that would ignore its images.
Status check_takes_images(const pb::ModelPin& model, const eval::ItemList& items);

// Whether freeze_run() reads data sets, which may mean a long download.
bool needs_data_sets(const pb::JobRow& row);

// Carries out a FreezeRequests command (docs/internals/pages.md). It reads the run's pages if it
// has some. Otherwise it builds the tasks, and stores their pages unless they come from the bundle
// alone. Either is skipped if `shared` has the tasks.
// kTryLater: the server or the Hub is unavailable. Any other error fails the job.
Result<roles::RequestsFrozen> freeze_run(const roles::FreezeRequests& command, PageServer& server,
                                         eval::DataSource& data, SharedTasks& shared,
                                         const host::LmEvalSettings& lm_eval = {});

}  // namespace muster::io
