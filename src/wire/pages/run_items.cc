#include "wire/pages/run_items.h"

#include <map>
#include <utility>

#include "base/printable.h"
#include "eval/bundle.h"
#include "eval/tasks/task.h"
#include "eval/thinking.h"
#include "wire/route.h"
#include "wire/token_limit.h"

namespace muster::wire {
namespace {

RebuiltTask with_request_digests(eval::TaskData data) {
  std::vector<Digest> digests;
  for (const eval::Item& item : data.items) digests.push_back(eval::request_digest(item.requests));
  return {std::move(data), std::move(digests)};
}

std::map<std::string, Result<RebuiltTask>> rebuild_bundled_tasks() {
  std::map<std::string, Result<RebuiltTask>> all;
  for (const eval::Task& task : eval::tasks()) {
    if (!task.is_bundled) continue;
    all.emplace(
        task.name,
        eval::build_task(task, {.num_fewshot = 0}, eval::no_data()).map(with_request_digests));
  }
  return all;
}

Result<eval::TaskData> rebuilt_items(const std::string& task, size_t count,
                                     std::string_view digest) {
  MUSTER_TRY(const RebuiltTask* whole, rebuild_task(task, count, digest));
  eval::TaskData data = whole->data;
  data.items = data.items.slice(0, count);
  return data;
}

}  // namespace

Result<eval::TaskData> read_run_items(const pb::JobRow& run, const std::string& task, size_t count,
                                      std::string_view digest, const PageReader& read) {
  if (manifest_of(run).empty()) return rebuilt_items(task, count, digest);
  auto stored = unpack_items(run, read, task, 0, count);
  if (!stored && route_of(run).is_built_in()) {
    if (auto rebuilt = rebuilt_items(task, count, digest)) return rebuilt;
  }
  MUSTER_TRY(eval::TaskData data, std::move(stored));
  record_token_limit(run.model(), data.config);
  eval::apply_unawaited_think_end(run.request().think_end_token(), data.items);
  if (data.items.size() == count) return data;
  return fail(Code::kDataLoss, "the job's pages lack the items of " + printable(task) +
                                   "; run the job again with --force");
}

Digest RebuiltTask::digest_of_first(size_t count) const {
  return eval::frozen_digest(
      std::vector(digests.begin(), digests.begin() + static_cast<std::ptrdiff_t>(count)));
}

Result<const RebuiltTask*> rebuild_task(const std::string& task) {
  MUSTER_TRY(const eval::Task* known, eval::find_task(task));
  if (!known->is_bundled)
    return fail(Code::kUnsupported, "the data of " + task + " is not built in");
  MUSTER_TRY_STATUS(eval::check_bundle());  // It may be installed while the website runs.
  static const auto all = rebuild_bundled_tasks();
  return all.at(task).map([](const RebuiltTask& rebuilt) { return &rebuilt; });
}

Result<const RebuiltTask*> rebuild_task(const std::string& task, size_t count,
                                        std::string_view digest) {
  MUSTER_TRY(const RebuiltTask* rebuilt, rebuild_task(task));
  if (count <= rebuilt->digests.size() && rebuilt->digest_of_first(count).view() == digest)
    return rebuilt;
  return fail(Code::kUnsupported, task +
                                      " was run with the prompts of another release of muster; use "
                                      "that release to write its samples");
}

}  // namespace muster::wire
