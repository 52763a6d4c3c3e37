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

bool Item::continues() const {
  const auto has_more = [](const Vote& vote) { return vote.responses.front().continues(); };
  return generates() && std::ranges::any_of(votes.all(), has_more);
}

const Vote* Item::first_answer() const {
  if (!continued_text) return votes.leading();
  const std::span<const Vote> standing = votes.all();
  const auto found = std::ranges::find(standing, *continued_text, &Vote::text);
  return found == standing.end() ? nullptr : &*found;
}

std::set<std::string> Item::excluded() const {
  std::set<std::string> machines;
  for (const auto& [machine, count] : failures) {
    if (excludes(machine)) machines.insert(machine);
  }
  return machines;
}

size_t Item::message_bytes() const {
  constexpr size_t kFramingBytes = 48, kTokenBytes = 3;
  return kFramingBytes + text_bytes() + facts->settings_bytes + kTokenBytes * earlier_tokens.size();
}

pb::ItemRequests Item::requests(eval::ImageMap* images) const {
  pb::ItemRequests out;
  out.set_item(index());
  out.set_digest(digest());
  const eval::Item item = source->read(task_index, eval::Detail::kRequests);
  wire::pack_requests(item.requests, *out.mutable_requests());
  for (const eval::Image& image : item.requests.front().images) {
    if (images != nullptr) images->emplace(image.digest, image);
  }
  out.mutable_prefix()->Add(earlier_tokens.begin(), earlier_tokens.end());
  return out;
}

void Item::set_requests(uint32_t index, const Digest& digest) {
  job_index = index;
  request_digest = digest;
  is_long = facts->kind != eval::Kind::kLoglikelihood;
  max_tokens = std::min(wire::kSegmentTokens, facts->max_tokens - segment * wire::kSegmentTokens);
  bytes = 1 + text_bytes() + wire::kGeneratedTokenCost * max_tokens;  // No item is free.
}

}  // namespace muster::roles::coordinator
