#include "roles/coordinator/state/items.h"

#include <algorithm>
#include <string_view>

#include "base/check.h"
#include "wire/generation_limits.h"
#include "wire/pages/item_requests.h"
#include "wire/segments.h"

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
  item.is_lengthy = is_lengthy(item.max_tokens);
  item.max_tokens = std::min(kSegmentTokens, item.max_tokens - item.segment * kSegmentTokens);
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
    if (tokens == 0 || tokens > kMaxGeneratedTokens) {
      return "asks for " + std::to_string(tokens) + " tokens; max_gen_toks must be 1 to " +
             std::to_string(kMaxGeneratedTokens);
    }
  }
  const Status within = check_bounds(item);
  return within ? "" : "cannot be sent: " + within.error().message;
}

// Whether it is a settled part of a text, which does not count as a settled item.
bool is_settled_segment(const Item& item) {
  return item.is_settled() && item.generates() && !item.is_reused &&
         !item.value.responses.empty() &&
         (item.segment > 0 || item.value.responses.front().continues());
}

bool are_samples(const Item& a, const Item& b) {
  return a.generates() && b.generates() && a.task == b.task && a.item->doc_id == b.item->doc_id &&
         a.item->requests.front().context == b.item->requests.front().context;
}

// A text is as well checked as its weakest segment.
void make_whole(const Item& last, pb::Response text, Item& whole) {
  whole.value = last.value;
  whole.value.responses = {std::move(text)};
  whole.votes_at_settling = last.votes_at_settling;
  whole.trusted_alone = last.trusted_alone;
  for (const Item* segment = &last; segment != nullptr; segment = segment->previous) {
    whole.segments.insert(whole.segments.begin(), segment);
    whole.votes_at_settling = std::min(whole.votes_at_settling, segment->votes_at_settling);
  }
}

void put(Items::Indices& items, uint32_t index, bool in) {
  in ? void(items.insert(index)) : void(items.erase(index));
}

}  // namespace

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
      if (state.generates()) {
        max_segments_ = std::max<size_t>(
            max_segments_, 1 + item.requests.front().generation.max_tokens / kSegmentTokens);
      }
      if (!items_.empty()) items_.back().has_next_sample = are_samples(items_.back(), state);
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
    if (item.index() > 0 && items_[item.index() - 1].has_next_sample) {
      item.prefix = items_[item.index() - 1].prefix;
    }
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

bool Items::has(uint32_t index) const {
  return index < index_limit() &&
         (segments_.contains(index) || items_[place_of(index)].index() == index);
}

const Item& Items::operator[](uint32_t index) const {
  const auto settled = segments_.find(index);
  return settled == segments_.end() ? items_[place_of(index)] : settled->second;
}

Item& Items::at(uint32_t index) {
  const auto settled = segments_.find(index);
  return settled == segments_.end() ? items_[place_of(index)] : settled->second;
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
  Item& item = at(index);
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
  Item& item = at(index);
  const std::string numeric_class = vote.numeric_class;
  if (item.is_first(vote.machine)) item.first = vote.machine;
  const ItemVotes::Added added = item.votes.add(std::move(vote), rules_of(item));
  if (added != ItemVotes::Added::kNew) return added;
  if (classes_.size() < kMostClasses) classes_.insert(numeric_class);
  const Item& result = items_[place_of(index)];
  if (result.acknowledged && !is_settled_segment(result)) changed_results_.insert(place_of(index));
  refresh(item);
  return added;
}

bool Items::distrust(uint32_t index, const std::string& machine) {
  Item& item = at(index);
  const bool had_voted = item.votes.distrust(machine, rules_of(item));
  if (had_voted) refresh(item);
  return had_voted;
}

void Items::repair(uint32_t index, const std::vector<std::string>& machines) {
  Item& item = at(index);
  ++item.repairs;
  item.chosen.clear();
  item.repaired.insert(machines.begin(), machines.end());
  for (const std::string& machine : machines) item.votes.withdraw(machine, rules_of(item));
  refresh(item);
}

void Items::accept_late(uint32_t index) {
  Item& item = at(index);
  item.votes.accept_late(rules_of(item));
  refresh(item);
}

void Items::accept_near_ties(uint32_t index) {
  Item& item = at(index);
  item.votes.accept_near_ties(rules_of(item));
  refresh(item);
}

void Items::settle(uint32_t index, Vote value, size_t votes, bool trusted_alone) {
  Item& item = at(index);
  MUSTER_CHECK(!item.is_settled() && votes > 0);
  item.value = std::move(value);
  item.votes_at_settling = votes;
  item.trusted_alone = trusted_alone;
  is_settled_segment(item) ? void(paused_.insert(place_of(index))) : void(++settled_);
  refresh(item);
}

