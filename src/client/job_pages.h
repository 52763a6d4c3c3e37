#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "client/weights_sharing.h"
#include "eval/task_data.h"
#include "wire/pb.h"

namespace muster::client {

// Uploads the shared weights and the caller's own tasks, if there are any, and returns the request
// to submit. The tasks' limits are checked before anything is sent. Only
// pages that the server lacks are sent. It waits for a server that restarts meanwhile.
// With `checks_job_first`, the pool also looks the model up before it gets the tasks.
// kUnsupported: a limit or the quota is exceeded.
Result<pb::JobRequest> upload_job_data(PoolClient& pool, pb::JobRequest request,
                                       const std::vector<eval::TaskData>& tasks,
                                       std::optional<ShareOptions> share,
                                       bool checks_job_first = true);

inline constexpr const char* kNoTask = ",";  // No task has this name, so no items are read.

// The tasks of a run that has pages (wire::manifest_of() is not empty). With `only`, the other
// tasks have no items. kPermission: it is another researcher's upload. kNotFound: the run has no
// pages, or they are no longer kept.
Result<std::vector<eval::TaskData>> read_job_tasks(PoolClient& pool, const pb::JobRow& row,
                                                   const std::string& only = "");

// A task of a finished run with its items. Errors are those above and of wire::read_run_items().
Result<eval::TaskData> read_run_task(PoolClient& pool, const pb::JobRow& row,
                                     const pb::TaskResult& task);

// The run's images, copied to a temporary file. Errors are as above.
Result<eval::ImageMap> read_run_images(PoolClient& pool, const pb::JobRow& row);

// The stored configuration of each task, by name. Empty if there is none or it cannot be read.
Json read_task_configs(PoolClient& pool, const pb::JobRow& row);

// As eval::thumbnail_of(), of the run's image with this eval::Image::name().
Result<std::string> read_run_thumbnail(PoolClient& pool, const pb::JobRow& row, const Digest& name);

}  // namespace muster::client
