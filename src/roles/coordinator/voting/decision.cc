#include "roles/coordinator/voting/decision.h"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

using Votes = std::vector<const Vote*>;

// Compares each pair of votes once, because that may read their texts from disk.
class Agreement {
 public:
  Agreement(const std::vector<Vote>& votes, double tolerance)
      : first_(votes.data()), size_(votes.size()), tolerance_(tolerance) {}

  bool operator()(const Vote* a, const Vote* b) {
    if (a == b) return true;
    known_.resize(size_ * size_, Known::kNothing);
    const auto row = static_cast<size_t>(std::min(a, b) - first_);
    Known& known = known_[row * size_ + static_cast<size_t>(std::max(a, b) - first_)];
    if (known == Known::kNothing) known = agree(*a, *b, tolerance_) ? Known::kYes : Known::kNo;
    return known == Known::kYes;
  }
  bool contradict(const Vote* a, const Vote* b) {
    return a->machine != b->machine && !(*this)(a, b) && contradicts(*a, *b, tolerance_);
  }

 private:
  enum class Known : uint8_t { kNothing, kYes, kNo };
  const Vote* first_;
  size_t size_;
  double tolerance_;
  std::vector<Known> known_;
};

// ---- Which votes stand.

Votes trusted_votes(const Ballot& ballot) {
  Votes votes;
  for (const Vote& vote : ballot.votes) {
    if (!ballot.distrusted.contains(vote.machine)) votes.push_back(&vote);
  }
  std::ranges::sort(votes, [](const Vote* a, const Vote* b) { return a->precedes(*b); });
  return votes;
}

// A late answer to the same question does not replace a vote of the same run.
Votes latest_votes(const Votes& in_order) {
  Votes latest;
  for (const Vote* vote : in_order) {
    const auto earlier = std::ranges::find(latest, vote->machine, &Vote::machine);
    if (earlier != latest.end()) {
      const bool is_repeat =
          (*earlier)->is_reused == vote->is_reused && (*earlier)->drafts == vote->drafts;
      if (is_repeat && vote->is_late) continue;
      latest.erase(earlier);
    }
    latest.push_back(vote);
  }
  return latest;
}

bool is_repair(const Vote* vote) {
  return !vote->is_late && !vote->drafts.empty() && !vote->took_draft() &&
         !vote->responses.front().repairable().empty();
}

// A repair holds even if its own vote was replaced, and across other bytes of the model. The text
// would otherwise stay a draft beside its repair, and divide the honest machines.
Votes repaired_votes(const Votes& latest, const Votes& all) {
  Votes repaired;
  for (const Vote* vote : latest) {
    const auto repairs_it = [&](const Vote* later) {
      return is_repair(later) && vote->precedes(*later) && later->rejected(vote->text) &&
             !later->refuted(vote->text);
    };
    if (std::ranges::any_of(all, repairs_it)) repaired.push_back(vote);
  }
  return repaired;
}

// Two texts may part at a near tie, so they conflict only if the voter of one had the other as a
// draft. Without that, the one with fewer votes is set aside, and its machine may check the other.
void set_aside_unchecked_texts(const Settlement& settled, Votes& votes) {
  const auto has_first_text = [&](const Vote* vote) { return vote->text == votes.front()->text; };
  if (std::ranges::all_of(votes, has_first_text)) return;
  const Votes all = votes;
  const uint64_t settled_text = settled.value == nullptr ? 0 : text_of(*settled.value);
  const auto weight = [&](const Vote* vote) {
    const auto is_in_time = [&](const Vote* v) { return v->text == vote->text && !v->is_late; };
    return std::tuple(vote->text == settled_text, std::ranges::count_if(all, is_in_time),
                      std::ranges::count(all, vote->text, &Vote::text));
  };
  const auto has_met = [&](const Vote* a, const Vote* b) {
    return a->text == b->text || !is_same_model(*a, *b) ||
           std::ranges::any_of(all, [&](const Vote* v) {
             return (v->text == a->text && v->rejected(b->text)) ||
                    (v->text == b->text && v->rejected(a->text));
           });
  };
  std::ranges::stable_sort(votes, std::greater(), weight);
  for (const Vote* vote : std::exchange(votes, {})) {
    if (std::ranges::all_of(votes, [&](const Vote* kept) { return has_met(vote, kept); }))
      votes.push_back(vote);
  }
}

// Such a vote would settle nothing, and only keep its machine from giving one that does.
void set_aside_spare_late_votes(Votes& votes) {
  if (std::ranges::all_of(votes, &Vote::is_late)) return;
  std::erase_if(votes, [](const Vote* vote) {
    return vote->is_late && (vote->is_reused || (vote->text != 0 && vote->drafts.empty()));
  });
}

// ---- What they come to.

size_t count_owners(const Votes& votes, bool with_late) {
  size_t owners = 0;
  const auto counts = [&](const Vote* vote) { return with_late || !vote->is_late; };
  for (auto vote = votes.begin(); vote != votes.end(); ++vote) {
    const auto is_theirs = [&](const Vote* v) { return counts(v) && v->owner == (*vote)->owner; };
    owners += counts(*vote) && std::none_of(votes.begin(), vote, is_theirs) ? 1 : 0;
  }
  return owners;
}

// For each vote, itself and then those that support it. The answers of a near tie do so only if no
// further vote is to decide between them: one machine could otherwise change a score without
// leaving the tolerance.
std::vector<Votes> groups_of(const Votes& votes, bool accepts_near_ties, Agreement& agree) {
  const auto has_partner = [&](const Vote* a) {
    return std::ranges::any_of(
        votes, [&](const Vote* b) { return a != b && a->choices == b->choices && agree(a, b); });
  };
  const bool must_match =
      !accepts_near_ties && (votes.size() < 3 || std::ranges::any_of(votes, has_partner));
  std::vector<Votes> groups;
  groups.reserve(votes.size());
  for (const Vote* head : votes) {
    Votes& group = groups.emplace_back(1, head);
    for (const Vote* vote : votes) {
      if (vote != head && (!must_match || vote->choices == head->choices) && agree(head, vote))
        group.push_back(vote);
    }
  }
  return groups;
}

