#include "roles/coordinator/reference_classes.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "base/probe.h"
#include "roles/coordinator/state/voters.h"
#include "wire/envelope.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kClassWait = seconds(2);  // For other machines to be ready too.
constexpr Duration kStartTogether = milliseconds(100);
constexpr Duration kClassPatience = seconds(60);  // Without a vote.
constexpr size_t kSpareClasses = 4;  // Of the list's places, for classes that are lost.

using Speeds = std::map<std::string, double>;  // By class.

// A machine that was not measured counts for little, but counts. Speed does not choose the first
// class, because a machine that loaded the model early could win by it.
Speeds speeds_here(const Situation& s) {
  Speeds speeds;
  for (const auto& [name, machine] : s.machines.lent()) {
    if (!machine.ready || s.is_reference(name) || !s.machines.has_claim(name)) continue;
    const MachineSpeeds::Lent& measured = s.machines.speeds.of(name);
    const double speed = s.items.rules().classes.empty() ? 0 : measured.bytes_per_second;
    speeds[*s.machines.class_of(name)] += std::max(1.0, speed * measured.engines);
  }
  return speeds;
}

// Of those that are not on the list yet, the one with the most speed. With nobody there any more,
// that of the answers there are; nor any such answer, that of the machines that were here and could
// come again. Empty: there is none.
std::string fastest_class(const Situation& s) {
  Speeds speeds = speeds_here(s);
  for (uint32_t i : s.items.demand().tried_without_candidate()) {
    if (!speeds.empty() && !s.machines.lent().empty()) break;
    for (const Vote& vote : s.items[i].votes.all()) {
      // A vote of an earlier run does not choose the first class: its machine may be gone.
      if (!vote.is_reused || !s.items.rules().classes.empty()) speeds[vote.numeric_class] += 1;
    }
  }
  const bool nobody = speeds.empty();
  for (const auto& [name, known] : s.machines.known()) {
    const bool was_ready = !known.numeric_class.empty();
    if (!nobody || !was_ready || s.is_reference(name) || s.standings.is_quarantined(name)) continue;
    speeds[known.numeric_class] += 1;
  }
  const auto fastest = std::max_element(speeds.begin(), speeds.end(),
                                        [](auto& a, auto& b) { return a.second < b.second; });
  return fastest == speeds.end() ? "" : fastest->first;
}

// Whoever here can give items their values; none if a machine may yet turn out to be of any class.
std::optional<std::vector<std::string>> givers_here(const Situation& s) {
  std::vector<std::string> givers;
  for (const auto& [name, machine] : s.machines.lent()) {
    if (!s.machines.has_claim(name)) continue;
    if (!machine.ready && s.machines.class_of(name) == nullptr) return std::nullopt;
    if (s.is_reference(name)) givers.push_back(name);
  }
  return givers;
}

bool some_wanting_lacks_candidate(const Situation& s) {
  const auto& wanting = s.items.demand().wanting();
  return std::any_of(wanting.begin(), wanting.end(),
                     [&](uint32_t i) { return s.items[i].votes.lacks_candidate(); });
}

// One machine alone gives the values, and two or more of another class wait for it.
bool is_class_lonely(const Situation& s) {
  size_t of_reference = 0;
  std::map<std::string, int> others;
  for (const auto& [name, machine] : s.machines.lent()) {
    if (!machine.ready || !s.machines.has_claim(name)) continue;
    s.is_reference(name) ? void(++of_reference) : void(++others[*s.machines.class_of(name)]);
  }
  const bool are_two =
      std::any_of(others.begin(), others.end(), [](const auto& entry) { return entry.second > 1; });
  return of_reference <= 1 && are_two && some_wanting_lacks_candidate(s);
}

// Some item has no answer that could be its value, or one that was outvoted, and no machine that
// could give another.
bool is_class_lost(const Situation& s) {
  const auto givers = givers_here(s);
  if (!givers) return false;
  const auto cannot_be_given = [&](uint32_t i) {
    const Item& item = s.items[i];
    return std::none_of(givers->begin(), givers->end(), [&](const std::string& name) {
      return s.holders(item).contains(name) || may_vote(s, name, item);
    });
  };
  const auto& outvoted = s.items.demand().outvoted();
  if (std::any_of(outvoted.begin(), outvoted.end(), cannot_be_given)) return true;
  if (givers->empty()) return some_wanting_lacks_candidate(s);
  const auto& tried = s.items.demand().tried_without_candidate();
  return std::any_of(tried.begin(), tried.end(), cannot_be_given);
}

