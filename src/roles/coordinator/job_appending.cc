// The methods of Job that only an open job needs.
#include <memory>
#include <utility>

#include "base/probe.h"
#include "roles/coordinator/job.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {

Status Job::open(const FrozenTasks& tasks) {
  const bool is_valid = tasks.size() == 1 && tasks.front().items.empty() &&
                        tasks.front().scoring.output == eval::Output::kUnscored &&
                        tasks.front().scoring.metrics.empty();
  if (!is_valid)
    return fail(Code::kInvalidArgument, "an open job must have one unscored task without items");
  items_.open_job(tasks.front(), key_.job(), rng_.fork("lots").next());
  return {};
}

void Job::advance_open(Instant now, Effects& effects) {
  if (auto read = pages_.next_read(now, effects)) {
    read->run = key_;
    read->row = row_;
    read->earlier = std::make_shared<const eval::ItemList>(items_.frozen().tasks().front().items);
    effects.run.emplace_back(std::move(*read));
  }
  if (phase_ == Phase::kRunning) return worker_requests_.ask_if_changed(now, effects);
  // Storage can have no answer yet, so the job ends even in a pool without a storage node.
  const bool is_unanswered = !is_taken_over() || items_.size() == 0;
  if (phase_ >= Phase::kSealing && pages_.has_ended() && is_unanswered)
    begin_evaluating(now, effects);
}

void Job::on_pages_read(Instant now, const AppendedRead& read, Effects& effects) {
  if (phase_ > Phase::kRunning || !pages_.is_awaited(read.call)) return;
  if (!read.items) {
    const Error& error = read.items.error();
    if (error.code != Code::kTryLater) return give_up(error, effects);
    MUSTER_PROBE("appended pages are read again");
    if (pages_.failure() != error.message) {
      effects.warn("job " + short_id(key_.job()) + " is waiting: " + error.message,
                   {.job = key_.job()});
    }
    return pages_.on_failure(now, error.message);
  }
  const size_t count = (*read.items)->size();
  if (count != pages_.awaited_items() || items_.size() + count > wire::kMaxOpenJobItems) {
    return give_up(
        {Code::kDataLoss, "an appended page does not have the number of items that it should"},
        effects);
  }
  pages_.on_read();
  // Waits for other owners count from the last vote, and idle time is not part of them.
  if (items_.progress().open() == 0) owners_.on_vote(now);
  const auto first = static_cast<uint32_t>(items_.size());
  items_.append(*read.items);
  chunks_.extend(items_);
  for (uint32_t i = first; i < items_.size(); ++i) {
    const auto refusal = read.refused.find(i);
    item_failures_.on_appended(items_[i], refusal == read.refused.end() ? "" : refusal->second,
                               effects);
    quorum_waits_.add(i);
  }
  reusable_.add(read.reusable);
  settling_.take_reusable(read.reusable);
  settling_.take_items(now, first, effects);
}

// A successor first puts together the texts whose segments are all settled.
void Job::close(Instant now, Effects& effects) {
  if (!is_closing_) {
    settling_.continue_texts(now, effects);
    if (items_.texts().has_text_to_continue()) return;
    if (items_.progress().open() > 0) MUSTER_PROBE("a job is closed with unanswered items");
    is_closing_ = true;
    settling_.end();
  }
  leasing_.withdraw_all(effects);
  standings_.send_due(now, effects);
}

}  // namespace muster::roles::coordinator
