#include "roles/coordinator/results/forecast.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <vector>

#include "roles/coordinator/scheduling/text_batch.h"

namespace muster::roles::coordinator {
namespace {

// The machines that together give at most one vote on an item.
struct VoterGroup {
  std::string name;
  double cost_per_second = 0;
  double begun_cost = 0;
  double open_cost = std::numeric_limits<double>::infinity();  // Of the items that it can vote on.

  [[nodiscard]] double seconds_to_finish() const { return open_cost / cost_per_second; }
};

// The cost of the items that need votes, and of those votes.
struct OpenWork {
  double items = 0, votes = 0;
};

// Also sets `open_cost` of the fastest groups. Slower ones rarely run out of items.
OpenWork open_work(const Situation& s, std::vector<VoterGroup>& groups) {
  constexpr size_t kMaxSampled = 2048, kMaxBoundedGroups = 8;
  const size_t bounded = std::min(groups.size(), kMaxBoundedGroups);
  for (size_t i = 0; i < bounded; ++i) groups[i].open_cost = 0;
  const size_t redundancy = s.items.demand().redundancy();
  OpenWork work;
  const auto count = [&](const Item& item, double weight) {
    if (!item.is_open()) return;
    const bool is_answered = s.items.is_answered(item);
    const size_t missing = is_answered ? item.needed : redundancy;
    if (missing == 0) return;
    const double cost = weight * static_cast<double>(item.bytes);
    work.items += cost;
    work.votes += cost * static_cast<double>(missing);
    for (size_t i = 0; i < bounded; ++i) {
      const bool has_voted = s.items.has_distinct_owners() ? item.votes.has_owner(groups[i].name)
                                                           : item.votes.has(groups[i].name);
      if (!is_answered || !has_voted) groups[i].open_cost += cost;
    }
  };
  const ItemIndices& wanting = s.items.demand().wanting();
  if (wanting.size() <= kMaxSampled && s.items.texts().ahead().empty()) {
    for (const uint32_t index : wanting) count(s.items[index], 1);
    return work;
  }
  const size_t step = (s.items.size() + kMaxSampled - 1) / kMaxSampled;
  for (size_t place = 0; place < s.items.size(); place += step)
    count(s.items.outcome(static_cast<uint32_t>(place)), static_cast<double>(step));
  return work;
}

// None if the groups cannot give that many votes.
std::optional<double> seconds_for_votes(std::vector<VoterGroup> groups, double cost) {
  constexpr double kRoundingError = 1e-6;
  std::ranges::sort(groups, {}, &VoterGroup::seconds_to_finish);
  double speed = 0;
  for (const VoterGroup& group : groups) speed += group.cost_per_second;
  for (const VoterGroup& group : groups) {
    const double seconds = std::max(0.0, cost) / speed;
    if (seconds <= group.seconds_to_finish() + kRoundingError) return seconds;
    cost -= group.open_cost;
    speed -= group.cost_per_second;
  }
  return std::nullopt;
}

// `groups` are the machines that may not answer alone, the fastest first.
void add_times(const Situation& s, std::vector<VoterGroup> groups, const VoterGroup& lone,
               Forecast& forecast) {
  OpenWork work = open_work(s, groups);
  double others = 0;
  for (VoterGroup& group : groups) {
    group.open_cost = std::max(0.0, group.open_cost - group.begun_cost);
    work.votes -= group.begun_cost;
    others += group.cost_per_second;
  }
  if (lone.cost_per_second > 0) {
    const size_t redundancy = s.items.demand().redundancy();
    const double together =
        groups.size() < redundancy ? 0 : others / static_cast<double>(redundancy);
    forecast.seconds_left =
        std::max(0.0, work.items - lone.begun_cost) / (lone.cost_per_second + together);
  } else {
    forecast.seconds_left = seconds_for_votes(groups, work.votes);
  }
  if (s.items.demand().unanswered() == 0) return;
  forecast.seconds_to_answers = forecast.seconds_left;
  if (groups.empty()) return;
  const double alone = groups.front().seconds_to_finish();
  forecast.seconds_to_answers = std::min(alone, forecast.seconds_left.value_or(alone));
}

}  // namespace

Forecaster::Work Forecaster::measure(const Situation& s, const std::string& machine, double seconds,
                                     double decay) {
  const MachineSpeeds::Known& known = s.machines.speeds.known().at(machine);
  const MachineSpeeds::Lent& lent = s.machines.speeds.of(machine);
  Work begun;
  if (const auto texts = leased_texts(s.items, s.leases, machine);
      !texts.empty() && known.answers > 0) {
    const auto held = static_cast<double>(texts.size());
    begun.items = std::min<double>(lent.running_texts, held) / 2;
    for (const Item* text : texts) begun.cost += static_cast<double>(text->bytes);
    begun.cost *= begun.items / held;
  }
  const Work total{static_cast<double>(known.answers) + begun.items,
                   static_cast<double>(known.answered_cost) + begun.cost};
  meters_[machine].update(total, seconds, decay);
  return begun;
}

Forecast Forecaster::update(Instant now, const Situation& s) {
  constexpr double kMinSeconds = 3;  // A shorter measurement says little about the rest.
  constexpr double kMinMemorySeconds = 30;
  const double seconds = updated_ == Instant() ? 0 : to_seconds(now - updated_);
  updated_ = now;
  if (!started_ && s.machines.any_was_ready()) started_ = now;
  const double elapsed = to_seconds(now - started_.value_or(now));
  // The memory grows with the job, whose texts may take minutes each.
  const double memory = std::max(kMinMemorySeconds, elapsed / 2);
  const double decay = memory / (memory + seconds);
  const auto redundancy = static_cast<double>(s.items.demand().redundancy());
  Forecast forecast;
  std::map<std::string, VoterGroup> by_name;
  VoterGroup lone;
  for (const auto& [machine, lent] : s.machines.lent()) {
    if (!lent.ready) continue;
    const Work begun = measure(s, machine, seconds, decay);
    const Work rate = meters_.at(machine).rate();
    if (rate.cost <= 0) continue;
    const bool is_lone = s.may_answer_alone(machine);
    const std::string& name = s.items.has_distinct_owners() ? *s.machines.owner(machine) : machine;
    VoterGroup& group = is_lone ? lone : by_name.try_emplace(name, VoterGroup{name}).first->second;
    group.cost_per_second += rate.cost;
    group.begun_cost += begun.cost;
    forecast.items_per_second += std::max(0.0, rate.items) / (is_lone ? 1 : redundancy);
  }
  if (elapsed < kMinSeconds || s.leases.empty()) return {};
  if (s.items.can_grow()) return forecast;
  std::vector<VoterGroup> groups;
  groups.reserve(by_name.size());
  for (auto& [name, group] : by_name) groups.push_back(std::move(group));
  std::ranges::stable_sort(groups, std::greater(), &VoterGroup::cost_per_second);
  add_times(s, std::move(groups), lone, forecast);
  for (std::optional<double>* time : {&forecast.seconds_left, &forecast.seconds_to_answers}) {
    if (*time) **time = std::ceil(**time);
  }
  return forecast;
}

}  // namespace muster::roles::coordinator
