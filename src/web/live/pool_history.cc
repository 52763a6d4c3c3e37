#include "web/live/pool_history.h"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "wire/results/partial_result.h"
#include "wire/runs/storage_words.h"

namespace muster::web {
namespace {

MachineState state_of(const pb::Machine& machine, bool stores) {
  if (machine.state() == "removed") return MachineState::kRemoved;
  if (machine.state() == "away") return MachineState::kAway;
  if (machine.quarantined()) return MachineState::kQuarantined;
  if (machine.role_flag() == pb::ROLE_FLAG_COORDINATOR) return MachineState::kCoordinating;
  if (machine.paused()) return MachineState::kPaused;
  if (!machine.job().empty()) return MachineState::kComputing;
  return stores ? MachineState::kStoring : MachineState::kIdle;
}

bool is_gone(const MachineNow& machine) {
  return machine.state == MachineState::kAway || machine.state == MachineState::kRemoved;
}

// Of one that is not here the server does not say any more what it said of itself.
pb::Machine with_own_words(pb::Machine machine, const pb::Machine& before) {
  if (machine.role_flag() != pb::ROLE_FLAG_UNSPECIFIED) return machine;
  machine.set_role_flag(before.role_flag());
  if (!machine.is_refused()) machine.set_version(before.version());
  machine.set_token(before.token());
  machine.mutable_hardware()->MergeFrom(before.hardware());  // The server knows only the host.
  if (before.has_usage()) *machine.mutable_usage() = before.usage();
  return machine;
}

bool tells_more(const pb::JobRow& now, const pb::JobRow& before) {
  return now.run() != before.run() || now.settled_items() != before.settled_items() ||
         now.total_items() != before.total_items() || now.reason() != before.reason() ||
         now.coordinator() != before.coordinator() ||
         now.activity().answered() != before.activity().answered() ||
         now.activity().limit() != before.activity().limit() ||
         now.activity().seconds_left() != before.activity().seconds_left() ||
         now.unchecked().tasks_size() != before.unchecked().tasks_size() ||
         now.queue().SerializeAsString() != before.queue().SerializeAsString() ||
         now.activity().phase() != before.activity().phase() ||
         now.activity().tokens_per_second() != before.activity().tokens_per_second() ||
         now.activity().running_texts() != before.activity().running_texts() ||
         wire::partially_scored_tasks(now) != wire::partially_scored_tasks(before);
}

}  // namespace

PoolHistory::Changes PoolHistory::note(int64_t now_ms, const pb::PoolStatus& status) {
  now_.at_ms = std::max(now_ms, now_.at_ms);
  now_.pool = status.pool();
  now_.version = status.version();
  now_.view = status.view();
  *now_.view.mutable_joiners() = wire::connected_view(status).joiners();
  now_.copy = status.copy();
  now_.copies_wanted = status.copies_wanted();
  now_.disk_used = status.disk_used();
  now_.outage = status.outage();
  now_.left_out = status.left_out();
  Changes changes;
  note_machines(status, changes);
  note_jobs(status, changes);
  note_rates();
  return changes;
}

bool PoolHistory::stores(const std::string& machine) const {
  return std::any_of(now_.view.members().begin(), now_.view.members().end(),
                     [&](const pb::Member& member) { return member.machine() == machine; });
}

void PoolHistory::note_machines(const pb::PoolStatus& status, Changes& changes) {
  std::map<std::string, const pb::Machine*> there;
  for (const pb::Machine& machine : status.machines()) there[machine.machine()] = &machine;
  const bool are_many_gone = count_gone() >= kMostGone;
  for (const auto& [id, machine] : there) {
    const bool has_left = machine->state() == "away" || machine->state() == "removed";
    if (has_left && are_many_gone && !now_.machines.contains(id)) continue;
    note_machine(*machine, changes);
  }
  for (auto& [id, known] : now_.machines) {
    if (there.contains(id) || is_gone(known) || now_.left_out > 0) continue;
    known.machine.set_state("away");
    if (known.machine.has_redaction()) known.machine.mutable_redaction()->set_state("away");
    known.machine.clear_job();
    known.machine.clear_leaving();
    known.machine.set_last_seen_ms(now_.at_ms);
    known.state = MachineState::kAway;
    known.since_ms = now_.at_ms;
    changes.machines.push_back(id);
  }
  forget_some();
}

size_t PoolHistory::count_gone() const {
  const auto count = std::count_if(now_.machines.begin(), now_.machines.end(),
                                   [](const auto& entry) { return is_gone(entry.second); });
  return static_cast<size_t>(count);
}

void PoolHistory::note_machine(const pb::Machine& machine, Changes& changes) {
  const auto [at, is_new] = now_.machines.try_emplace(machine.machine());
  MachineNow& known = at->second;
  if (is_new) known.number = next_number_++;
  if (is_new) known.first_ms = now_.at_ms;
  const MachineState state = state_of(machine, stores(machine.machine()));
  const bool is_other = is_new || known.state != state;
  if (is_other) known.since_ms = now_.at_ms;
  if (is_other || known.machine.state() != machine.state() ||
      known.machine.reason() != machine.reason() || known.machine.job() != machine.job() ||
      known.machine.paused() != machine.paused() ||
      known.machine.paused_until_ms() != machine.paused_until_ms()) {
    changes.machines.push_back(machine.machine());
  }
  known.state = state;
  known.machine = is_gone(known) ? with_own_words(machine, known.machine) : machine;
}

void PoolHistory::forget_some() {
  std::vector<std::pair<int64_t, std::string>> gone;
  for (const auto& [id, machine] : now_.machines) {
    if (is_gone(machine)) gone.emplace_back(machine.since_ms, id);
  }
  if (gone.size() <= kMostGone) return;
  std::sort(gone.begin(), gone.end());
  gone.resize(gone.size() - kMostGone);
  for (const auto& [since, id] : gone) now_.machines.erase(id);
}

void PoolHistory::note_jobs(const pb::PoolStatus& status, Changes& changes) {
  std::map<std::string, JobNow> before = std::exchange(now_.jobs, {});
  for (const pb::JobRow& row : status.jobs()) {
    const auto known = before.find(row.job());
    if (known == before.end() || tells_more(row, known->second.row)) {
      changes.jobs.push_back(row.job());
    }
    count(row.job(), row);
    now_.jobs[row.job()].row = row;
  }
  for (const auto& [id, job] : before) {
    if (now_.jobs.contains(id)) continue;
    changes.over.push_back(id);
    if (now_.left_out > 0) now_.jobs[id].row = job.row;
  }
  for (const auto& [id, machine] : now_.machines) {
    const auto job = now_.jobs.find(machine.machine.job());
    if (job != now_.jobs.end()) ++job->second.machines;
  }
  std::sort(changes.jobs.begin(), changes.jobs.end());
}

void PoolHistory::note_end(const pb::JobRow& row) {
  count(row.job(), row);
  counted_.erase(row.job());
  now_.jobs.erase(row.job());
}

// What was settled before the first look at a run is nobody's news.
void PoolHistory::count(const std::string& job, const pb::JobRow& row) {
  const auto [at, is_new] = counted_.try_emplace(job);
  Counted& counted = at->second;
  if (is_new || counted.run != row.run()) counted = {row.run(), row.settled_items()};
  settled_ += std::max<int64_t>(0, row.settled_items() - counted.items);
  counted.items = std::max(counted.items, row.settled_items());
}

void PoolHistory::note_rates() {
  const int64_t now = now_.at_ms;
  // Of those that are as old the last one stays: the rest is counted from there.
  marks_.push_back({now, settled_});
  while (marks_.size() > 1 && marks_[1].ms <= now - PoolNow::kRatesMs) marks_.pop_front();
  now_.items_per_s = rate(marks_, now - PoolNow::kRateMs, now);
  now_.rates.clear();
  for (int64_t from = now - PoolNow::kRatesMs; from < now; from += PoolNow::kRateEveryMs) {
    if (from >= marks_.front().ms) {
      now_.rates.push_back(rate(marks_, from, from + PoolNow::kRateEveryMs));
    }
  }
}

// Items a second between two moments, or as much of the time between as is known. Between two marks
// items count as settled evenly: they are minutes apart when the server was not heard.
double PoolHistory::rate(const std::deque<Mark>& marks, int64_t from_ms, int64_t until_ms) {
  const auto items_at = [&](int64_t ms) {
    const auto next = std::upper_bound(marks.begin(), marks.end(), ms,
                                       [](int64_t when, const Mark& one) { return when < one.ms; });
    if (next == marks.begin()) return static_cast<double>(next->items);
    const Mark& before = *std::prev(next);
    if (next == marks.end()) return static_cast<double>(before.items);
    const double share =
        static_cast<double>(ms - before.ms) / static_cast<double>(next->ms - before.ms);
    return std::lerp(static_cast<double>(before.items), static_cast<double>(next->items), share);
  };
  const int64_t passed = std::max(until_ms - std::max(from_ms, marks.front().ms), int64_t{1});
  return (items_at(until_ms) - items_at(from_ms)) * 1000.0 / static_cast<double>(passed);
}

}  // namespace muster::web
