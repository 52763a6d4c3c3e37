#include "roles/coordinator/state/items.h"

#include <algorithm>

#include "base/check.h"
#include "base/probe.h"
#include "roles/coordinator/state/lease_order.h"
#include "wire/runs/redundancy.h"

namespace muster::roles::coordinator {
namespace {

constexpr uint64_t kOneInChecked = 20;  // Items of a trusted machine that others answer too.

}  // namespace

void Items::freeze(std::shared_ptr<const FrozenTasks> tasks, Rng& rng) {
  items_ = frozen_.freeze(std::move(tasks));
  progress_.set_size(size());
  lease_order_ = assign_lease_order(items_);
  for (Item& item : items_) {
    item.is_check = rng.below(kOneInChecked) == 0;
    count_votes(item);
  }
  lot_seed_ = rng.fork("lots").next();
}

void Items::open_job(FrozenTask task, const std::string& job, uint64_t lot_seed) {
  lot_seed_ = lot_seed;
  frozen_.open(std::move(task), job);
  items_.reserve(frozen_.stride());
}

// Conversations begin with the same system prompt, so no items are grouped by their prefix.
void Items::append(const std::shared_ptr<const eval::ItemList>& list) {
  for (Item& item : frozen_.append(list)) {
    item.prefix = item.position = item.block = item.index();
    lease_order_.push_back(item.index());
    count_votes(items_.emplace_back(std::move(item)));
  }
  progress_.set_size(size());
}

bool Items::has(uint32_t index) const {
  return index < frozen_.index_limit() && place_of(index) < size() &&
         (*this)[index].index() == index;
}

const Item& Items::operator[](uint32_t index) const {
  const Item* segment = texts_.find(index);
  return segment == nullptr ? items_[place_of(index)] : *segment;
}

std::span<const Item> Items::of_task(size_t task) const {
  const auto first = std::ranges::lower_bound(items_, task, {}, &Item::task);
  return {first, frozen_.tasks()[task].items.size()};
}

// With --redundancy auto, a segment that another follows gets all its votes at once.
VotingRules Items::rules_of(const Item& item) const {
  VotingRules rules{.votes = demand_.redundancy(),
                    .distinct_owners = distinct_owners_ && !item.by_machine,
                    .counts_late = item.counts_late,
                    .accepts_near_ties = item.has_waited};
  if (lone_voters_ == LoneVoters::kNone) return rules;
  rules.stands_alone = [this](const Vote& vote) {
    return (lone_voters_ == LoneVoters::kTrusted || !vote.responses.front().continues()) &&
           !contradictions_.contains(vote.machine) && may_answer_alone_(vote.machine);
  };
  return rules;
}

// A machine that has been contradicted answers nothing alone until further votes have decided that.
void Items::count_votes(Item& item) {
  item.votes.recount(rules_of(item), item.settlement());
  demand_.refresh(item);
  const bool is_undecided =
      item.votes.count().is_contradicted && !item.is_settled() && !item.is_ahead;
  if (!is_undecided && contradictions_.empty()) return;
  std::vector<std::string> changed;
  const Ballot& ballot = item.votes.ballot();
  for (const Vote& vote : ballot.votes) {
    const bool was_contradicted = contradictions_.contains(vote.machine);
    ItemIndices& indices = contradictions_[vote.machine];
    indices.erase(item.index());
    if (is_undecided && !ballot.distrusted.contains(vote.machine)) indices.insert(item.index());
    if (indices.empty() == was_contradicted) changed.push_back(vote.machine);
    if (indices.empty()) contradictions_.erase(vote.machine);
  }
  for (const std::string& machine : changed) {
    if (lone_voters_ != LoneVoters::kNone && may_answer_alone_(machine)) recount_votes_of(machine);
  }
}

void Items::recount(uint32_t index, bool by_machine, bool counts_late) {
  Item& item = at(index);
  item.by_machine = by_machine;
  item.counts_late = counts_late || item.has_waited;
  count_votes(item);
}

void Items::recount_votes_of(const std::string& machine) {
  if (lone_voters_ == LoneVoters::kNone) return;
  for (Item& item : items_) {
    if (!item.is_open() || item.votes.find(machine) == nullptr) continue;
    item.votes.recount(rules_of(item));
    demand_.refresh(item);
  }
}

void Items::end_wait(uint32_t index) {
  at(index).has_waited = true;
  recount(index, at(index).by_machine);
}

ItemVotes::Added Items::vote(uint32_t index, Vote vote) {
  const ItemVotes::Added added = add_vote(index, std::move(vote));
  if (added == ItemVotes::Added::kNew) changed_answers_.insert(place_of(index));
  return added;
}

void Items::restore_vote(uint32_t index, Vote vote) { (void)add_vote(index, std::move(vote)); }

ItemVotes::Added Items::add_vote(uint32_t index, Vote vote) {
  Item& item = at(index);
  const std::string machine = vote.machine, numeric_class = vote.numeric_class;
  const bool is_reused = vote.is_reused;
  vote.lot = Rng(lot_seed_ + index).fork(machine).next();
  text_store_.store(vote.responses);
  const ItemVotes::Added added = item.votes.add(std::move(vote));
  // A repeat can still correct a vote's turn.
  if (added == ItemVotes::Added::kTooMany) return added;
  count_votes(item);
  if (added == ItemVotes::Added::kNew && !item.votes.ballot().distrusted.contains(machine)) {
    progress_.note_answer(item.task);
    item.max_batch = UINT32_MAX;
    item.had_reused_vote |= is_reused;
    if (!is_reused) progress_.note_class(numeric_class);
    const Item& result = items_[place_of(index)];
    if (result.acknowledged && !result.is_settled_segment())
      changed_results_.insert(place_of(index));
    if (item.is_ahead) item.earlier_tokens = std::vector<uint32_t>();
    require_first_checks(item, machine);
  }
  on_changed(item);
  return added;
}

void Items::require_first_checks(Item& item, const std::string& machine) {
  if (lone_voters_ != LoneVoters::kTrusted || item.is_ahead || item.votes.find(machine) == nullptr)
    return;
  ItemIndices& checks = required_checks_[machine];
  if (checks.size() >= wire::kRequiredChecks) return;
  checks.insert(item.index());
  item.is_required_check = true;
}

// An open job has no use for segments that are ahead, because its client waits for checked replies.
void Items::on_changed(Item& item) {
  demand_.refresh(item);
  if (!can_grow() && (item.is_ahead || item.continued_text || item.continues()))
    changed_texts_.insert(place_of(item.index()));
}

bool Items::distrust(uint32_t index, const std::string& machine) {
  Item& item = at(index);
  if (!item.votes.distrust(machine)) return false;
  changed_answers_.insert(place_of(index));
  count_votes(item);
  on_changed(item);
  return true;
}

void Items::add_objector(uint32_t index, const std::string& machine) {
  at(index).votes.add_objector(machine);
  count_votes(at(index));
}

void Items::ask_again(uint32_t index, const std::string& machine) {
  Item& item = at(index);
  item.votes.ask_again(machine);
  item.chosen.clear();
  demand_.refresh(item);
}

void Items::settle(uint32_t index, Vote value, size_t votes, bool trusted_alone) {
  Item& item = at(index);
  MUSTER_CHECK(item.is_open() && votes > 0);
  progress_.note_answer(item.task);
  item.value = std::move(value);
  text_store_.store(item.value.responses);
  item.votes_at_settling = votes;
  item.trusted_alone = trusted_alone;
  if (item.is_settled_segment()) {
    texts_.pause(place_of(index));
  } else {
    progress_.note_settled();
    progress_.note_value(item);
    texts_.drop_after(index, frozen_.stride());
  }
  count_votes(item);
  on_changed(item);
}

void Items::reopen(uint32_t index) {
  const uint32_t place = place_of(index);
  Item& item = items_[place];
  MUSTER_CHECK(item.acknowledged && !item.is_settled_segment());
  if (!item.segments.empty()) texts_.rewind(item, index, frozen_.stride());
  item.value = {};
  item.votes_at_settling = 0;
  item.acknowledged = item.trusted_alone = item.is_reused = item.has_waited = false;
  progress_.note_reopened();
  changed_answers_.insert(place);
  count_votes(item);
  on_changed(item);
}

void Items::reuse(uint32_t index, Vote value, size_t votes) {
  at(index).is_reused = true;
  settle(index, std::move(value), votes);
  acknowledge(index);
}

const Item* Items::continue_text() {
  const uint32_t place = texts_.take_paused();
  Item& item = items_[place];
  if (const Item* next = texts_.next_ahead(item, frozen_.stride())) demand_.forget(*next);
  texts_.advance(item, frozen_.stride());
  if (item.is_settled_segment()) return nullptr;
  count_votes(item);
  for (const Vote& ahead : item.votes.all()) require_first_checks(item, ahead.machine);
  on_changed(item);
  if (!item.is_settled()) return &item;
  text_store_.store(item.value.responses);
  progress_.note_settled();
  progress_.note_value(item);
  acknowledge_text(place);
  return nullptr;
}

const Item* Items::review_text(const std::function<void(const Item&)>& before_drop) {
  const uint32_t stride = frozen_.stride();
  Item& item = items_[changed_texts_.extract(changed_texts_.begin()).value()];
  Item& last = texts_.last_valid(item, stride);
  for (const Item* stale = texts_.next_ahead(last, stride); stale != nullptr;) {
    MUSTER_PROBE("a segment that was ahead is dropped");
    before_drop(*stale);
    demand_.forget(*stale);
    texts_.drop_ahead(std::exchange(stale, texts_.next_ahead(*stale, stride))->index());
  }
  Item* opened = texts_.open_ahead(item, last, stride);
  demand_.refresh(last);
  if (opened != nullptr) demand_.refresh(*opened);
  return opened;
}

bool Items::is_answered(const Item& item) const {
  if (!item.is_open()) return !item.is_settled_segment();
  if (changed_texts_.contains(place_of(item.index()))) return false;
  const Item* last = &item;
  while (const Item* next = texts_.next_ahead(*last, frozen_.stride())) last = next;
  return !last->lacks_answer();
}

Responses Items::answer_of(const Item& item) const {
  if (!item.is_open()) return item.value.responses;
  if (item.segment == 0 && !item.continued_text) return item.first_answer()->responses;
  return {texts_.text_so_far(item, frozen_.stride())};
}

void Items::acknowledge_text(uint32_t place) {
  Item& text = items_[place];
  if (text.segments.empty() || !std::ranges::all_of(text.segments, &Item::acknowledged)) return;
  text.acknowledged = true;
  progress_.note_acknowledged();
  changed_results_.insert(place);
}

void Items::acknowledge(uint32_t index) {
  if (std::exchange(at(index).acknowledged, true)) return;
  if (at(index).is_settled_segment()) return acknowledge_text(place_of(index));
  progress_.note_acknowledged();
  changed_results_.insert(index);
}

void Items::fail(uint32_t index, const std::string& machine, int weight, const std::string& why) {
  Item& item = at(index);
  item.failures[machine] += weight;
  if (!item.has_failed) item.last_failure = why;
  on_changed(item);
}

void Items::give_up(uint32_t index, const std::string& why, bool is_impossible) {
  Item& item = items_[place_of(index)];
  MUSTER_CHECK(item.is_open() && item.index() == index);
  item.has_failed = true;
  item.is_impossible = is_impossible;
  item.last_failure = why;
  progress_.note_failed();
  changed_results_.insert(place_of(index));
  on_changed(item);
}

void Items::set_probe(uint32_t index, bool is_probe) {
  Item& item = at(index);
  item.is_probe = is_probe;
  for (auto& [machine, count] : item.failures) {
    if (!is_probe) count = std::min(count, Item::kExcludedAt - 1);
  }
  demand_.refresh(item);
}

void Items::limit_batch(uint32_t index, size_t max_batch) {
  Item& item = at(index);
  item.max_batch = static_cast<uint32_t>(std::clamp<size_t>(max_batch, 1, item.max_batch));
  demand_.refresh(item);
}

void Items::choose(uint32_t index, const std::string& machine, Instant until) {
  at(index).chosen = machine;
  at(index).chosen_until = until;
}

void Items::check() const {
  demand_.check(items_, texts_.ahead());
  progress_.check(items_);
  for (const Item& item : items_) {
    MUSTER_CHECK(&item == &items_[place_of(item.index())] && &item == &at_position(item.position));
    MUSTER_CHECK(!item.is_open() ||
                 item.votes.count() == VoteCount(decide(item.votes.ballot(), rules_of(item))));
    MUSTER_CHECK(!item.acknowledged || item.is_settled());
    MUSTER_CHECK(texts_.is_paused(place_of(item.index())) == item.is_settled_segment());
  }
}

}  // namespace muster::roles::coordinator
