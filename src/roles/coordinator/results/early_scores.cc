#include "roles/coordinator/results/early_scores.h"

#include <algorithm>
#include <span>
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

// Everyone reads JobRow.partial, so it gets the lone answers only of --redundancy auto.
bool is_finished(const Situation& s, const Item& item) {
  if (!item.provisional)
    return item.has_failed || (item.acknowledged && !item.is_settled_segment());
  return s.lone_voters == LoneVoters::kProven && item.segment == 0;
}

// Advances `finished`. An item can lose its answer again, so the end needs a second pass.
template <typename Predicate>
bool holds_for_task(std::span<const Item> own, const Predicate& holds, size_t& finished) {
  const auto advance = [&] {
    while (finished < own.size() && holds(own[finished])) ++finished;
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
    const bool has_metrics = by_lm_eval || !(*tasks_)[i].scoring.metrics.empty();
    if (has_metrics || by_client) finished_.waiting[i] = 0;
    // A client's scorer may execute the answers, and never gets unchecked ones.
    if (has_metrics && !by_client) unchecked_.waiting[i] = 0;
  }
  // Starting lm-eval takes about this long, which a short job should not spend twice.
  due_ = now + (by_lm_eval ? seconds(10) : kMinPause);
}

Duration EarlyScores::pause() const {
  return std::max<Duration>(
      kMinPause,
      milliseconds(10) * static_cast<int64_t>(finished_.scored.size() + unchecked_.scored.size()));
}

// Finished tasks are scored again only while some task lacks checks, because a group needs all.
std::vector<size_t> EarlyScores::answered_tasks(const Situation& s) {
  const auto is_answered = [&](const Item& item) { return s.items.is_answered(item); };
  const auto lacks_check = [&](const Item& item) {
    return item.is_open() && !is_finished(s, item);
  };
  std::vector<size_t> answered;
  for (auto& [task, count] : unchecked_.waiting) {
    if (holds_for_task(s.items.of_task(task), is_answered, count)) answered.push_back(task);
  }
  const auto is_unchecked = [&](size_t task) {
    return std::ranges::any_of(s.items.of_task(task), lacks_check);
  };
  if (unchecked_.scored.empty() && std::ranges::none_of(answered, is_unchecked)) return {};
  return answered;
}

void EarlyScores::evaluate_due(Instant now, const Situation& situation,
                               std::optional<double> seconds_left, Effects& effects) {
  constexpr double kMinSecondsLeft = 3;
  const Items& items = situation.items;
  if (finished_.waiting.empty() || !batch_.empty() || has_news() || items.progress().open() == 0)
    return;
  const bool wants_unchecked = !unchecked_.waiting.empty() && items.contradictions().empty() &&
                               seconds_left.value_or(kMinSecondsLeft) >= kMinSecondsLeft;
  // The job's progress reports wake it often enough. The last first answer is not left to a poll.
  const bool is_urgent = wants_unchecked && items.demand().unanswered() == 0 && !has_hurried_;
  if (now < due_ || (now < next_poll_ && !is_urgent)) return;
  has_hurried_ |= is_urgent;
  next_poll_ = now + kMinPause;
  std::vector<size_t> selected =
      wants_unchecked ? answered_tasks(situation) : std::vector<size_t>();
  is_batch_unchecked_ = !selected.empty();
  const auto can_be_scored = [&](const Item& item) { return is_finished(situation, item); };
  for (auto& [task, count] : finished_.waiting) {
    if (!is_batch_unchecked_ && holds_for_task(items.of_task(task), can_be_scored, count))
      selected.push_back(task);
  }
  if (selected.empty()) return;
  MUSTER_PROBE("a task is scored before its job ends");
  if (is_batch_unchecked_) MUSTER_PROBE("a task is scored before its checks end");
  const wire::Notes notes = is_batch_unchecked_ ? wire::Notes() : job_notes(situation);
  for (const size_t task : selected) {
    series().waiting.erase(task);
    batch_[(*tasks_)[task].task] = is_batch_unchecked_ ? unchecked_result(row_, items, task)
                                                       : task_result(row_, items, task, notes);
  }
  Evaluate command = evaluation_of(row_, tasks_, items, selected);
  command.earlier = series().scored;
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
  pb::JobResult& scores =
      is_batch_unchecked_ ? *commit.mutable_unchecked() : *commit.mutable_scores();
  bool has_scorer_error = false;
  for (const pb::TaskResult& task : evaluated.metrics->tasks()) {
    if (task.has_incomplete() && task.incomplete().failed_items() == 0) {
      has_scorer_error = true;
      continue;
    }
    wire::merge_scores(task, *scores.add_tasks() = batch.at(task.task()));
    series().scored.push_back(std::make_shared<pb::TaskResult>(task));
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
