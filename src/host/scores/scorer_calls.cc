#include "host/scores/scorer_calls.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <set>
#include <utility>

#include "host/scores/group_results.h"
#include "wire/results/notes.h"

namespace muster::host {
namespace {

constexpr int kMaxScorerSplits = 16;  // Twelve isolate one task of the largest job.

void add_call_groups(std::vector<GroupScores> groups, std::set<std::string> absent_tasks,
                     std::vector<GroupScores>& all) {
  const std::set<std::string> partial = with_their_groups(std::move(absent_tasks), groups);
  for (GroupScores& group : groups) {
    group.has_values &= !partial.contains(group.result.group());
    const auto known = std::ranges::find_if(
        all, [&](const GroupScores& one) { return one.result.group() == group.result.group(); });
    if (known == all.end()) {
      all.push_back(std::move(group));
    } else if (group.has_values || known->result.metrics().empty()) {
      *known = std::move(group);
    }
  }
}

void add_call(const std::vector<AnsweredTask>& batch, Result<JobScores> scores,
              const std::vector<eval::TaskData>& job, ScorerOutcome& outcome) {
  const Error error = scores
                          ? Error{Code::kFailed, "the scorer did not score every task of the job"}
                          : scores.error();
  for (const AnsweredTask& task : batch) outcome.tasks.emplace(task.data->task, fail(error));
  if (!scores) return;
  std::set<std::string> absent;
  for (const eval::TaskData& task : job) absent.insert(task.task);
  for (const AnsweredTask& task : batch) absent.erase(task.data->task);
  for (TaskScores& task : scores->tasks) {
    const auto asked = outcome.tasks.find(task.result.task());
    if (asked != outcome.tasks.end()) asked->second = std::move(task);
  }
  add_call_groups(std::move(scores->groups), std::move(absent), outcome.groups);
}

// The scorer may aggregate a group in ways that pooling its tasks does not reproduce.
void note_pooled_groups(ScorerOutcome& outcome) {
  if (std::ranges::all_of(outcome.groups, &GroupScores::has_values)) return;
  const pb::Note note = wire::make_note(pb::Note::OTHER,
                                        "the scorer failed on all tasks together, so muster pooled "
                                        "the groups' scores, which may differ from lm-eval's");
  for (auto& [name, scores] : outcome.tasks) {
    if (scores) wire::add_notes({note}, scores->result);
  }
}

bool failed_with(const Result<JobScores>& scores, Code code) {
  return !scores && scores.error().code == code;
}

}  // namespace

Result<ScorerOutcome> call_scorer(const Scorer& scorer, std::vector<AnsweredTask> tasks,
                                  const std::vector<eval::TaskData>& job) {
  ScorerOutcome outcome;
  std::deque<std::vector<AnsweredTask>> batches;
  if (!tasks.empty()) batches.push_back(std::move(tasks));
  int splits = 0;
  for (; !batches.empty(); batches.pop_front()) {
    std::vector<AnsweredTask>& batch = batches.front();
    Result<JobScores> scores = scorer(batch);
    if (splits == 0 && failed_with(scores, Code::kFailed)) scores = scorer(batch);
    if (failed_with(scores, Code::kTryLater) || failed_with(scores, Code::kInterrupted))
      return fail(scores.error());
    if (scores || batch.size() == 1 || splits == kMaxScorerSplits) {
      add_call(batch, std::move(scores), job, outcome);
      for (AnsweredTask& task : batch) {
        AnsweredTask& kept = outcome.answers[task.data->task];
        kept = std::move(task);
      }
      continue;
    }
    ++splits;
    const auto first = std::make_move_iterator(batch.begin());
    const auto middle = first + std::ssize(batch) / 2;
    batches.emplace_back(first, middle);
    batches.emplace_back(middle, first + std::ssize(batch));
  }
  if (splits > 0) note_pooled_groups(outcome);
  return outcome;
}

}  // namespace muster::host
