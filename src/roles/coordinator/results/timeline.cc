#include "roles/coordinator/results/timeline.h"

#include <algorithm>
#include <functional>
#include <numeric>

namespace muster::roles::coordinator {

void Timeline::extend_to(Instant now) {
  for (; static_cast<size_t>((now - start_) / slot_) >= kMaxTimelineSlots; slot_ *= 2) {
    for (auto& [machine, row] : rows_) {
      const auto shorter = std::exchange(row.busy, {});
      for (size_t i = 0; i < shorter.size(); ++i) row.busy[i / 2] += shorter[i];
    }
  }
}

void Timeline::set_busy(Instant now, const std::string& machine, bool is_busy) {
  extend_to(now);
  Row& row = rows_[machine];
  for (Instant from = row.busy_since.value_or(now); from < now;) {
    const int64_t slot = (from - start_) / slot_;
    const Instant to = std::min(now, start_ + (slot + 1) * slot_);
    row.busy[static_cast<size_t>(slot)] += to - from;
    from = to;
  }
  row.busy_since = is_busy ? std::optional(now) : std::nullopt;
}

Duration Timeline::busy_time(const std::string& machine) const {
  const auto row = rows_.find(machine);
  if (row == rows_.end()) return {};
  return std::accumulate(row->second.busy.begin(), row->second.busy.end(), Duration());
}

pb::Timeline Timeline::so_far(Instant now, const Situation& s,
                              std::map<std::string, uint32_t> answers) {
  pb::Timeline timeline;
  std::set<std::string> hosts;
  for (const auto& [name, count] : answers) hosts.insert(s.machines.host_of(name));
  timeline.set_machines(static_cast<uint32_t>(hosts.size()));
  extend_to(now);
  for (const auto& [name, count] : answers) rows_.try_emplace(name);
  std::vector<std::string> names;
  names.reserve(rows_.size());
  for (const auto& [name, row] : rows_) names.push_back(name);
  if (!answers.empty())
    std::ranges::stable_sort(names, std::greater(),
                             [&](const auto& name) { return answers[name]; });
  for (const std::string& name : names) set_busy(now, name, rows_.at(name).busy_since.has_value());
  names.resize(std::min(names.size(), kMaxTimelineRows));

  timeline.set_length_ms((now - start_) / milliseconds(1));
  timeline.set_slot_ms(static_cast<uint32_t>(slot_ / milliseconds(1)));
  const auto slots = static_cast<size_t>((now - start_) / slot_) + 1;
  for (const std::string& name : names) {
    pb::MachineWork& work = *timeline.add_rows();
    work.set_machine(name);
    work.set_answers(answers[name]);
    if (const auto known = s.machines.known().find(name); known != s.machines.known().end())
      work.set_failures(known->second.failed_leases);
    for (size_t i = 0; i < slots; ++i)
      work.mutable_busy()->push_back(static_cast<char>(100 * rows_.at(name).busy[i] / slot_));
  }
  return timeline;
}

std::map<std::string, uint32_t> answers_by_machine(const Items& items) {
  std::map<std::string, uint32_t> answers;
  for (const Item& item : items) {
    for (const Item* part : item.parts()) {
      for (const Vote& vote : part->votes.all()) {
        if (!vote.is_reused) ++answers[vote.machine];
      }
    }
  }
  return answers;
}

}  // namespace muster::roles::coordinator
