#include "results/main_scores.h"

#include <map>
#include <utility>

#include "base/digest.h"
#include "results/run_settings.h"
#include "wire/results/group_scores.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_outline.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::results {
namespace {

void hash_questions(const pb::JobRequest& request, const pb::TaskResult& task, Hasher& hasher) {
  const eval::TaskOptions options = wire::task_options(request);
  hasher.add_field(task.task());
  hasher.add_field(task.version());
  hasher.add_field(std::to_string(task.items()));
  hasher.add_field(std::to_string(task.num_fewshot()));
  hasher.add_field(task.num_fewshot() > 0 ? std::to_string(options.fewshot_seed) : "");
  // An upload may have been edited. Its manifest shows that, but also depends on a chat template.
  const bool has_template = request.lm_eval().apply_chat_template();
  const bool has_definition =
      wire::route_of(request).is_upload() && !task.definition_digest().empty();
  if (has_definition) hasher.add_field(task.definition_digest());
  if (!has_definition || !has_template) hasher.add_field(request.manifest());
  Json settings = score_settings(request, task);
  settings.erase("gen_kwargs");
  if (!settings.empty()) hasher.add_field(settings_id(settings));
  if (task.output_type() != eval::to_string(eval::Output::kGenerate)) {
    return hasher.add_field(has_template ? task.documents_digest() : task.task_digest());
  }
  // The digest of generation requests includes the model's own defaults.
  hasher.add_field(task.documents_digest());
  hasher.add_field(request.gen_kwargs());
  hasher.add_field(std::to_string(options.sampling_seed));
}

std::string key_of_score(const pb::JobRow& run, const std::vector<const pb::TaskResult*>& tasks,
                         const MainScore& score) {
  constexpr size_t kKeyDigits = 16;
  Hasher hasher;
  hasher.add_field(score.task.task());
  hasher.add_field(score.metric.name());
  for (const pb::TaskResult* task : tasks) hash_questions(run.request(), *task, hasher);
  return hasher.finish_sha256().hex().substr(0, kKeyDigits);
}

}  // namespace

std::vector<MainScore> main_scores(const pb::JobRow& run) {
  std::map<std::string, std::vector<const pb::TaskResult*>> members;
  for (const wire::OutlineEntry& entry : wire::result_outline(wire::scores_of(run))) {
    auto& tasks = members[entry.group ? entry.group->group() : entry.tasks.front()->task()];
    tasks.insert(tasks.end(), entry.tasks.begin(), entry.tasks.end());
  }
  std::vector<MainScore> scores;
  for (pb::TaskResult& task : wire::outermost_scores(wire::scores_of(run))) {
    const pb::Metric* main = wire::main_metric(task);
    MainScore& score = scores.emplace_back();
    score.metric = main != nullptr ? *main : task.metrics(0);
    score.task = std::move(task);
    score.settings = describe_settings(score_settings(run.request(), score.task));
    score.key = key_of_score(run, members[score.task.task()], score);
  }
  return scores;
}

}  // namespace muster::results
