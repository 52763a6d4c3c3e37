#include "roles/coordinator/state/item.h"

#include <algorithm>

#include "wire/generation_limits.h"
#include "wire/pages/item_requests.h"

namespace muster::roles::coordinator {

bool Item::is_settled_segment() const {
  return is_settled() && generates() && !is_reused && !value.responses.empty() &&
         (segment > 0 || value.responses.front().continues());
}

bool Item::excludes(const std::string& machine) const {
  const auto found = failures.find(machine);
  return found != failures.end() && found->second >= kExcludedAt;
}

bool Item::needs_all_votes() const {
  const auto continues = [](const Vote& vote) { return vote.responses.front().continues(); };
  return votes.disputed() || repairs > 0 ||
         (generates() && std::ranges::any_of(votes.all(), continues));
}

bool Item::awaits_recheck() const {
  return !std::ranges::all_of(repaired, [this](const auto& machine) { return votes.has(machine); });
}

std::set<std::string> Item::excluded() const {
  std::set<std::string> machines;
  for (const auto& [machine, count] : failures) {
    if (excludes(machine)) machines.insert(machine);
  }
  return machines;
}

size_t Item::text_bytes() const {
  size_t sum = 0;
  for (const pb::Request& request : requests.requests()) {
    sum += request.context().size() + request.continuation().size();
    for (const std::string& stop : request.generation().until()) sum += stop.size();
  }
  return sum;
}

void Item::set_requests(uint32_t index, std::string_view digest) {
  requests.set_item(index);
  requests.set_digest(std::string(digest));
  wire::pack_requests(item->requests, *requests.mutable_requests());
  for (const pb::Request& request : requests.requests()) {
    is_long |= request.kind() != pb::REQUEST_KIND_LOGLIKELIHOOD;
    max_tokens = std::max(max_tokens, request.generation().max_tokens());
  }
  is_lengthy = wire::is_lengthy(max_tokens);
  max_tokens = std::min(wire::kSegmentTokens, max_tokens - segment * wire::kSegmentTokens);
  bytes = 1 + text_bytes() + wire::kGeneratedTokenCost * max_tokens;  // No item is free.
}

}  // namespace muster::roles::coordinator
