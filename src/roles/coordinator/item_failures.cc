#include "roles/coordinator/item_failures.h"

#include <algorithm>

#include "base/probe.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "roles/coordinator/state/voters.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

// The first worker that a batch queue starts may be the only broken one.
bool may_still_be_tried(const Situation& s, const Item& item, Instant now, Instant failed_at) {
  const bool has_waited =
      s.items.can_grow() && !s.machines.lent().empty() && now - failed_at >= kMaxWaitForOthers;
  const bool may_come =
      has_waited ? s.machines.supply.may_return(now) : s.machines.supply.others_may_come(now);
  if (may_come || !has_nobody(s, item)) return true;
  return s.owners.has_queued_workers() && item.excluded().size() < 2 &&
         now - s.owners.last_vote() < kMaxQueueWait;
}

}  // namespace

void ItemFailures::on_failed_attempt(Instant now, const std::string& machine, const Item& item,
                                     bool is_objection, Effects& effects) {
  if (!item.is_open() || item.is_ahead) return;
  if (!items_.can_grow() && !items_.progress().answered_tasks().contains(item.task))
    suspect_task(item);
  if (!item.excludes(machine)) return;
  Watched& watched = watched_[item.index()];
  watched.failed_at = now;
  watched.since = now;
  if (!is_objection) return;
  if (watched.objectors.insert(machine).second) ++unconfirmed_[machine];
  std::set<std::string> with_room = watched.objectors;
  std::erase_if(with_room, [&](const std::string& name) { return may_lack_room(name, item); });
  const bool is_confirmed = count_voices(situation_, with_room) >= 2;
  if (is_confirmed && item.votes.size() == 0) give_up(item, effects);
}

// A token has at least one byte, apart from a few special ones.
bool ItemFailures::may_lack_room(const std::string& machine, const Item& item) const {
  const MachineSpeeds::Lent* lent = situation_.machines.speeds.find(machine);
  return lent != nullptr && lent->cache_tokens > 0 &&
         item.text_bytes() + item.earlier_tokens.size() + item.max_tokens >= lent->cache_tokens;
}

void ItemFailures::on_appended(const Item& item, const std::string& refusal, Effects& effects) {
  const std::string excess = excess_of(*item.facts);
  if (refusal.empty() && excess.empty()) return;
  const std::string why = refusal.empty() ? "the request " + excess : refusal;
  effects.warn("giving up on " + items_.frozen().name_of(item) + ": " + why, {.job = key_.job()});
  settling_.give_up(item, why, effects, true);
}

void ItemFailures::suspect_task(const Item& item) {
  constexpr size_t kAttemptsBeforeProbes = 3, kManyTasks = 4, kFewProbes = 3;
  Suspect& suspect = suspects_[item.task];
  if (!suspect.probes.empty()) return;
  suspect.attempted.insert(item.index());
  // A job of thousands of tasks should stop early too.
  const bool is_hopeless =
      items_.progress().answered_tasks().empty() && failed_tasks_ >= kManyTasks;
  if (!is_hopeless && suspect.attempted.size() < kAttemptsBeforeProbes) return;
  const auto task = items_.of_task(item.task);
  const size_t count = std::min(task.size(), is_hopeless ? kFewProbes : kMaxProbes);
  for (size_t i = 0; i < count; ++i) {
    suspect.probes.push_back(task[i * (task.size() - 1) / std::max<size_t>(1, count - 1)].index());
    items_.set_probe(suspect.probes.back(), true);
  }
}

void ItemFailures::watch(Instant now, Effects& effects) {
  end_probes_of_answered_tasks();
  const ItemIndices overdue = overdue_items(now, effects);
  // Probes are retried quickly, so they fail only together: a brief fault could exclude the first.
  for (const uint32_t index : overdue) {
    if (!items_[index].is_probe) give_up(items_[index], effects);
  }
  const auto is_lost = [&](uint32_t i) { return items_[i].has_failed || overdue.contains(i); };
  std::erase_if(suspects_, [&](const auto& entry) {
    const std::vector<uint32_t>& probes = entry.second.probes;
    if (probes.empty() || !std::ranges::all_of(probes, is_lost)) return false;
    give_up_task(entry.first, probes, effects);
    return true;
  });
}

