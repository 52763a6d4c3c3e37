#include "roles/coordinator/results/early_scores.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/probe.h"
#include "roles/coordinator/results/job_result.h"
#include "roles/coordinator/results/model_note.h"
#include "wire/envelope.h"
#include "wire/records/run_key.h"
#include "wire/results/merge_scores.h"
#include "wire/route.h"

namespace muster::roles::coordinator {
namespace {

bool can_be_scored(const Items& items, const Item& item) {
  if (!item.provisional)
    return item.has_failed || (item.acknowledged && !item.is_settled_segment());
  // The vote on a later segment has only the end of its text.
  return item.segment == 0 && item.votes.settled_by(1, items.rules_of(item)).has_value();
}

// Advances `finished`. A provisional item can open again, so the end needs a second pass.
bool is_task_finished(const Items& items, size_t task, size_t& finished) {
  const auto own = items.of_task(task);
  const auto advance = [&] {
    while (finished < own.size() && can_be_scored(items, own[finished])) ++finished;
    return finished == own.size();
  };
  if (!advance()) return false;
  finished = 0;
  return advance();
}

}  // namespace

void EarlyScores::begin(Instant now, std::shared_ptr<const FrozenTasks> tasks) {
  tasks_ = std::move(tasks);
  const bool by_lm_eval = wire::route_of(row_).scored_by == wire::ScoredBy::kLmEval;
  // After a cancellation, such a client scores the tasks that are listed as finished.
  const bool by_client = wire::route_of(row_).scored_by == wire::ScoredBy::kClient;
  for (size_t i = 0; i < tasks_->size(); ++i) {
    if (by_lm_eval || by_client || !(*tasks_)[i].scoring.metrics.empty()) waiting_[i] = 0;
  }
  // Starting lm-eval takes about this long, which a short job should not spend twice.
  due_ = now + (by_lm_eval ? seconds(10) : kMinPause);
}

Duration EarlyScores::pause() const {
  return std::max<Duration>(kMinPause, milliseconds(10) * std::ssize(scored_));
}

void EarlyScores::evaluate_due(Instant now, const Situation& situation, Effects& effects) {
  const Items& items = situation.items;
  if (waiting_.empty() || !batch_.empty() || has_news() || items.progress().open() == 0) return;
  if (now < due_) return;  // The job's progress reports wake it often enough.
  due_ = now + kMinPause;
  std::vector<size_t> selected;
  for (auto& [task, finished] : waiting_) {
    if (is_task_finished(items, task, finished)) selected.push_back(task);
  }
  if (selected.empty()) return;
  MUSTER_PROBE("a task is scored before its job ends");
  const wire::Notes notes = job_notes(situation);
  for (const size_t task : selected) {
    waiting_.erase(task);
    batch_[(*tasks_)[task].task] = task_result(row_, items, task, notes);
  }
  Evaluate command = evaluation_of(row_, tasks_, items, selected);
  command.earlier = scored_;
  command.is_early = true;
  asked_ = now;
  effects.run.push_back(std::move(command));
}

void EarlyScores::on_evaluated(Instant now, const Evaluated& evaluated) {
  auto batch = std::exchange(batch_, {});
  due_ = now + std::max(pause(), 3 * (now - asked_));
  if (batch.empty() || !evaluated.metrics) return;
  pb::Envelope envelope = envelope_to_server();
  pb::CommitScores& commit = *envelope.mutable_commit_scores();
  *commit.mutable_key() = wire::key_of(row_);
  commit.set_revision(++revision_);
  pb::JobResult& scores = *commit.mutable_scores();
  bool has_scorer_error = false;
  for (const pb::TaskResult& task : evaluated.metrics->tasks()) {
    if (task.has_incomplete() && task.incomplete().failed_items() == 0) {
      has_scorer_error = true;
      continue;
    }
    wire::merge_scores(task, *scores.add_tasks() = batch.at(task.task()));
    scored_.push_back(std::make_shared<pb::TaskResult>(task));
  }
  for (const pb::GroupResult& group : evaluated.metrics->groups()) {
    if (!has_scorer_error || !group.has_incomplete()) *scores.add_groups() = group;
  }
  for (const pb::ItemScores& items : evaluated.items) {
    if (!batch.at(items.task()).provisional()) chunks_.add_scores(items);
  }
  request_.say(std::move(envelope));
}

void EarlyScores::on_committed(const pb::ScoresCommitted& committed) {
  if (committed.revision() == revision_) request_.on_answer();
}

}  // namespace muster::roles::coordinator
