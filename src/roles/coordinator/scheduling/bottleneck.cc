#include "roles/coordinator/scheduling/bottleneck.h"

#include <algorithm>

#include "base/printable.h"
#include "roles/coordinator/scheduling/text_batch.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

// A machine that other programs keep from running, if that is true of half of those at work.
std::string starved_machine(const Situation& s, Instant now) {
  constexpr Duration kReportLasts = seconds(3);  // A starved worker reports every second.
  std::vector<std::string> starved;
  for (const auto& [name, machine] : s.machines.lent()) {
    if (machine.preparing_cause == Cause::kYielding && now - machine.preparing_at < kReportLasts)
      starved.push_back(name);
  }
  return starved.empty() || 2 * starved.size() < s.leases.busy_machines() ? "" : starved.front();
}

// An owner of several machines that are faster than the other owners can check.
std::string dominant_owner(const Situation& s, size_t redundancy,
                           const std::vector<std::string>& released) {
  constexpr double kMinSlowdown = 1.2;
  if (!s.items.has_distinct_owners() || s.owners.able().size() + released.size() < 2) return "";
  if (!s.owners.are_many() || s.items.demand().provisional() > 0) return "";
  std::map<std::string, std::pair<double, size_t>> by_owner;  // Speed and machines.
  double total = 0;
  const std::set<std::string> idle(released.begin(), released.end());
  for (const auto& [name, known] : s.machines.known()) {
    const bool is_there = s.machines.find(name) != nullptr || idle.contains(name);
    const double speed = s.machines.speeds.known().at(name).last_speed;
    if (!is_there || speed == 0 || s.machines.backoffs().has(name)) continue;
    by_owner[known.owner].first += speed;
    ++by_owner[known.owner].second;
    total += speed;
  }
  for (const auto& [owner, machines] : by_owner) {
    const auto votes = static_cast<double>(redundancy);
    // The others must give all votes but one, where all machines together would give all of them.
    if (machines.second > 1 &&
        (votes - 1) * total > kMinSlowdown * votes * (total - machines.first))
      return owner;
  }
  return "";
}

// Whether only texts are left, and each has its place in a batch. Another machine would get none.
bool are_all_texts_running(const Situation& s, Instant now) {
  const ItemIndices& wanting = s.items.demand().wanting();
  const auto is_leased_text = [&](uint32_t index) {
    return s.items[index].generates() && !s.leases.holders(index).empty();
  };
  if (wanting.size() > s.leases.texts() || !std::ranges::all_of(wanting, is_leased_text))
    return false;
  return std::ranges::all_of(plan_batches(s, now), [](const auto& entry) {
    return entry.second.texts + entry.second.checks <= entry.second.capacity;
  });
}

}  // namespace

Bottleneck find_bottleneck(const Situation& s, size_t redundancy,
                           const std::vector<std::string>& released, Instant now,
                           bool checks_dominate) {
  const std::string starved = starved_machine(s, now);
  if (!starved.empty() && !checks_dominate) {
    return {"limited by other programs on machine " + short_id(starved) +
                "; its owner can stop them, or start its worker with --priority normal",
            true};
  }
  if (s.items.demand().wanting().empty()) return {"limited by storing the results"};
  const auto& lent = s.machines.lent();
  const auto loading =
      static_cast<size_t>(std::count_if(lent.begin(), lent.end(), [](const auto& entry) {
        return !entry.second.ready && entry.second.unable.empty();
      }));
  const size_t working = s.leases.busy_machines();
  if (loading > working)
    return {"limited by loading the model; several tasks in one job share that time"};
  if (const auto& contradicted = s.items.contradictions();
      contradicted.size() > 1 && checks_dominate) {
    std::set<std::string> machines;
    for (const auto& [machine, indices] : contradicted) machines.insert(machine);
    return {"limited by further votes, because " + describe_dispute(machines), true};
  }
  if (const std::string owner = dominant_owner(s, redundancy, released); !owner.empty()) {
    return {"limited by the rule on owners: the machines of " + printable(owner) +
                " wait for other owners to check their answers; an operator can let them check "
                "each other "
                "with 'muster token trust' or 'muster machine trust'",
            true};
  }
  const bool is_trusted_job = s.lone_voters == LoneVoters::kTrusted;
  if (lent.empty() && s.machines.supply.elsewhere() > 0)
    return {"limited by waiting for machines that other jobs are using"};
  if (working == 0) {
    const bool has_trusted = std::ranges::any_of(s.machines.known(), [&](const auto& entry) {
      return s.machines.trust.is_vouched_for(entry.first);
    });
    return {std::string("limited by waiting for a machine that can vote; add one, or use ") +
            (has_trusted && !is_trusted_job ? "--redundancy trusted" : "--redundancy 1")};
  }
  if (checks_dominate) {
    return {
        std::string("limited by second votes, which slower machines give; ") +
            (is_trusted_job ? "an operator can trust the fast ones with 'muster machine trust'"
                            : "with --redundancy trusted, a trusted machine's answer needs none"),
        true};
  }
  if (are_all_texts_running(s, now))
    return {"limited by its longest texts; none waits for a machine, so use faster ones"};
  if (2 * working <= lent.size())
    return {"limited by its last items; more machines would not help"};
  return {
      std::string("limited by the machines' speed; add machines") +
      (redundancy > 1 && s.lone_voters == LoneVoters::kNone ? ", or use --redundancy auto" : "")};
}

void Bottlenecks::note(Instant now, const Bottleneck& bottleneck) {
  const Duration total = totals_[bottleneck.text] += now - std::exchange(since_, now);
  warning_ = bottleneck.needs_attention && total >= kWarnAfter ? bottleneck.text : "";
}

std::string Bottlenecks::longest() const {
  const auto longest =
      std::max_element(totals_.begin(), totals_.end(),
                       [](const auto& a, const auto& b) { return a.second < b.second; });
  return longest == totals_.end() || longest->second == Duration() ? "" : longest->first;
}

}  // namespace muster::roles::coordinator
