#include "roles/coordinator/state/voters.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

namespace muster::roles::coordinator {
namespace {

// Some machine could still bring another owner to what most say.
bool another_may_join(const Situation& s, const Item& item) {
  const auto leading = decide(item.votes.ballot(), s.items.rules_of(item)).leading_owners;
  const bool is_full = s.items.demand().is_full(item);
  const auto& lent = s.machines.lent();
  return std::any_of(lent.begin(), lent.end(), [&](const auto& entry) {
    const std::string& name = entry.first;
    const bool is_new = std::any_of(leading.begin(), leading.end(), [&](const auto& owners) {
      return !owners.contains(*s.machines.owner(name));
    });
    if (!entry.second.unable.empty() || !is_new) return false;
    const bool is_at_it = s.holders(item).contains(name) && !item.votes.has(name);
    return is_at_it || (!is_full && may_vote(s, name, item));
  });
}

// How many of the owner's machines have answered the item, or are at it.
size_t asked_of(const Situation& s, const std::string& owner, const Item& item) {
  std::set<std::string> machines;  // Whoever has answered may be at other items of its lease.
  for (const Vote& vote : item.votes.all()) {
    if (vote.owner == owner) machines.insert(vote.machine);
  }
  for (const std::string& name : s.holders(item)) {
    const std::string* its = s.machines.owner(name);
    if (its != nullptr && *its == owner) machines.insert(name);
  }
  return machines.size();
}

// Whoever has the smallest is drawn first.
size_t turn_of(const Situation& s, const std::string& machine, const Item& item) {
  if (!s.items.has_distinct_owners() || brings_an_owner(s, machine, item)) return 0;
  const bool two_agree = item.votes.count().most_owners > 1;
  return two_agree ? asked_of(s, *s.machines.owner(machine), item) : 1;
}

// All the owner's machines have failed on the item.
bool is_excluded(const Situation& s, const std::string& owner, const Item& item) {
  const auto& lent = s.machines.lent();
  if (item.failures.empty()) return false;
  return !s.owners.may_come(owner) && std::all_of(lent.begin(), lent.end(), [&](const auto& entry) {
    return *s.machines.owner(entry.first) != owner || item.excludes(entry.first);
  });
}

}  // namespace

bool may_vote(const Situation& s, const std::string& machine, const Item& item) {
  if (item.excludes(machine) || item.votes.has(machine)) return false;
  const bool any_owner = !s.items.has_distinct_owners() || item.by_machine || item.votes.disputed();
  if (!any_owner && !brings_an_owner(s, machine, item)) return false;
  return !s.holders(item).contains(machine);
}

bool brings_an_owner(const Situation& s, const std::string& machine, const Item& item) {
  const std::string* owner = s.machines.owner(machine);
  if (owner == nullptr) return true;
  if (item.votes.has_owner(*owner)) return false;
  const auto& at_it = s.holders(item);
  return std::none_of(at_it.begin(), at_it.end(), [&](const std::string& other) {
    const std::string* its = s.machines.owner(other);
    return its != nullptr && *its == *owner;
  });
}

bool may_be_drawn(const Situation& s, const std::string& machine, const Item& item) {
  return s.machines.may_work(machine) && may_vote(s, machine, item);
}

std::string draw_voter(const Situation& s, const Item& item, Rng& rng) {
  std::vector<std::string> names;
  size_t first = SIZE_MAX;
  for (const auto& [name, machine] : s.machines.lent()) {
    if (!may_be_drawn(s, name, item)) continue;
    const bool comes_second = !s.machines.is_reliable(name);
    // Otherwise a false repair would replace an honest voter, perhaps by an accomplice.
    const bool checks_repair = item.votes.is_repaired(name) && s.machines.is_reliable(name);
    const size_t turn = checks_repair ? 0 : 1 + 2 * turn_of(s, name, item) + (comes_second ? 1 : 0);
    if (turn > first) continue;
    if (turn < first) names.clear();
    first = turn;
    names.push_back(name);
  }
  return names.empty() ? "" : names[rng.below(names.size())];
}

bool owners_are_exhausted(const Situation& s, const Item& item) {
  if (!s.items.has_distinct_owners() || item.votes.size() == 0) return false;
  const auto& able = s.owners.able();
  const bool all_voted =
      s.owners.are_known() && std::all_of(able.begin(), able.end(), [&](const std::string& owner) {
        return item.votes.has_owner(owner) || is_excluded(s, owner, item);
      });
  return all_voted && !(item.votes.disputed() && another_may_join(s, item));
}

bool has_nobody(const Situation& s, const Item& item) {
  const auto& lent = s.machines.lent();
  return item.votes.size() == 0 && !s.expects_answer(item) &&
         std::all_of(lent.begin(), lent.end(), [&](const auto& entry) {
           return item.excludes(entry.first) || !s.machines.may_serve(entry.first);
         });
}

bool needs_another_machine(const Situation& s, const Item& item) {
  return !s.expects_answer(item) && std::ranges::none_of(s.machines.lent(), [&](const auto& entry) {
    return s.machines.may_serve(entry.first) && may_vote(s, entry.first, item);
  });
}

size_t count_voices(const Situation& s, const std::set<std::string>& machines) {
  const bool by_owner = s.owners.are_many() || s.owners.able().size() > 1;
  std::set<std::string> voices;
  for (const std::string& machine : machines) {
    const std::string* owner = s.machines.owner(machine);
    voices.insert(by_owner && owner != nullptr ? *owner : machine);
  }
  return voices.size();
}

bool is_answered_alone(const Situation& s, const Item& item) {
  if (item.is_contested() || item.votes.count().was_repaired) return false;
  if (s.lone_voters != LoneVoters::kTrusted && item.continues()) return false;
  return std::ranges::any_of(s.holders(item), [&](const std::string& machine) {
    return s.may_answer_alone(machine) && !s.items.contradictions().contains(machine);
  });
}

bool should_skip_checks(const Situation& s, Instant now, Duration spare) {
  constexpr double kMuchSlower = 3;
  if (s.machines.supply.may_return(now) || !s.items.demand().required_checks().empty())
    return false;
  const auto speed_of = [&](const std::string& machine) {
    const auto found = s.machines.speeds.known().find(machine);
    return found == s.machines.speeds.known().end() ? 0 : found->second.last_speed;
  };
  double needed_s = 0;
  for (const uint32_t index : s.items.demand().lone_checks()) {
    const Item& item = s.items[index];
    const Vote& answer = *item.votes.leading();
    double speed = 0;
    for (const auto& [name, machine] : s.machines.lent()) {
      const bool is_at_it = s.holders(item).contains(name) && !item.votes.has(name);
      if (!is_at_it && !may_vote(s, name, item)) continue;
      if (kMuchSlower * speed_of(name) >= speed_of(answer.machine)) return false;
      speed += speed_of(name);
    }
    if (speed == 0) return false;
    const size_t tokens = answer.responses.front().tokens();
    const size_t cost =
        item.generates() ? item.text_bytes() + kCheckedTokenCost * tokens : item.bytes;
    needed_s += static_cast<double>(cost) / speed;
  }
  return needed_s > to_seconds(spare);
}

}  // namespace muster::roles::coordinator
