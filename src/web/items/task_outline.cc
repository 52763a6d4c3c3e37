#include "web/items/task_outline.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "eval/repeats.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/manifest.h"
#include "wire/pages/pages.h"
#include "wire/results/document_count.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/task_options.h"
#include "wire/task_selection.h"

namespace muster::web {
namespace {

using eval::Output;

// Results of release 1 have no output type.
Output output_of(const pb::TaskResult& result) {
  return eval::to_output(result.output_type()).value_or(Output::kMultipleChoice);
}

int64_t samples_asked(const pb::JobRequest& request, const eval::Scoring& scoring) {
  return output_type(scoring) == Output::kGenerate ? std::max<int64_t>(1, request.repeats()) : 1;
}

// A subset's numbers are known only once it is drawn. Until then, a group's tasks get their shares
// by their published sizes.
int64_t documents_asked(const pb::JobRequest& request, const eval::Task& task) {
  if (!request.has_subset())
    return eval::limited(task.documents, wire::task_options(request).limit);
  const auto groups = wire::built_in_groups_of(request);
  int64_t before = 0, all = 0;
  if (const auto own = groups.find(task.name); own != groups.end()) {
    for (const eval::Task& other : eval::tasks()) {
      if (&other == &task) before = all;
      const auto group = groups.find(other.name);
      if (group != groups.end() && group->second == own->second) all += other.documents;
    }
  }
  all = std::max({all, task.documents, int64_t{1}});
  const int64_t drawn = std::min<int64_t>(request.subset(), all);
  return drawn * (before + task.documents) / all - drawn * before / all;
}

void take_from_catalog(const eval::Task& task, const pb::JobRequest& request, TaskOutline& out) {
  const eval::TaskOptions options = wire::task_options(request);
  out.version = task.version;
  out.shots = eval::resolve_fewshot(task, options).value_or(0);
  out.items = documents_asked(request, task) * samples_asked(request, task.scoring);
  out.documents = task.documents;
  out.scoring = task.scoring;
}

void take_from_result(const pb::JobRequest& request, const pb::TaskResult& result,
                      TaskOutline& out) {
  out.version = result.version();
  out.shots = result.num_fewshot();
  if (!wire::route_of(request).takes_appends()) out.items = result.items();
  out.documents = result.documents();
  out.result = wire::with_item_metrics(result);
  out.samples = std::max<int64_t>(1, wire::items_per_document(result));
  const wire::Route route = wire::route_of(request, result);
  out.is_gated = result.gated();
  if (!out.scoring.metrics.empty()) return;
  if (route.uses_lm_eval || route.is_reported) {
    out.scoring.external = output_of(result);
  } else {
    out.scoring.output = output_of(result);
  }
}

void take_from_manifest(const pb::JobRequest& request, const pb::ManifestTask& listed,
                        TaskOutline& out) {
  const auto json = parse_json(listed.scoring(), wire::kMostPageBytes);
  auto scoring = json.and_then(eval::scoring_from_json);
  if (!scoring) return;
  out.version = listed.version();
  out.shots = listed.num_fewshot();
  out.documents = listed.documents();
  const wire::Route route = wire::route_of(request, out.result);
  if (route.is_reported && !scoring->external) scoring->external = out.scoring.external;
  out.scoring = std::move(*scoring);
  out.samples = std::max(out.samples, samples_asked(request, out.scoring));
  if (const auto config = parse_json(listed.config(), wire::kMostPageBytes))
    out.samples = std::max<int64_t>(out.samples, eval::own_samples(*config));
  out.is_gated = out.result.gated() || listed.gated();
  out.config = listed.config();
  out.pages.assign(listed.pages().begin(), listed.pages().end());
  out.stored_samples = wire::samples_of(listed);
  if (!wire::route_of(request).takes_appends())
    out.items = static_cast<int64_t>(wire::item_count(listed));
}

TaskOutline outline_from_request(const pb::JobRow& run, const std::string& task) {
  TaskOutline outline{.task = task, .items = static_cast<int64_t>(wire::appended_item_count(run))};
  // Data counts as gated until the result or the manifest says otherwise. Both can be missing.
  outline.is_gated = wire::may_have_restricted_texts(run) && !wire::manifest_of(run).empty();
  if (const eval::Task* known = built_in_task(run.request(), task)) {
    take_from_catalog(*known, run.request(), outline);
  }
  return outline;
}

}  // namespace

const eval::Task* built_in_task(const pb::JobRequest& request, const std::string& name) {
  return wire::route_of(request).is_built_in() ? eval::find_task(name).value_or(nullptr) : nullptr;
}

int64_t items_asked(const pb::JobRequest& request, const std::string& task) {
  const eval::Task* known = built_in_task(request, task);
  if (known == nullptr) return 0;
  return documents_asked(request, *known) * samples_asked(request, known->scoring);
}

TaskOutline outline_of(const pb::JobRow& run, const std::string& task) {
  TaskOutline outline = outline_from_request(run, task);
  for (const pb::TaskResult& result : wire::scores_of(run).tasks()) {
    if (result.task() == task) take_from_result(run.request(), result, outline);
  }
  return outline;
}

wire::PageReader stored_pages(io::Archive& archive, std::string owner) {
  return [&archive, key = std::move(owner)](const std::string& digest) -> Result<std::string> {
    MUSTER_TRY(auto packed, archive.page(key, digest));
    if (!packed) return fail(Code::kDataLoss, "a page of the job is no longer stored");
    return *std::move(packed);
  };
}

Result<std::vector<TaskOutline>> read_outlines(io::Archive& archive, const pb::JobRow& run,
                                               const std::string& only) {
  std::vector<TaskOutline> outlines;
  std::map<std::string_view, size_t> indices;
  for (const std::string& task : run.request().tasks()) {
    if (!only.empty() && task != only) continue;
    indices.emplace(task, outlines.size());
    outlines.push_back(outline_from_request(run, task));
  }
  for (const pb::TaskResult& result : wire::scores_of(run).tasks()) {
    const auto found = indices.find(result.task());
    if (found != indices.end()) take_from_result(run.request(), result, outlines[found->second]);
  }
  const std::string& digest = wire::manifest_of(run);
  if (digest.empty()) return outlines;
  const auto manifest =
      wire::read_manifest(digest, stored_pages(archive, wire::page_owner(run)), only);
  if (!manifest && manifest.error().code != Code::kDataLoss) return fail(manifest.error());
  // A malformed manifest fails its job, whose page must still show why.
  if (!manifest) return outlines;
  for (const pb::ManifestTask& listed : manifest->tasks()) {
    const auto found = indices.find(listed.task());
    if (found != indices.end()) take_from_manifest(run.request(), listed, outlines[found->second]);
  }
  if (run.request().has_subset())  // A task without a question has left the job.
    std::erase_if(outlines, [](const TaskOutline& task) { return task.pages.empty(); });
  return outlines;
}

}  // namespace muster::web
