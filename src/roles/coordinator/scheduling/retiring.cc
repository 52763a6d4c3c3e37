#include "roles/coordinator/scheduling/retiring.h"

#include <algorithm>

#include "roles/coordinator/scheduling/pace.h"
#include "roles/coordinator/scheduling/text_batch.h"

namespace muster::roles::coordinator {
namespace {

std::optional<double> seconds_for_leases(const Situation& s, const Pace& pace,
                                         const std::string& machine, double seconds_per_token,
                                         Instant now) {
  double longest = 0;
  for (const LeaseId& id : s.leases.of(machine)) {
    const Lease& lease = *s.leases.find(id);
    if (lease.generates() ? seconds_per_token <= 0 : !pace.is_known()) return std::nullopt;
    const double left = lease.generates()
                            ? seconds_per_token * lease.max_tokens - to_seconds(now - lease.granted)
                            : pace.seconds_left(lease);
    // As in Pace: the longer it is overdue, the longer it is expected to take.
    longest = std::max({longest, left, -2 * left});
  }
  return longest;
}

}  // namespace

// An engine starts texts in the order of their grants, so the latest ones are waiting.
std::map<LeaseId, std::vector<uint32_t>> texts_to_take_back(const Situation& s, Instant now) {
  std::map<LeaseId, std::vector<uint32_t>> waiting;
  std::optional<TextBatches> batches;
  for (const std::string& machine : s.machines.supply.retiring()) {
    const MachineSpeeds::Lent* lent = s.machines.speeds.find(machine);
    if (lent == nullptr || s.leases.texts_of(machine) == 0) continue;
    if (!batches) batches = plan_batches(s, now);
    TextBatch& batch = batches->at(machine);
    const size_t running = std::max<size_t>(batch.capacity, lent->running_texts);
    const std::set<LeaseId>& ids = s.leases.of(machine);
    for (auto id = ids.rbegin(); id != ids.rend(); ++id) {
      const std::vector<uint32_t>& items = s.leases.find(*id)->items;
      for (auto item = items.rbegin(); item != items.rend() && batch.texts > running; ++item) {
        if (!s.items[*item].generates() || s.items[*item].votes.size() > 0) continue;
        waiting[*id].push_back(*item);
        --batch.texts;
      }
    }
  }
  return waiting;
}

double ReturnTimes::measure(Instant now, const std::string& machine,
                            const MachineSpeeds::Lent& lent) {
  // A worker reports its count once a second, and its batch shrinks as texts end.
  constexpr double kMinSeconds = 2, kMaxSeconds = 10;
  if (!lent.generated_tokens) return lent.meter.seconds_per_token();
  const uint64_t tokens = *lent.generated_tokens;
  TokenCounts& counts = counts_.try_emplace(machine, TokenCounts{.last = tokens}).first->second;
  if (tokens > counts.last) {
    counts.last = tokens;
    if (!counts.first_at) counts = {.first = tokens, .last = tokens, .first_at = now};
    if (const double elapsed = to_seconds(now - *counts.first_at); elapsed >= kMinSeconds) {
      const double texts = std::max(lent.running_texts, 1U);
      counts.seconds_per_token = elapsed * texts / static_cast<double>(tokens - counts.first);
      if (elapsed < kMaxSeconds) return counts.seconds_per_token;
      counts.first = tokens;
      counts.first_at = now;
    }
  }
  return counts.seconds_per_token > 0 ? counts.seconds_per_token : lent.meter.seconds_per_token();
}

std::optional<double> ReturnTimes::update(Instant now, const Situation& s) {
  std::erase_if(counts_,
                [&](const auto& entry) { return !s.machines.supply.is_retiring(entry.first); });
  std::optional<double> first;
  if (s.machines.supply.retiring().empty()) return first;
  const Pace pace(s, now);
  for (const std::string& machine : s.machines.supply.retiring()) {
    const MachineSpeeds::Lent* lent = s.machines.speeds.find(machine);
    if (lent == nullptr) continue;
    const auto left = seconds_for_leases(s, pace, machine, measure(now, machine, *lent), now);
    if (left) first = std::min(*left, first.value_or(*left));
  }
  return first;
}

}  // namespace muster::roles::coordinator
