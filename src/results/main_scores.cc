#include "results/main_scores.h"

#include <map>
#include <utility>

#include "base/digest.h"
#include "eval/generation_kwargs.h"
#include "results/run_settings.h"
#include "wire/results/grades.h"
#include "wire/results/group_scores.h"
#include "wire/results/leading_metric.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_outline.h"
#include "wire/route.h"
#include "wire/runs/file_facts.h"
#include "wire/task_options.h"

namespace muster::results {
namespace {

void hash_questions(const pb::JobRow& run, const pb::TaskResult& task, Hasher& hasher) {
  const pb::JobRequest& request = run.request();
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
  const std::string& plain = request.manifest_without_columns();
  if (!has_definition || !has_template)
    hasher.add_field(plain.empty() ? request.manifest() : plain);
  Json settings = score_settings(run, task);
  settings.erase("gen_kwargs");
  settings.erase(kPromptSetting);  // The digests cover it, and older runs did not record it.
  if (!settings.empty()) hasher.add_field(settings_id(settings));
  if (task.output_type() != eval::to_string(eval::Output::kGenerate)) {
    return hasher.add_field(has_template ? task.documents_digest() : task.task_digest());
  }
  // The digest of generation requests includes the model's own defaults.
  hasher.add_field(task.documents_digest());
  hasher.add_field(request.gen_kwargs());
  hasher.add_field(std::to_string(options.sampling_seed));
}

// Examples count only if the user has asked for them, because a base model's form has its own.
void hash_without_form(const pb::JobRow& run, const pb::TaskResult& task, Hasher& hasher) {
  const eval::TaskOptions options = wire::task_options(run.request());
  hasher.add_field(task.documents_digest());
  hasher.add_field(std::to_string(task.items()));
  hasher.add_field(std::to_string(options.fewshot_of(task.task()).value_or(-1)));
  hasher.add_field(settings_id(without_form(score_settings(run, task))));
  hasher.add_field(std::to_string(options.sampling_seed));
}

std::string key_of_score(const pb::JobRow& run, const std::vector<const pb::TaskResult*>& tasks,
                         const MainScore& score, const auto& hash_task) {
  constexpr size_t kKeyDigits = 16;
  Hasher hasher;
  hasher.add_field(score.task.task());
  hasher.add_field(score.metric.name());
  if (const uint32_t edition = wire::ranked_edition(score.metric))
    hasher.add_field(std::to_string(edition));
  for (const pb::TaskResult* task : tasks) {
    hash_task(run, *task, hasher);
    const std::string& version = task->grading().version();
    if (score.metric.traits().is_of_scorer() && !version.empty()) hasher.add_field(version);
  }
  return hasher.finish_sha256().hex().substr(0, kKeyDigits);
}

std::optional<MainScore::Form> form_of_score(const pb::JobRow& run, const MainScore& score) {
  const bool has_template = run.request().lm_eval().apply_chat_template();
  if (!wire::has_files(run.request()) || !(has_template || wire::is_asked_plainly(run, score.task)))
    return std::nullopt;
  using enum MainScore::Form::Kind;
  const bool is_short = score.task.generation().max_tokens() == eval::kDefaultGeneratedTokens;
  return MainScore::Form{!has_template ? kPlain
                         : is_short    ? kShortChat
                                       : kChat,
                         key_of_score(run, {&score.task}, score, hash_without_form),
                         describe_settings(without_form(score_settings(run, score.task)))};
}

const pb::Metric* main_or_first_metric(const pb::TaskResult& task) {
  const pb::Metric* main = wire::main_metric(task);
  return main != nullptr ? main : &task.metrics(0);
}

// `choose` gives a task's metric, or null to leave the task out.
std::vector<MainScore> scores_by(const pb::JobRow& run,
                                 const pb::Metric* (*choose)(const pb::TaskResult&)) {
  std::map<std::string, std::vector<const pb::TaskResult*>> members;
  for (const wire::OutlineEntry& entry : wire::result_outline(wire::scores_of(run))) {
    auto& tasks = members[entry.group ? entry.group->group() : entry.tasks.front()->task()];
    tasks.insert(tasks.end(), entry.tasks.begin(), entry.tasks.end());
  }
  std::vector<MainScore> scores;
  for (pb::TaskResult& task : wire::outermost_scores(wire::scores_of(run))) {
    const pb::Metric* metric = choose(task);
    if (metric == nullptr) continue;
    MainScore& score = scores.emplace_back();
    score.metric = *metric;
    score.task = std::move(task);
    score.settings = describe_settings(score_settings(run, score.task));
    if (wire::has_outdated_rules(score.metric))
      score.settings.append(score.settings.empty() ? "" : ", ").append("earlier rules");
    score.key = key_of_score(run, members[score.task.task()], score, hash_questions);
    score.form = form_of_score(run, score);
  }
  return scores;
}

}  // namespace

bool differ_only_in_form(const MainScore& a, const MainScore& b) {
  return a.form && b.form && a.form->kind != b.form->kind && a.form->key == b.form->key;
}

std::vector<MainScore> main_scores(const pb::JobRow& run) {
  return scores_by(run, main_or_first_metric);
}

std::vector<MainScore> scorer_scores(const pb::JobRow& run) {
  std::vector<MainScore> scores = scores_by(
      run, [](const pb::TaskResult& task) { return wire::scorer_metric(task.metrics()); });
  for (MainScore& overlap : scores_by(
           run, [](const pb::TaskResult& task) { return wire::overlap_metric(task.metrics()); }))
    scores.push_back(std::move(overlap));
  return scores;
}

std::vector<MainScore> leading_scores(const pb::JobRow& run, wire::Lead lead) {
  std::vector<MainScore> scores = main_scores(run);
  if (lead != wire::Lead::kScorer) return scores;
  for (MainScore& own : scores_by(run, wire::own_leading_metric)) {
    std::erase_if(scores, [&](const auto& main) { return main.task.task() == own.task.task(); });
    scores.push_back(std::move(own));
  }
  return scores;
}

}  // namespace muster::results