// Nobody outvotes more owners by the number of their machines.
size_t support_of(const Votes& group, const VotingRules& rules, size_t most_owners) {
  if (rules.distinct_owners || count_owners(group, true) < most_owners)
    return count_owners(group, rules.counts_late);
  return static_cast<size_t>(std::ranges::count_if(
      group, [&](const Vote* vote) { return rules.counts_late || !vote->is_late; }));
}

std::set<std::set<std::string>> owners_of_largest(const std::vector<Votes>& groups) {
  const size_t most = std::ranges::max(groups, {}, &Votes::size).size();
  std::set<std::set<std::string>> leading;
  for (const Votes& group : groups) {
    std::set<std::string> owners;
    for (const Vote* vote : group) owners.insert(vote->owner);
    if (group.size() == most) leading.insert(std::move(owners));
  }
  return leading;
}

void count(const std::vector<Votes>& groups, const VotingRules& rules, Agreement& agree,
           Decision& out) {
  const auto support = [&](const Votes& group) {
    return support_of(group, rules, out.most_owners);
  };
  const auto counts = [&](const Vote& vote) { return rules.counts_late || !vote.is_late; };
  const auto rank = [&](const Votes& group) {
    const Vote& head = *group.front();
    return std::tuple(support(group), std::ranges::count(group, head.choices, &Vote::choices),
                      counts(head), head.numeric_class == rules.first_class, head.lot);
  };
  const Votes* leading = &*std::ranges::max_element(groups, {}, rank);
  size_t wanted = out.is_contradicted ? std::max<size_t>(2, rules.votes) : rules.votes;
  for (const Votes& rival : groups) {
    const bool is_apart = std::ranges::find(*leading, rival.front()) == leading->end();
    if (is_apart && agree.contradict(rival.front(), leading->front()))
      wanted = std::max(wanted, support(rival) + 1);
  }
  out.missing = wanted - std::min(wanted, support(*leading));
  const bool may_be_lone =
      out.missing > 0 && rules.stands_alone && !out.is_contradicted && !out.was_repaired;
  for (const Votes& group : groups) {
    if (!may_be_lone || !counts(*group.front()) || !rules.stands_alone(*group.front())) continue;
    if (!std::exchange(out.is_lone, true) || rank(group) > rank(*leading)) leading = &group;
  }
  out.support = support(*leading);
  out.supporters = *leading;
}

bool has_contradiction(const Ballot& ballot, const Votes& votes, Agreement& agree) {
  return !std::ranges::includes(ballot.distrusted, ballot.objectors) ||
         std::ranges::any_of(votes, [&](const Vote* a) {
           return std::ranges::any_of(votes, [&](const Vote* b) { return agree.contradict(a, b); });
         });
}

// The vote that gave the value may be lost.
bool contradicts_lone_value(const Votes& votes, const Settlement& settled) {
  if (settled.votes != 1 || std::ranges::count(votes, settled.value->digest, &Vote::digest) > 0)
    return false;
  return std::ranges::any_of(votes, [&](const Vote* vote) {
    return contradicts(*vote, *settled.value, std::max(kMinTolerance, vote->tolerance));
  });
}

}  // namespace

Decision decide(const Ballot& ballot, const VotingRules& rules, Settlement settled) {
  Decision out;
  out.settled = settled;
  const Votes trusted = trusted_votes(ballot);
  Votes& standing = out.standing = latest_votes(trusted);
  out.tolerance = tolerance_of(standing);
  Agreement agree(ballot.votes, out.tolerance);
  out.is_contradicted =
      has_contradiction(ballot, trusted, agree) || contradicts_lone_value(trusted, settled);
  out.missing = out.is_contradicted ? std::max<size_t>(2, rules.votes) : rules.votes;
  if (standing.empty()) return out;

  const auto repairs = std::ranges::count_if(trusted, is_repair);
  out.was_repaired = repairs > 0;
  if (out.was_repaired && std::cmp_less_equal(repairs, wire::TextCheck::kMaxRepairs))
    out.repaired = repaired_votes(standing, trusted);
  for (const Vote* vote : out.repaired) std::erase(standing, vote);
  set_aside_unchecked_texts(settled, standing);
  const auto agrees = [&](const Vote* vote) {
    return vote->choices == standing.front()->choices && agree(vote, standing.front());
  };
  std::ranges::stable_sort(standing, {}, &Vote::digest);
  if (!rules.counts_late && settled.votes == 0 && std::ranges::all_of(standing, agrees))
    set_aside_spare_late_votes(standing);

  const std::vector<Votes> groups = groups_of(standing, rules.accepts_near_ties, agree);
  for (const Votes& group : groups)
    out.most_owners = std::max(out.most_owners, count_owners(group, true));
  out.is_disputed = std::ranges::count(groups, standing.size(), &Votes::size) == 0;
  if (out.is_disputed) out.leading_owners = owners_of_largest(groups);
  count(groups, rules, agree, out);
  return out;
}

Judgement Decision::judge(const Vote& vote) const {
  if (settled.votes > 0) return judgement_of(vote, standing, *settled.value, settled.votes);
  Vote value = *supporters.front();
  value.tolerance = tolerance;
  return judgement_of(vote, standing, value, missing == 0 ? support : 1);
}

}  // namespace muster::roles::coordinator
