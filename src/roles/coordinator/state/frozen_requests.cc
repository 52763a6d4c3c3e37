#include "roles/coordinator/state/frozen_requests.h"

#include <algorithm>
#include <utility>

#include "wire/bounds.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

constexpr size_t kMostItems = 1'000'000;
constexpr size_t kMostRequestBytes = 256u << 10;  // Of one item: a grant has room for two.

// What the item asks for that no grant or record can carry; empty if there is nothing.
std::string excess_of(const Item& item) {
  if (const size_t bytes = item.text_bytes(); bytes > kMostRequestBytes) {
    return "asks for " + std::to_string(bytes >> 10) + " KiB of text; an item may have 256 KiB";
  }
  for (const pb::Request& request : item.requests.requests()) {
    if (request.kind() != pb::REQUEST_KIND_GENERATE) continue;
    if (item.requests.requests_size() > 1) return "has other requests beside a generation";
    const uint32_t tokens = request.generation().max_tokens();
    if (tokens == 0 || tokens > kMaxGeneratedTokens) {
      return "asks for " + std::to_string(tokens) + " tokens; max_gen_toks must be 1 to " +
             std::to_string(kMaxGeneratedTokens);
    }
  }
  const Status within = check_bounds(item.requests);
  return within ? "" : "cannot be sent: " + within.error().message;
}

}  // namespace

std::vector<Item> FrozenRequests::freeze(std::shared_ptr<const FrozenTasks> tasks) {
  tasks_ = std::move(tasks);
  std::vector<Item> items;
  std::vector<Digest> digests;
  uint32_t max_tokens = 0;
  for (size_t task = 0; task < tasks_->size(); ++task) {
    const auto first = std::ssize(digests);
    for (const eval::Item& source : (*tasks_)[task].items) {
      Item item{.item = &source, .task = task};
      digests.push_back(eval::request_digest(source.requests));
      item.set_requests(static_cast<uint32_t>(items.size()), digests.back().view());
      if (item.generates())
        max_tokens = std::max(max_tokens, source.requests.front().generation.max_tokens);
      const std::string excess = too_large_.empty() ? excess_of(item) : "";
      if (!excess.empty()) too_large_ = name_of(item).append(" ").append(excess);
      items.push_back(std::move(item));
    }
    const std::vector<Digest> own(digests.begin() + first, digests.end());
    task_digests_.emplace_back(eval::frozen_digest(own).view());
  }
  if (items.size() > kMostItems) too_large_ = "the job has more than a million items; use --limit";
  digest_ = std::string(eval::frozen_digest(digests).view());
  index_limit_ = items.size() * (1 + max_tokens / kSegmentTokens);
  return items;
}

std::string FrozenRequests::name_of(const Item& item) const {
  return (*tasks_)[item.task].task + " item " + std::to_string(item.item->doc_id) +
         (item.segment > 0 ? ", segment " + std::to_string(item.segment + 1) : "");
}

}  // namespace muster::roles::coordinator