// From one look at the items to the next: ten times what the first takes, or more.
Duration time_between_looks(const Items& items) {
  return milliseconds((items.demand().wanting().size() + items.demand().outvoted().size()) / 100);
}

// Whether a class may give values without a wait: two of its machines are ready, of two owners
// where the pool has several, or one that the operator trusts. Otherwise anybody could supply every
// value by inventing a class. Before the first class, a machine also counts if it has answered and
// was given back.
bool may_begin_with(const Situation& s, const std::string& numeric_class) {
  std::set<std::string> voices;
  const bool by_owner =
      s.owners.able().size() > 1 || (s.items.rules().classes.empty() && s.owners.are_many());
  for (const auto& [name, known] : s.machines.known()) {
    const Machines::Lent* lent = s.machines.find(name);
    const bool counts = lent != nullptr ? lent->ready
                                        : s.items.rules().classes.empty() &&
                                              s.machines.speeds.known().at(name).answers > 0 &&
                                              !s.standings.is_quarantined(name);
    if (!counts || known.numeric_class != numeric_class) continue;
    if (s.machines.trust.is_vouched_for(name)) return true;
    voices.insert(by_owner ? *s.machines.owner(name) : name);
  }
  return voices.size() > 1;
}

// The class with the most speed of those that may give values without a wait, and that speed.
std::pair<std::string, double> fastest_established(const Situation& s) {
  std::pair<std::string, double> fastest;
  for (const auto& [numeric_class, speed] : speeds_here(s)) {
    if (speed > fastest.second && may_begin_with(s, numeric_class))
      fastest = {numeric_class, speed};
  }
  return fastest;
}

// A class that is measured to be much faster than the reference classes together, such as GPUs that
// took longer to load. Empty if there is none.
std::string much_faster_class(const Situation& s) {
  constexpr double kMuchFaster = 3;
  const auto [numeric_class, speed] = fastest_established(s);
  if (numeric_class.empty()) return "";
  double reference_speed = 0;
  for (const auto& [name, machine] : s.machines.lent()) {
    if (!machine.ready || !s.is_reference(name)) continue;
    const MachineSpeeds::Lent& measured = s.machines.speeds.of(name);
    if (measured.bytes_per_second == 0) return "";  // Not measured yet.
    reference_speed += measured.bytes_per_second * measured.engines;
  }
  const bool is_faster = reference_speed > 0 && speed > kMuchFaster * reference_speed;
  return is_faster && some_wanting_lacks_candidate(s) ? numeric_class : "";
}

// The class of a trusted machine that may neither begin a text nor answer alone, while only
// untrusted machines may. Its speed would show only after one of theirs had answered.
std::string held_back_class(const Situation& s) {
  std::string found;
  for (const auto& [name, machine] : s.machines.lent()) {
    if (!machine.ready || !s.machines.has_claim(name) || !s.machines.trust.is_vouched_for(name))
      continue;
    if (s.is_reference(name)) return "";
    found = *s.machines.class_of(name);
  }
  const bool is_needed = s.items.demand().open_texts() > 0 ||
                         (s.lone_voters == LoneVoters::kTrusted && some_wanting_lacks_candidate(s));
  return is_needed ? found : "";
}

// The machines that are still loading could not form a larger class.
bool has_majority(const Situation& s, const std::string& numeric_class) {
  size_t ready = 0;
  for (const auto& [name, machine] : s.machines.lent()) {
    ready += machine.ready && *s.machines.class_of(name) == numeric_class ? 1 : 0;
  }
  return 2 * ready > s.machines.lent().size();
}

bool are_all_ready(const Situation& s) {
  const auto& lent = s.machines.lent();
  return std::all_of(lent.begin(), lent.end(), [](const auto& entry) {
    return entry.second.ready || !entry.second.unable.empty();
  });
}

}  // namespace

