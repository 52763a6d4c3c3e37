#include "client/job_pages.h"

#include <set>

#include "base/cause.h"
#include "client/outage.h"
#include "eval/generation_settings.h"
#include "eval/pictures/prepared_file.h"
#include "eval/tasks/kl_divergence.h"
#include "eval/thinking.h"
#include "eval/values/tool_calls.h"
#include "wire/pages/page_transfer.h"
#include "wire/pages/pages.h"
#include "wire/pages/run_items.h"
#include "wire/pages/stored_images.h"
#include "wire/route.h"
#include "wire/runs/file_facts.h"
#include "wire/token_limit.h"

namespace muster::client {
namespace {

// A full disk at the server refuses an upload at once, as it does any other job.
template <typename Call>
auto unless_full(PoolClient& pool, const Call& call) -> decltype(call()) {
  auto first = call();
  if (first || first.error().cause == Cause::kPoolFull) return first;
  return through_outage(pool, call);
}

// What the tasks' requests need of an engine, and their scoring of a coordinator.
std::set<pb::Feature> features_of(const std::vector<eval::TaskData>& tasks) {
  std::set<pb::Feature> features;
  for (const eval::TaskData& task : tasks) {
    if (eval::is_divergence_task(task)) features.insert(pb::FEATURE_TOKEN_LISTS);
    if (get_or_null(task.config, eval::values::kCallFormatKey).is_object())
      features.insert(pb::FEATURE_LM_EVAL);
    for (size_t i = 0; i < task.items.size(); i += task.items.samples()) {
      const eval::Item item = task.items.read(i, eval::Detail::kScoring);
      const eval::Generation& asked = item.requests.front().generation;
      if (eval::needs_long_generation(asked)) features.insert(pb::FEATURE_LONG_GENERATION);
      if (!asked.think_start.empty()) features.insert(pb::FEATURE_THINK_START);
    }
  }
  return features;
}

// As in pb::JobRequest.
Result<std::string> manifest_without_columns(std::vector<eval::TaskData> tasks) {
  bool has_columns = false;
  for (eval::TaskData& task : tasks) {
    if (task.items.empty() || task.items.front().columns.empty()) continue;
    has_columns = true;
    const eval::ItemList items = task.items.unrepeated();
    const auto read = [items](size_t index, eval::Detail detail) {
      eval::Item item = items.read(index, detail);
      item.columns = nullptr;
      return item;
    };
    task.items = eval::ItemList::on_demand(items.size(), read).repeated(task.items.samples());
  }
  if (!has_columns) return std::string();
  MUSTER_TRY(const wire::PackedJob job, wire::pack_pages(tasks));
  return job.manifest;
}

// Packs the tasks and names them in the request.
Result<wire::PackedJob> attach_tasks(const std::vector<eval::TaskData>& tasks,
                                     pb::JobRequest& request) {
  if (tasks.empty()) return wire::PackedJob();
  MUSTER_TRY(wire::PackedJob job, wire::pack_pages(tasks));
  request.set_manifest(job.manifest);
  MUSTER_TRY(*request.mutable_manifest_without_columns(), manifest_without_columns(tasks));
  request.clear_tasks();
  request.set_keeps_token_limit(true);
  request.clear_kinds();
  for (const eval::TaskData& task : tasks) request.add_tasks(task.task);
  for (const pb::RequestKind kind : wire::kinds_in(tasks)) request.add_kinds(kind);
  request.clear_features();
  for (const pb::Feature feature : features_of(tasks)) request.add_features(feature);
  wire::set_file_facts(tasks, request);
  return job;
}

wire::PageGetter page_getter(PoolClient& pool) {
  return [&pool](const pb::GetPage& asked) {
    return through_outage(pool, [&] { return pool.get_page(asked); });
  };
}

wire::PageReader page_reader(PoolClient& pool, const pb::JobRow& row) {
  return [pages = wire::ReadAhead(row, page_getter(pool))](const std::string& digest) mutable {
    return pages.read(digest);
  };
}

}  // namespace

Result<pb::JobRequest> upload_job_data(PoolClient& pool, pb::JobRequest request,
                                       const std::vector<eval::TaskData>& tasks,
                                       std::optional<ShareOptions> share, bool checks_job_first) {
  MUSTER_TRY(const wire::PackedJob job, attach_tasks(tasks, request));
  // The weights go first, because they can take longer than the server keeps unused pages.
  if (share && share->applies_to(request)) {
    share->say = pool.on_news;
    MUSTER_TRY(request, share_weights(pool, std::move(request), *share));
  } else if (!tasks.empty() && checks_job_first) {
    MUSTER_TRY_STATUS(pool.check_job(request));
  }
  MUSTER_TRY_STATUS(wire::upload_pages(
      job,
      [&](const pb::MissingPages& asked) {
        return unless_full(pool, [&] { return pool.missing_pages(asked); });
      },
      [&](const pb::PutPage& asked) {
        return unless_full(pool, [&] { return pool.put_page(asked); });
      }));
  return request;
}

Result<std::vector<eval::TaskData>> read_job_tasks(PoolClient& pool, const pb::JobRow& row,
                                                   const std::string& only) {
  const std::string& manifest = wire::manifest_of(row);
  if (manifest.empty()) return fail(Code::kNotFound, "job " + row.job() + " has no pages");
  MUSTER_TRY(auto tasks, wire::unpack_pages(manifest, page_reader(pool, row), only));
  for (eval::TaskData& task : tasks) {
    if (wire::route_of(row.request()).takes_appends() && (only.empty() || only == task.task)) {
      MUSTER_TRY(task, wire::unpack_items(row, page_reader(pool, row), task.task, 0, SIZE_MAX));
    }
    wire::record_token_limit(row.model(), task.config);
    eval::apply_unawaited_think_end(row.request().think_end_token(), task.items);
  }
  return tasks;
}

Result<eval::TaskData> read_run_task(PoolClient& pool, const pb::JobRow& row,
                                     const pb::TaskResult& task) {
  return wire::read_run_items(row, task.task(), static_cast<size_t>(task.items()),
                              task.task_digest(), page_reader(pool, row));
}

Result<std::string> read_run_thumbnail(PoolClient& pool, const pb::JobRow& row,
                                       const Digest& name) {
  return wire::read_run_image(row, name, page_reader(pool, row), wire::TextAccess::kAll)
      .and_then(eval::thumbnail_of);
}

Result<eval::ImageMap> read_run_images(PoolClient& pool, const pb::JobRow& row) {
  if (!wire::route_of(row).is_upload()) return eval::ImageMap();
  MUSTER_TRY(const auto images, wire::download_run_images(row, page_getter(pool)));
  return images.all();
}

Json read_task_configs(PoolClient& pool, const pb::JobRow& row) {
  Json configs = Json::object();
  if (const auto tasks = read_job_tasks(pool, row, kNoTask)) {
    for (const eval::TaskData& task : *tasks)
      configs[task.task] = eval::values::without_call_format(task.config);
  }
  return configs;
}

}  // namespace muster::client
