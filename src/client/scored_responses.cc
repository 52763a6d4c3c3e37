#include "client/scored_responses.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/ended_run.h"
#include "client/job_pages.h"
#include "client/rescoring.h"
#include "client/response_file.h"
#include "eval/metric.h"
#include "host/scores/final_answers.h"
#include "host/scores/task_grades.h"
#include "wire/results/grades.h"
#include "wire/results/partial_result.h"

namespace muster::client {
namespace {

Status apply_grading(const host::Grading& grading, ScoredResponses& scored) {
  MUSTER_TRY(host::GradedSet graded, host::grade_responses(scored.set, grading));
  scored.metrics = host::scorer_metrics(scored.set, graded).metrics;
  scored.scorer = graded.scorer;
  scored.grades = std::move(graded.grades);
  for (const eval::answers::Reading& reading : graded.readings)
    scored.scores.push_back(reading.score);
  return {};
}

// `metric` is the name of the share of right texts.
void keep_stored_grades(std::vector<pb::Grade> grades, const std::string& metric,
                        ScoredResponses& scored) {
  scored.grades = std::move(grades);
  for (const pb::Grade& grade : scored.grades)
    scored.scores.push_back(wire::is_right(grade) ? 1 : 0);
  scored.metrics.emplace_back().set_name(metric);
  scored.metrics.back().set_value(eval::mean(scored.scores));
  scored.notes.emplace_back(
      "these are the stored verdicts of the task's own metric, because no scorer suits the task");
}

// The file's targets may be something else than answers, such as the indices of choices.
void note_lost_matches(const std::vector<bool>& is_exact_match, ScoredResponses& scored) {
  size_t count = 0, first = 0;
  for (size_t i = 0; !is_exact_match.empty() && i < scored.grades.size(); ++i) {
    const bool is_lost =
        is_exact_match[scored.set.texts[i].problem] && !wire::is_right(scored.grades[i]);
    if (is_lost && count++ == 0) first = i;
  }
  if (count == 0) return;
  scored.notes.push_back("the scorer counts " + std::to_string(count) + " of " +
                         std::to_string(scored.grades.size()) +
                         " texts as wrong that the file's exact_match counts as right, such as " +
                         scored.set.place(first));
}

// The names of a task, or of a group with everything in it.
std::set<std::string> names_within(const std::string& name, const pb::JobResult& result) {
  std::set<std::string> names{name};
  for (const pb::GroupResult& group : result.groups()) {
    if (names.contains(group.group()))
      names.insert(group.children().begin(), group.children().end());
  }
  return names;
}

bool may_have_texts(const pb::TaskResult& task) {
  const auto output = eval::to_output(task.output_type());
  return output == eval::Output::kGenerate || output == eval::Output::kUnscored ||
         (!output && task.metrics().empty());
}

// The result has no grades if the task cannot be scored.
Result<ScoredResponses> score_stored_task(const EndedRun& run, const eval::TaskData& task,
                                          const pb::TaskResult& result, uint32_t repeats,
                                          const host::Grading& grading) {
  pb::ItemScores stored;
  MUSTER_TRY(const auto settled, read_settled(run.answers(task.task), task, &stored));
  const host::AnsweredPart part(task, settled);
  MUSTER_TRY(host::AnsweredTask answered, host::final_answers(part, settled, repeats));
  if (!answered.has_only_texts()) return ScoredResponses();
  ScoredResponses scored{.set = host::response_set_of(std::move(answered))};
  if (part.has_failures()) {
    scored.notes.push_back(std::to_string(task.items.size() - part.indices().size()) + " of " +
                           std::to_string(task.items.size()) +
                           " texts are left out, because their documents lack an answer");
  }
  if (const auto chosen = host::grading_for(task, result, scored.set, grading)) {
    MUSTER_TRY_STATUS(apply_grading(*chosen, scored));
    return scored;
  }
  std::vector<pb::Grade> grades;
  for (const size_t index : part.indices()) {
    const pb::ItemScore& item = stored.items(static_cast<int>(index));
    if (!item.has_grade()) return scored;
    grades.push_back(item.grade());
  }
  const pb::Metric* main = wire::main_metric(result);
  keep_stored_grades(std::move(grades), main != nullptr ? main->name() : "right", scored);
  return scored;
}

}  // namespace

Result<ScoredResponses> score_file(const std::string& path, host::Grading grading) {
  MUSTER_TRY(ResponseFile file, read_response_file(path));
  ScoredResponses scored{.set = std::move(file.set), .notes = std::move(file.notes)};
  if (grading.is_automatic()) grading.scorer = file.scorer;
  if (grading.is_automatic() && !file.metrics.empty() &&
      std::ranges::none_of(file.metrics, host::compares_with_target)) {
    if (file.grades.empty()) {
      return fail(Code::kUnsupported, path + ": its metric " + file.metrics.front() +
                                          " does not compare answers with a target; pass --scorer");
    }
    keep_stored_grades(std::move(file.grades), "right", scored);
    return scored;
  }
  MUSTER_TRY_STATUS(apply_grading(grading, scored));
  note_lost_matches(file.is_exact_match, scored);
  return scored;
}

Status score_run(PoolClient& pool, const pb::JobRow& row, const std::string& only,
                 host::Grading grading, const std::function<void(const ScoredResponses&)>& take) {
  if (grading.is_automatic()) grading.scorer = eval::answers::to_scorer(row.request().scorer());
  MUSTER_TRY(const EndedRun run, EndedRun::open(pool, row));
  const std::set<std::string> selected = names_within(only, wire::scores_of(row));
  bool has_any = false;
  for (const pb::TaskResult& stored : run.tasks()) {
    if ((!only.empty() && !selected.contains(stored.task())) || !may_have_texts(stored)) continue;
    MUSTER_TRY(const eval::TaskData task, read_run_task(pool, row, stored));
    const auto scored = score_stored_task(run, task, wire::with_item_metrics(stored),
                                          row.request().repeats(), grading);
    if (!scored && grading.function.empty()) return fail(scored.error().in(task.task));
    if (!scored) return fail(scored.error());
    if (!scored->grades.empty()) take(*scored);
    if (scored->grades.empty() && !scored->set.texts.empty())
      pool.on_news("no scorer suits " + task.task + "; pass --scorer to score it");
    has_any |= !scored->grades.empty();
  }
  if (has_any) return {};
  return fail(Code::kUnsupported, "job " + row.job() + " has no generated answers to score" +
                                      (only.empty() ? "" : " in a task or group named " + only));
}

}  // namespace muster::client
