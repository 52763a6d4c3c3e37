#include "roles/coordinator/results/timeline.h"

#include <algorithm>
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

pb::Timeline Timeline::finish(Instant now, const Situation& s) {
  std::map<std::string, uint32_t> answers = answers_by_machine(s.items);
  pb::Timeline timeline;
  timeline.set_machines(static_cast<uint32_t>(answers.size()));
  std::vector<std::string> names;
  for (const auto& [name, row] : rows_) names.push_back(name);
  for (const std::string& name : names) set_busy(now, name, false);
  std::stable_sort(names.begin(), names.end(),
                   [&](const auto& a, const auto& b) { return answers[a] > answers[b]; });
  names.resize(std::min(names.size(), kMaxTimelineRows));

  timeline.set_slot_ms(static_cast<uint32_t>(slot_ / milliseconds(1)));
  const auto slots = static_cast<size_t>((now - start_) / slot_) + 1;
  for (const std::string& name : names) {
    pb::MachineWork& work = *timeline.add_rows();
    work.set_machine(name);
    work.set_answers(answers[name]);
    work.set_failures(s.machines.known().at(name).failed_leases);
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