void Items::reuse(uint32_t index, Vote value, size_t votes) {
  at(index).is_reused = true;
  at(index).votes = {};
  settle(index, std::move(value), votes);
  acknowledge(index);
}

std::vector<uint32_t> Items::continue_texts() {
  std::vector<uint32_t> opened;
  for (const uint32_t place : std::exchange(paused_, {})) {
    continue_text(place);
    if (!items_[place].is_settled()) opened.push_back(items_[place].index());
  }
  return opened;
}

void Items::continue_text(uint32_t place) {
  Item& next = items_[place];
  const uint32_t index = next.index();
  Item& last = segments_.emplace(index, std::move(next)).first->second;
  next = {.item = last.item,
          .task = last.task,
          .prefix = last.prefix,
          .position = last.position,
          .block = last.block,
          .is_check = last.is_check};
  next.requests = to_requests(place, *last.item, eval::request_digest(last.item->requests));
  // Keeping each segment's prefix would take quadratic memory.
  google::protobuf::RepeatedField<uint32_t>().Swap(last.requests.mutable_prefix());
  pb::Response& text = open_texts_[place];
  append_segment(last.value.responses.front(), text);
  if (text.continues()) {
    next.segment = last.segment + 1;
    next.previous = &last;
    next.requests.set_item(index + static_cast<uint32_t>(size()));
    next.requests.set_digest(segment_digest(next.requests.digest(), text.token_ids()));
    *next.requests.mutable_prefix() = text.token_ids();
  } else {
    make_whole(last, std::move(text), next);
    open_texts_.erase(place);
    ++settled_;
    acknowledge_text(place);
  }
  measure_work(next);
  refresh(next);
}

void Items::acknowledge_text(uint32_t place) {
  Item& text = items_[place];
  if (text.segments.empty() || !std::ranges::all_of(text.segments, &Item::acknowledged)) return;
  text.acknowledged = true;
  ++acknowledged_;
  changed_results_.insert(place);
}

uint64_t Items::open_tokens() const {
  uint64_t tokens = 0;
  for (const auto& [place, text] : open_texts_) tokens += text.tokens();
  return tokens;
}

void Items::acknowledge(uint32_t index) {
  if (std::exchange(at(index).acknowledged, true)) return;
  if (is_settled_segment(at(index))) return acknowledge_text(place_of(index));
  ++acknowledged_;
  changed_results_.insert(index);
}

void Items::fail(uint32_t index, const std::string& machine, int weight, const std::string& why) {
  Item& item = at(index);
  item.failures[machine] += weight;
  item.last_failure = why;
  refresh(item);
}

void Items::choose(uint32_t index, const std::string& machine, Instant until) {
  at(index).chosen = machine;
  at(index).chosen_until = until;
}

std::string Items::name_of(const Item& item) const {
  return (*tasks_)[item.task].task + " item " + std::to_string(item.item->doc_id) +
         (item.segment > 0 ? ", segment " + std::to_string(item.segment + 1) : "");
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
  put(wanting_positions_, item.position, at_position(item.position).needed > 0);
  put(continued_, item.index(), wants > 0 && item.segment > 0);
  put(tried_, item.index(), wants > 0 && touched && item.votes.lacks_candidate());
  put(by_lot_, item.index(), wants > 0 && item.needs_lot());
  put(outvoted_, item.index(), !item.is_settled() && item.votes.outvotes_candidates());
}

void Items::check() const {
  Indices wanting, by_lot, tried, outvoted;
  size_t votes_wanted = 0, settled = 0, acknowledged = 0, provisional = 0;
  for (const Item& item : items_) {
    MUSTER_CHECK(&item == &items_[place_of(item.index())] && &item == &at_position(item.position));
    MUSTER_CHECK(wanting_positions_.contains(item.position) == (item.needed > 0));
    if (!item.is_settled()) item.votes.check(rules_of(item));
    MUSTER_CHECK(item.needed == needed(item, enough_(item)));
    MUSTER_CHECK(!item.provisional || (!item.is_settled() && item.needed == 0));
    MUSTER_CHECK(!item.acknowledged || item.is_settled());
    votes_wanted += item.needed;
    MUSTER_CHECK(paused_.contains(place_of(item.index())) == is_settled_segment(item));
    settled += item.is_settled() && !is_settled_segment(item) ? 1 : 0;
    acknowledged += item.acknowledged && !is_settled_segment(item) ? 1 : 0;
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
