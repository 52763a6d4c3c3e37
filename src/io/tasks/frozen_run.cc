#include "io/tasks/frozen_run.h"

#include <algorithm>
#include <set>

#include "base/cause.h"
#include "eval/task_data.h"
#include "eval/thinking.h"
#include "host/lm_eval/lm_eval.h"
#include "host/subsets/take_subset.h"
#include "host/tasks/frozen_tasks.h"
#include "io/tasks/find_reusable.h"
#include "io/unix_time.h"
#include "wire/pages/item_spool.h"
#include "wire/pages/manifest.h"
#include "wire/pages/page_transfer.h"
#include "wire/pages/pages.h"
#include "wire/pages/stored_images.h"
#include "wire/route.h"

namespace muster::io {
namespace {

// An outage, a full disk or this coordinator's revoked token is not the job's fault.
template <typename Reply>
Result<Reply> retried_unless_final(Result<Reply> reply) {
  if (reply) return reply;
  const Code code = reply.error().code;
  if (code == Code::kNotFound || code == Code::kDataLoss) return reply;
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
  const auto fits_job = [&](const eval::TaskData& task) {
    if (!wire::route_of(request).takes_appends()) return !task.items.empty();
    return task.items.empty() && task.scoring.output == eval::Output::kUnscored &&
           task.scoring.metrics.empty();
  };
  if (!std::ranges::all_of(tasks, fits_job)) {
    return fail(Code::kDataLoss,
                "an open job must begin with an unscored task without items, and no other job may");
  }
  if (wire::route_of(request).takes_appends()) return {};
  const std::set<int> declared(request.kinds().begin(), request.kinds().end());
  const std::vector<pb::RequestKind> kinds = wire::kinds_in(tasks);
  if (declared == std::set<int>(kinds.begin(), kinds.end())) return {};
  return fail(Code::kDataLoss, "the uploaded requests are not of the kinds that the job names");
}

Result<roles::FrozenTasks> read_stored_tasks(const pb::JobRow& row, PageServer& server) {
  wire::ReadAhead pages = run_pages(row, server);
  const wire::PageReader read = pages.reader();
  MUSTER_TRY(const pb::Manifest manifest, wire::read_manifest(wire::manifest_of(row), read));
  const bool takes_images = !row.model().options().processor().empty();
  for (const pb::ManifestTask& entry : manifest.tasks()) pages.expect(entry.pages());
  for (const pb::ManifestTask& entry : manifest.tasks()) {
    if (takes_images) pages.expect(entry.images());
  }
  MUSTER_TRY(roles::FrozenTasks tasks, wire::unpack_pages(manifest, read));
  if (!takes_images) return tasks;
  wire::ImageDownloads images;
  for (const pb::ManifestTask& entry : manifest.tasks())
    MUSTER_TRY_STATUS(images.add(entry.images(), read));
  for (eval::TaskData& task : tasks) {
    MUSTER_TRY(task.items, images.attach_to(task.items));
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

Result<LoadedTasks> load_tasks(const pb::JobRow& row, PageServer& server, eval::DataSource& data,
                               const host::LmEvalSettings& lm_eval) {
  LoadedTasks loaded{.began_at_ms = unix_ms_now(), .is_upload = wire::route_of(row).is_upload()};
  MUSTER_TRY(loaded.tasks, wire::manifest_of(row).empty() ? build_run_tasks(row, data, lm_eval)
                                                          : read_stored_tasks(row, server));
  if (wire::manifest_of(row).empty()) host::take_subset(row.request(), loaded.tasks);
  if (needs_data_sets(row)) {
    MUSTER_TRY(loaded.pages, wire::pack_pages(loaded.tasks));
    if (wire::route_of(row).is_built_in()) MUSTER_TRY_STATUS(wire::spool_items(loaded.tasks));
  }
  for (eval::TaskData& task : loaded.tasks) {
    // The digests of generations depend on the model.
    const eval::Output output = task.scoring.external.value_or(task.scoring.output);
    if (output != eval::Output::kGenerate) task.items.keep_facts();
  }
  return loaded;
}

// A coordinator sees a directory only through the request's template files.
pb::ModelPin without_directories(pb::ModelPin model) {
  pb::ModelOptions options = model.options();
  if (!options.tokenizer().path().empty()) options.mutable_tokenizer()->Clear();
  if (!options.adapter().path().empty()) options.mutable_adapter()->Clear();
  if (!model.path().empty()) model.Clear();
  *model.mutable_options() = std::move(options);
  return model;
}

Status store_pages(const wire::PackedJob& pages, PageServer& server) {
  return wire::upload_pages(
      pages,
      [&](const pb::MissingPages& asked) { return retried_unless_final(server.missing(asked)); },
      [&](const pb::PutPage& asked) { return retried_unless_final(server.put(asked)); });
}

// Digesting can take seconds, so it is done here and not on the role's thread.
std::vector<Digest> digest_items(roles::FrozenTasks& tasks) {
  std::vector<Digest> digests;
  for (eval::TaskData& task : tasks) {
    task.items.keep_facts();
    const auto facts = task.items.facts();
    for (const eval::ItemFacts& item : *facts) digests.push_back(item.digest);
  }
  return digests;
}

// The tasks of one run. They keep their source available to other runs.
struct TasksOfRun {
  std::shared_ptr<const LoadedTasks> source;
  roles::FrozenTasks tasks;
};

}  // namespace

// Every field of the request counts
// unless it is known not to. The owner counts because a digest must not give access to an upload.
std::string sharing_key(const pb::JobRow& row, const host::LmEvalSettings& lm_eval) {
  pb::JobRow key;
  key.set_manifest(wire::manifest_of(row));
  key.set_researcher(wire::page_owner(row));
  if (!row.model().options().processor().empty())  // Only such a job loads the images.
    key.mutable_model()->add_features(pb::FEATURE_PROCESSOR);
  if (!wire::manifest_of(row).empty()) return key.SerializeAsString();
  pb::JobRequest& request = *key.mutable_request() = row.request();
  request.clear_model();
  request.clear_typed_name();
  request.clear_directory_pin();
  request.mutable_options()->clear_adapter();
  const bool reads_tokenizer = request.lm_eval().apply_chat_template() ||
                               (wire::route_of(row).needs_lm_eval() && !lm_eval.stock_only);
  if (reads_tokenizer) {
    request.mutable_options()->clear_tokenizer();  // The pin has it.
    *key.mutable_model() = lm_eval.stock_only ? without_directories(row.model()) : row.model();
  }
  return key.SerializeAsString();
}

wire::ReadAhead run_pages(const pb::JobRow& row, PageServer& server) {
  return {row,
          [&server](const pb::GetPage& asked) { return retried_unless_final(server.get(asked)); }};
}

Status check_takes_images(const pb::ModelPin& model, const eval::ItemList& items) {
  const auto has_images = [](const eval::ItemFacts& item) { return item.images > 0; };
  if (!model.options().processor().empty() || std::ranges::none_of(*items.facts(), has_images))
    return {};
  return fail(Code::kUnsupported, "a request has images, but the job was not made for images");
}

bool needs_data_sets(const pb::JobRow& row) {
  // A subset of bundled rows is stored too, because readers rebuild only a task's first items.
  return wire::manifest_of(row).empty() &&
         (wire::route_of(row).needs_lm_eval() || row.request().has_subset() ||
          !host::needed_splits(row.request()).empty());
}

Result<roles::RequestsFrozen> freeze_run(const roles::FreezeRequests& command, PageServer& server,
                                         eval::DataSource& data, SharedTasks& shared,
                                         const host::LmEvalSettings& lm_eval) {
  const pb::JobRow& row = command.row;
  const bool has_pages = !wire::manifest_of(row).empty();
  if (!has_pages) MUSTER_TRY_STATUS(host::check_bundle_for(row.request()));
  // Data sets can change, so a run shares only a build that began after it was submitted.
  MUSTER_TRY(const auto loaded,
             shared.get(sharing_key(row, lm_eval), needs_data_sets(row) ? row.accepted_at_ms() : 0,
                        [&] { return load_tasks(row, server, data, lm_eval); }));
  if (wire::route_of(row).is_upload()) {
    MUSTER_TRY_STATUS(check_upload_matches(row.request(), loaded->tasks));
  }
  MUSTER_TRY_STATUS(store_pages(loaded->pages, server));
  const auto own = std::make_shared<TasksOfRun>(TasksOfRun{loaded, loaded->tasks});
  host::attach_irt(own->tasks, data);
  MUSTER_TRY_STATUS(host::apply_generation_defaults(row.model(), own->tasks));
  for (eval::TaskData& task : own->tasks)
    eval::apply_unawaited_think_end(row.request().think_end_token(), task.items);
  const std::vector<Digest> digests = digest_items(own->tasks);
  for (const eval::TaskData& task : own->tasks)
    MUSTER_TRY_STATUS(check_takes_images(row.model(), task.items));
  roles::RequestsFrozen frozen{.run = command.run,
                               .tasks = std::shared_ptr<const roles::FrozenTasks>(own, &own->tasks),
                               .manifest = has_pages ? row.manifest() : loaded->pages.manifest};
  const auto digest_of = [&](size_t item) { return digests[item]; };
  MUSTER_TRY(frozen.reusable, find_reusable(row, digests.size(), digest_of, server));
  return frozen;
}

}  // namespace muster::io
