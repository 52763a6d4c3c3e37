#include "roles/coordinator/state/items.h"

#include <algorithm>
#include <string_view>

#include "base/check.h"
#include "wire/generation_limits.h"
#include "wire/pages/item_requests.h"

namespace muster::roles::coordinator {
namespace {

constexpr size_t kMostItems = 1'000'000;
constexpr size_t kMostRequestBytes = 256u << 10;  // Of one item: a grant has room for two.
constexpr uint64_t kOneInChecked = 20;  // Items of a trusted machine that others answer too.

// Contexts that are equal this far probably share their few-shot examples.
constexpr size_t kSharedPrefixBytes = 256;

pb::ItemRequests to_requests(uint32_t index, const eval::Item& item, const Digest& digest) {
  pb::ItemRequests out;
  out.set_item(index);
  out.set_digest(std::string(digest.view()));
  pack_requests(item.requests, *out.mutable_requests());
  return out;
}

size_t text_bytes(const pb::ItemRequests& requests) {
  size_t bytes = 1;
  for (const auto& request : requests.requests()) {
    bytes += request.context().size() + request.continuation().size();
    for (const std::string& stop : request.generation().until()) bytes += stop.size();
  }
  return bytes;
}

void measure_work(Item& item) {
  for (const pb::Request& request : item.requests.requests()) {
    item.is_long |= request.kind() != pb::REQUEST_KIND_LOGLIKELIHOOD;
    item.max_tokens = std::max(item.max_tokens, request.generation().max_tokens());
  }
  item.bytes = text_bytes(item.requests) + kGeneratedTokenCost * item.max_tokens;
}

// What the item asks for that no grant or record can carry; empty if there is nothing.
std::string excess_of(const pb::ItemRequests& item) {
  // text_bytes() adds one, so that no item is free.
  if (const size_t bytes = text_bytes(item) - 1; bytes > kMostRequestBytes) {
    return "asks for " + std::to_string(bytes >> 10) + " KiB of text; an item may have 256 KiB";
  }
  for (const pb::Request& request : item.requests()) {
    if (request.kind() != pb::REQUEST_KIND_GENERATE) continue;
    if (item.requests_size() > 1) return "has other requests beside a generation";
    const uint32_t tokens = request.generation().max_tokens();
    if (tokens == 0 || tokens > kSegmentTokens) {
      return "asks for " + std::to_string(tokens) + " tokens; max_gen_toks must be 1 to 4096";
    }
  }
  const Status within = check_bounds(item);
  return within ? "" : "cannot be sent: " + within.error().message;
}

void put(Items::Indices& items, uint32_t index, bool in) {
  in ? void(items.insert(index)) : void(items.erase(index));
}

}  // namespace

bool Item::excludes(const std::string& machine) const {
  const auto found = failures.find(machine);
  return found != failures.end() && found->second >= kExcludedAt;
}

std::set<std::string> Item::excluded() const {
  std::set<std::string> machines;
  for (const auto& [machine, count] : failures) {
    if (excludes(machine)) machines.insert(machine);
  }
  return machines;
}

void Items::freeze(std::shared_ptr<const FrozenTasks> tasks, Rng& rng) {
  tasks_ = std::move(tasks);
  std::vector<Digest> digests;
  for (size_t task = 0; task < tasks_->size(); ++task) {
    const size_t first = digests.size();
    for (const eval::Item& item : (*tasks_)[task].items) {
      Item state{.item = &item, .task = task};
      digests.push_back(eval::request_digest(item.requests));
      state.requests = to_requests(static_cast<uint32_t>(items_.size()), item, digests.back());
      measure_work(state);
      state.is_check = rng.below(kOneInChecked) == 0;
      items_.push_back(std::move(state));
    }
    const std::vector<Digest> own(digests.begin() + static_cast<int64_t>(first), digests.end());
    task_digests_.emplace_back(eval::frozen_digest(own).view());
  }
  order_by_prefix();
  for (Item& item : items_) refresh(item);
  digest_ = std::string(eval::frozen_digest(digests).view());
}

// An engine computes a shared prefix once, as long as it stays in its cache.
void Items::order_by_prefix() {
  std::map<std::string_view, uint32_t> first_with;
  for (Item& item : items_) {
    item.prefix = item.index();
    lease_order_.push_back(item.index());
    if (item.item->requests.empty()) continue;
    const std::string_view context = item.item->requests.front().context;
    if (context.size() < kSharedPrefixBytes) continue;
    const std::string_view start = context.substr(0, kSharedPrefixBytes);
    item.prefix = first_with.try_emplace(start, item.index()).first->second;
  }
  std::stable_sort(lease_order_.begin(), lease_order_.end(),
                   [this](uint32_t a, uint32_t b) { return items_[a].prefix < items_[b].prefix; });
  for (uint32_t i = 0, block = 0; i < lease_order_.size(); ++i) {
    Item& item = items_[lease_order_[i]];
    if (item.prefix != at_position(block).prefix || i - block == kMostLeaseItems) block = i;
    item.position = i;
    item.block = block;
  }
}

std::string Items::too_large() const {
  if (items_.size() > kMostItems) return "the job has more than a million items; use --limit";
  for (const Item& item : items_) {
    const std::string excess = excess_of(item.requests);
    if (!excess.empty()) return name_of(item).append(" ").append(excess);
  }
  return "";
}

void Items::set_classes(std::vector<std::string> classes) {
  rules_.classes = rules_by_machine_.classes = std::move(classes);
}

void Items::set_distinct_owners(bool distinct) { rules_.distinct_owners = distinct; }

void Items::recount(uint32_t index, bool by_machine) {
  Item& item = items_[index];
  item.by_machine = by_machine;
  item.votes.recount(rules_of(item));
  refresh(item);
}

void Items::refresh_votes_of(const std::string& machine) {
  for (Item& item : items_) {
    if (item.votes.has(machine)) refresh(item);
  }
}

ItemVotes::Added Items::vote(uint32_t index, Vote vote) {
  Item& item = items_[index];
  const std::string numeric_class = vote.numeric_class;
  if (item.is_first(vote.machine)) item.first = vote.machine;
  const ItemVotes::Added added = item.votes.add(std::move(vote), rules_of(item));
  if (added != ItemVotes::Added::kNew) return added;
  if (classes_.size() < kMostClasses) classes_.insert(numeric_class);
  if (item.acknowledged) changed_results_.insert(index);
  refresh(item);
  return added;
}

bool Items::distrust(uint32_t index, const std::string& machine) {
  Item& item = items_[index];
  const bool had_voted = item.votes.distrust(machine, rules_of(item));
  if (had_voted) refresh(item);
  return had_voted;
}

void Items::accept_late(uint32_t index) {
  Item& item = items_[index];
  item.votes.accept_late(rules_of(item));
  refresh(item);
}

void Items::accept_near_ties(uint32_t index) {
  Item& item = items_[index];
  item.votes.accept_near_ties(rules_of(item));
  refresh(item);
}

void Items::settle(uint32_t index, Vote value, size_t votes, bool trusted_alone) {
  Item& item = items_[index];
  MUSTER_CHECK(!item.is_settled() && votes > 0);
  item.value = std::move(value);
  item.votes_at_settling = votes;
  item.trusted_alone = trusted_alone;
  ++settled_;
  refresh(item);
}

void Items::reuse(uint32_t index, Vote value, size_t votes) {
  items_[index].is_reused = true;
  items_[index].votes = {};
  settle(index, std::move(value), votes);
  acknowledge(index);
}

void Items::acknowledge(uint32_t index) {
  if (std::exchange(items_[index].acknowledged, true)) return;
  ++acknowledged_;
  changed_results_.insert(index);
}

void Items::fail(uint32_t index, const std::string& machine, int weight, const std::string& why) {
  Item& item = items_[index];
  item.failures[machine] += weight;
  item.last_failure = why;
  refresh(item);
}

void Items::choose(uint32_t index, const std::string& machine, Instant until) {
  items_[index].chosen = machine;
  items_[index].chosen_until = until;
}

std::string Items::name_of(const Item& item) const {
  return (*tasks_)[item.task].task + " item " + std::to_string(item.item->doc_id);
}

size_t Items::needed(const Item& item, size_t enough) const {
  const bool wants_none = item.is_settled() || (is_full(item) && !item.votes.lacks_candidate());
  return wants_none ? 0 : item.votes.wanted(enough);
}

void Items::refresh(Item& item) {
  ++changes_;
  const size_t enough = enough_(item);
  const size_t wants = needed(item, enough);
  const bool provisional =
      !item.is_settled() && enough < redundancy_ && item.votes.wanted(enough) == 0;
  votes_wanted_ += wants - item.needed;
  provisional_ += (provisional ? 1 : 0) - (item.provisional ? 1 : 0);
  item.needed = wants;
  item.provisional = provisional;
  const bool touched = item.votes.size() > 0 || !item.failures.empty();
  put(wanting_, item.index(), wants > 0);
  put(wanting_positions_, item.position, wants > 0);
  put(tried_, item.index(), wants > 0 && touched && item.votes.lacks_candidate());
  put(by_lot_, item.index(), wants > 0 && item.needs_lot());
  put(outvoted_, item.index(), !item.is_settled() && item.votes.outvotes_candidates());
}

void Items::check() const {
  Indices wanting, by_lot, tried, outvoted;
  size_t votes_wanted = 0, settled = 0, acknowledged = 0, provisional = 0;
  for (const Item& item : items_) {
    MUSTER_CHECK(&item == &items_[item.index()] && &item == &at_position(item.position));
    MUSTER_CHECK(wanting_positions_.contains(item.position) == (item.needed > 0));
    if (!item.is_settled()) item.votes.check(rules_of(item));
    MUSTER_CHECK(item.needed == needed(item, enough_(item)));
    MUSTER_CHECK(!item.provisional || (!item.is_settled() && item.needed == 0));
    MUSTER_CHECK(!item.acknowledged || item.is_settled());
    votes_wanted += item.needed;
    settled += item.is_settled() ? 1 : 0;
    acknowledged += item.acknowledged ? 1 : 0;
    provisional += item.provisional ? 1 : 0;
    const bool touched = item.votes.size() > 0 || !item.failures.empty();
    put(wanting, item.index(), item.needed > 0);
    put(by_lot, item.index(), item.needed > 0 && item.needs_lot());
    put(tried, item.index(), item.needed > 0 && touched && item.votes.lacks_candidate());
    put(outvoted, item.index(), !item.is_settled() && item.votes.outvotes_candidates());
  }
  MUSTER_CHECK(wanting == wanting_ && by_lot == by_lot_ && tried == tried_ &&
               outvoted == outvoted_);
  MUSTER_CHECK(votes_wanted == votes_wanted_ && settled == settled_ &&
               acknowledged == acknowledged_ && provisional == provisional_);
}

}  // namespace muster::roles::coordinator
