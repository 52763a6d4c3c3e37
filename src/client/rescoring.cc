#include "client/rescoring.h"

#include <algorithm>
#include <utility>

#include "base/disk/spool.h"
#include "base/printable.h"
#include "client/job_pages.h"
#include "host/scores/final_answers.h"
#include "host/scores/group_results.h"
#include "host/scores/problems.h"
#include "host/scores/task_grades.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"
#include "wire/results/notes.h"

namespace muster::client {
namespace {

pb::ItemScore stored_score(const pb::ItemResult& item) {
  pb::ItemScore score;
  *score.mutable_values() = item.values();
  *score.mutable_answers() = item.answers();
  score.set_is_right((item.marks() & wire::item_mark::kRight) != 0);
  score.set_continues_document(item.continues_document());
  if (item.has_grade()) *score.mutable_grade() = item.grade();
  return score;
}

bool is_scored_generation(const pb::TaskResult& task) {
  return task.output_type() == eval::to_string(eval::Output::kGenerate) && !task.metrics().empty();
}

bool has_scorer_metric(const pb::TaskResult& task) {
  return wire::scorer_metric(task.metrics()) != nullptr;
}

Error why_left_out(const pb::TaskResult& task) {
  const auto note = std::ranges::find(task.notes(), pb::Note::SCORER, &pb::Note::kind);
  return {Code::kUnsupported,
          task.task() + ": " +
              (note == task.notes().end() ? "a scorer needs one generated text per item"
                                          : note->text())};
}

}  // namespace

Result<host::Grading> parse_scorer(const std::string& text) {
  host::Grading grading{.scorer = eval::answers::to_scorer(text)};
  const size_t colon = text.rfind(':');
  if (colon != std::string::npos && text.substr(0, colon).ends_with(".py") &&
      colon + 1 < text.size()) {
    grading.function = expanded(text.substr(0, colon)).string() + text.substr(colon);
  } else if (!text.empty() && !grading.scorer) {
    return fail(Code::kInvalidArgument,
                "--scorer must be number, letter, math, contains, or your own function as "
                "FILE.py:NAME, not '" +
                    printable(text) + "'");
  }
  return grading;
}

Status check_targets_fit(const host::Grading& grading, const std::vector<eval::TaskData>& tasks) {
  for (const eval::TaskData& task : tasks) {
    if (!grading.scorer || task.scoring.output != eval::Output::kGenerate) continue;
    host::ResponseSet set;
    for (const eval::Item& item : task.items) {
      set.problems.push_back({.targets = host::problem_of(item).targets});
      set.numbers.push_back(item.doc_id);
    }
    if (const Status fit = host::check_targets(*grading.scorer, set); !fit)
      return fail(fit.error().in(task.task));
  }
  return {};
}

Result<std::vector<roles::Responses>> read_settled(wire::ItemCursor answers,
                                                   const eval::TaskData& task,
                                                   pb::ItemScores* scores) {
  std::vector<roles::Responses> settled;
  roles::TextStore texts;
  for (size_t number = 0; number < task.items.size(); ++number) {
    const size_t requests = task.items.read(number, eval::Detail::kScoring).requests.size();
    MUSTER_TRY(const pb::ItemResult* item, answers.at(number, requests));
    texts.store(settled.emplace_back(item->responses().begin(), item->responses().end()));
    MUSTER_TRY_STATUS(move_to_spool(texts.take_batch()));
    if (scores != nullptr) *scores->add_items() = stored_score(*item);
  }
  return settled;
}

Status grade_stored_task(const EndedRun& run, const eval::TaskData& task, uint32_t repeats,
                         const host::Grading& grading, pb::TaskResult& result,
                         pb::ItemScores& scores) {
  if (!is_scored_generation(result)) return {};
  scores.set_task(task.task);
  MUSTER_TRY(const auto settled, read_settled(run.answers(task.task), task,
                                              scores.items().empty() ? &scores : nullptr));
  const host::AnsweredPart part(task, settled);
  MUSTER_TRY(host::AnsweredTask answered, host::final_answers(part, settled, repeats));
  return host::add_grades(std::move(answered), grading, result, scores);
}

Result<ScoredRun> regrade_run(PoolClient& pool, const pb::JobRow& row,
                              const host::Grading& grading) {
  MUSTER_TRY(const EndedRun run, EndedRun::open(pool, row));
  ScoredRun scored{.row = row};
  for (pb::TaskResult& result : *scored.row.mutable_result()->mutable_tasks()) {
    if (!is_scored_generation(result)) continue;
    MUSTER_TRY(const eval::TaskData task, read_run_task(pool, row, result));
    MUSTER_TRY_STATUS(grade_stored_task(run, task, row.request().repeats(), grading, result,
                                        scored.item_scores.emplace_back()));
  }
  const auto& tasks = scored.row.result().tasks();
  if (std::ranges::none_of(tasks, has_scorer_metric)) {
    const auto first = std::ranges::find_if(tasks, is_scored_generation);
    if (first != tasks.end()) return fail(why_left_out(*first));
  }
  host::add_group_grades(*scored.row.mutable_result());
  return scored;
}

bool lacks_requested_math(const pb::JobRow& row) {
  return eval::answers::to_scorer(row.request().scorer()) == eval::answers::Scorer::kMath &&
         std::ranges::none_of(row.result().tasks(), has_scorer_metric);
}

}  // namespace muster::client