void ReferenceClasses::keep(Instant now, const Situation& s, bool changed, Duration quorum_wait,
                            Effects& effects) {
  must_look_ = must_look_ || changed;
  if (is_asking()) return insist(now, asked_, effects);
  const VotingRules& rules = s.items.rules();
  const bool none = rules.classes.empty();
  must_look_ = must_look_ || none || lost_since_;
  if (!must_look_) return;
  if (!none && now < next_look_) return effects.wake_by(next_look_);
  must_look_ = false;
  next_look_ = now + time_between_looks(s.items);
  const bool may_add = !none && rules.classes.size() + kSpareClasses < Items::kMostClasses;
  if (const std::string trusted = may_add ? held_back_class(s) : ""; !trusted.empty()) {
    MUSTER_PROBE("the class of a trusted machine becomes a reference class");
    effects.note("class " + trusted + " has a trusted machine and is now a reference class too");
    return ask_for(now, trusted, effects);
  }
  if (const std::string faster = may_add ? much_faster_class(s) : ""; !faster.empty()) {
    MUSTER_PROBE("a much faster class becomes a reference class");
    effects.note("class " + faster + " is much faster and is now a reference class too");
    return ask_for(now, faster, effects);
  }
  // Whoever gives the values may be at work elsewhere, though not for ever.
  const bool others_may_come = s.machines.supply.others_may_come(now);
  const bool waits = others_may_come && now - s.owners.last_vote() < kClassPatience;
  if (!none && !is_class_lonely(s) && (waits || !is_class_lost(s))) return lost_since_.reset();
  std::string next = none ? fastest_established(s).first : "";
  if (next.empty()) next = fastest_class(s);
  std::optional<Instant>& since = none ? first_ready_ : lost_since_;
  if (next.empty()) return since.reset();
  if (!since) since = now;
  // A group has no majority to wait for: any member can prevent one by naming another class.
  const bool all_ready =
      none && (!others_may_come || s.machines.supply.is_grouped()) && are_all_ready(s);
  const bool qualifies = none && may_begin_with(s, next);
  const Instant due = *since + (qualifies ? kClassWait : quorum_wait);
  if (!all_ready && !(qualifies && has_majority(s, next)) && now < due) return effects.wake_by(due);
  if (!none) {
    MUSTER_PROBE("another reference class is committed");
    effects.warn("class " + rules.classes.back() + " can no longer supply all values; " + next +
                 " is now a reference class too");
  }
  ask_for(now, next, effects);
}

bool ReferenceClasses::allows_leases(Instant now, const VotingRules& rules,
                                     Effects& effects) const {
  if (!rules.classes.empty()) return true;
  if (is_asking() || !first_ready_) return false;
  if (now >= *first_ready_ + kStartTogether) return true;
  effects.wake_by(*first_ready_ + kStartTogether);
  return false;
}

void ReferenceClasses::ask_for(Instant now, const std::string& numeric_class, Effects& effects) {
  repeat_.hurry();
  insist(now, numeric_class, effects);
}

void ReferenceClasses::insist(Instant now, const std::string& numeric_class, Effects& effects) {
  if (!repeat_.begin(now, effects)) return;
  asked_ = numeric_class;
  pb::Envelope ask = envelope_to_server();
  *ask.mutable_commit_class()->mutable_key() = key_;
  ask.mutable_commit_class()->set_numeric_class(numeric_class);
  effects.send.push_back({std::move(ask)});
}

void ReferenceClasses::say_again(const VotingRules& rules) {
  if (rules.classes.empty() || is_asking()) return;
  asked_ = rules.classes.front();
  repeat_.hurry();
}

std::optional<std::vector<std::string>> ReferenceClasses::on_committed(
    Instant now, const pb::ClassCommitted& committed, const VotingRules& rules, Effects& effects) {
  const std::string asked = std::exchange(asked_, "");
  lost_since_.reset();
  const auto& known = committed.numeric_classes();
  // The next of ours that it does not know; each is said once.
  const auto said = std::find(rules.classes.begin(), rules.classes.end(), asked);
  const auto next = std::find_if(said, rules.classes.end(), [&](const std::string& ours) {
    return ours != asked && std::find(known.begin(), known.end(), ours) == known.end();
  });
  if (next != rules.classes.end()) {
    MUSTER_PROBE("a server knows fewer classes than its coordinator");
    ask_for(now, *next, effects);
    return std::nullopt;
  }
  if (static_cast<size_t>(known.size()) <= rules.classes.size()) return std::nullopt;
  return std::vector<std::string>(known.begin(), known.end());
}

void ReferenceClasses::check(const VotingRules& rules) const {
  MUSTER_CHECK(!is_lost() || !rules.classes.empty());
}

}  // namespace muster::roles::coordinator