void ItemFailures::end_probes_of_answered_tasks() {
  std::erase_if(suspects_, [this](const auto& entry) {
    if (!items_.progress().answered_tasks().contains(entry.first)) return false;
    for (const uint32_t index : entry.second.probes) {
      items_.set_probe(index, false);
      const auto watched = watched_.extract(index);
      if (watched.empty()) continue;
      for (const std::string& machine : watched.mapped().objectors) --unconfirmed_[machine];
    }
    return true;
  });
}

ItemIndices ItemFailures::overdue_items(Instant now, Effects& effects) {
  std::erase_if(watched_, [this](const auto& entry) { return !items_[entry.first].is_open(); });
  ItemIndices overdue;
  for (auto& [index, watched] : watched_) {
    if (may_still_be_tried(situation_, items_[index], now, watched.failed_at)) {
      watched.since = now;
      continue;
    }
    const Instant due = std::max(watched.since, excused_) + wait_for(watched);
    now < due ? effects.wake_by(due) : void(overdue.insert(index));
  }
  return overdue;
}

Duration ItemFailures::wait_for(const Watched& watched) const {
  const auto is_believed = [this](const std::string& machine) {
    return situation_.machines.trust.is_trusted_or_own(machine);
  };
  const bool has_asked_all = items_.can_grow() && !situation_.owners.has_other_machines();
  if (has_asked_all && std::ranges::any_of(watched.objectors, is_believed)) return {};
  return situation_.owners.wait_for_others(quorum_wait_);
}

void ItemFailures::give_up(const Item& item, Effects& effects) {
  MUSTER_PROBE("an item fails on every machine");
  const std::set<std::string>& objectors = watched_.at(item.index()).objectors;
  const std::string why =
      describe(item) + (objectors.empty() ? ", and no further machine can try" : "");
  for (const std::string& machine : objectors) --unconfirmed_[machine];
  const bool is_impossible = items_.can_grow() && !objectors.empty();
  watched_.erase(item.index());
  effects.warn("giving up on " + items_.frozen().name_of(item) + ": " + why, {.job = key_.job()});
  settling_.give_up(item, why, effects, is_impossible);
}

void ItemFailures::give_up_task(size_t task, const std::vector<uint32_t>& probes,
                                Effects& effects) {
  MUSTER_PROBE("every probe of a task fails");
  ++failed_tasks_;
  for (const uint32_t index : probes) {
    if (items_[index].is_open()) give_up(items_[index], effects);
  }
  const std::string why = "skipped, because " + std::to_string(probes.size()) +
                          " items from across the task failed and none was answered";
  for (const Item& item : items_.of_task(task)) {
    if (item.is_open()) settling_.give_up(item, why, effects);
  }
}

bool ItemFailures::is_doubted(const std::string& machine) const {
  const auto found = unconfirmed_.find(machine);
  return found != unconfirmed_.end() && found->second > 2 * kMaxProbes;
}

std::string ItemFailures::waiting_reason() const {
  if (!situation_.leases.empty()) return "";
  for (const auto& [index, watched] : watched_) {
    const Item& item = items_[index];
    if (!item.is_open() || !has_nobody(situation_, item)) continue;
    return items_.frozen().name_of(item) + ": " + describe(item) + "; waiting for another machine";
  }
  return "";
}

std::string ItemFailures::describe(const Item& item) const {
  const std::string message = item.last_failure.empty() ? "no reason was given" : item.last_failure;
  return watched_.at(item.index()).objectors.empty()
             ? "failed twice on each of " + short_ids(item.excluded()) + " (" + message + ")"
             : message;
}

}  // namespace muster::roles::coordinator
