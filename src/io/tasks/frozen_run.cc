#include "io/tasks/frozen_run.h"

#include <algorithm>
#include <set>

#include "base/cause.h"
#include "eval/task_data.h"
#include "host/lm_eval/lm_eval.h"
#include "host/tasks/frozen_tasks.h"
#include "io/tasks/find_reusable.h"
#include "wire/pages/page_upload.h"
#include "wire/pages/pages.h"
#include "wire/route.h"

namespace muster::io {
namespace {

// An outage, a full disk or this coordinator's revoked token is not the job's fault.
template <typename Reply>
Result<Reply> retried_unless_final(Result<Reply> reply) {
  if (reply) return reply;
  const Code code = reply.error().code;
  if (code == Code::kNotFound || code == Code::kDataLoss || code == Code::kUnsupported)
    return reply;
  return fail(Code::kTryLater, reply.error().message);
}

// The server chose the coordinator and the workers by what the request declares.
Status check_upload_matches(const pb::JobRequest& request, const roles::FrozenTasks& tasks) {
  const auto is_named = [](const std::string& name, const eval::TaskData& task) {
    return task.task == name;
  };
  const auto& names = request.tasks();
  if (!std::equal(names.begin(), names.end(), tasks.begin(), tasks.end(), is_named)) {
    return fail(Code::kDataLoss, "the uploaded tasks are not those that the job names");
  }
  const std::set<int> declared(request.kinds().begin(), request.kinds().end());
  const std::vector<pb::RequestKind> kinds = wire::kinds_in(tasks);
  if (declared == std::set<int>(kinds.begin(), kinds.end())) return {};
  return fail(Code::kDataLoss, "the uploaded requests are not of the kinds that the job names");
}

Result<roles::FrozenTasks> read_stored_tasks(const pb::JobRow& row, PageServer& server) {
  const auto read = [&](const std::string& digest) -> Result<std::string> {
    pb::GetPage asked;
    asked.set_job(row.job());
    asked.set_run(row.run());
    asked.set_digest(digest);
    MUSTER_TRY(pb::GetPageReply reply, retried_unless_final(server.get(asked)));
    return std::move(*reply.mutable_packed());
  };
  MUSTER_TRY(roles::FrozenTasks tasks, wire::unpack_pages(wire::manifest_of(row), read));
  if (wire::route_of(row).is_upload()) {
    MUSTER_TRY_STATUS(check_upload_matches(row.request(), tasks));
  }
  return tasks;
}

Result<roles::FrozenTasks> build_run_tasks(pb::JobRow row, eval::DataSource& data,
                                           const host::LmEvalSettings& lm_eval) {
  if (!wire::route_of(row).needs_lm_eval()) return host::freeze_tasks(row, data);
  auto tasks = host::build_lm_eval_tasks(lm_eval, row);
  if (!tasks) {
    if (tasks.error().cause == Cause::kNeedsClient)
      tasks.error().message += ". To build the tasks on your machine, add --score_locally";
    return tasks;
  }
  const auto& names = row.request().tasks();
  if (std::ranges::equal(std::vector(names.begin(), names.end()), *tasks, {}, {},
                         &eval::TaskData::task))
    return tasks;
  return fail(Code::kFailed, "lm-eval built other tasks than it had named; add --score_locally");
}

// Returns the manifest's digest.
Result<std::string> store_built_tasks(const roles::FrozenTasks& tasks, PageServer& server) {
  MUSTER_TRY(wire::PackedJob job, wire::pack_pages(tasks));
  MUSTER_TRY_STATUS(wire::upload_pages(
      job,
      [&](const pb::MissingPages& asked) { return retried_unless_final(server.missing(asked)); },
      [&](const pb::PutPage& asked) { return retried_unless_final(server.put(asked)); }));
  return std::move(job.manifest);
}

}  // namespace

bool needs_data_sets(const pb::JobRow& row) {
  return wire::manifest_of(row).empty() &&
         (wire::route_of(row).needs_lm_eval() || !host::needed_splits(row.request()).empty());
}

Result<roles::RequestsFrozen> freeze_run(const roles::FreezeRequests& command, PageServer& server,
                                         eval::DataSource& data,
                                         const host::LmEvalSettings& lm_eval) {
  const pb::JobRow& row = command.row;
  const bool has_pages = !wire::manifest_of(row).empty();
  if (!has_pages) MUSTER_TRY_STATUS(host::check_bundle_for(row.request()));
  MUSTER_TRY(roles::FrozenTasks tasks,
             has_pages ? read_stored_tasks(row, server) : build_run_tasks(row, data, lm_eval));
  roles::RequestsFrozen frozen{.run = command.run, .manifest = row.manifest()};
  if (needs_data_sets(row)) {
    MUSTER_TRY(frozen.manifest, store_built_tasks(tasks, server));
  }
  host::attach_irt(tasks, data);
  MUSTER_TRY_STATUS(host::apply_generation_defaults(row.model(), tasks));
  std::vector<const eval::Item*> items;
  for (const eval::TaskData& task : tasks) {
    for (const eval::Item& item : task.items) items.push_back(&item);
  }
  const auto digest_of = [&](size_t item) { return eval::request_digest(items[item]->requests); };
  MUSTER_TRY(frozen.reusable, find_reusable(row, items.size(), digest_of, server));
  frozen.tasks = std::make_shared<const roles::FrozenTasks>(std::move(tasks));
  return frozen;
}

}  // namespace muster::io
