#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "roles/coordinator/state/frozen_requests.h"
#include "roles/coordinator/state/item.h"
#include "roles/coordinator/state/item_progress.h"
#include "roles/coordinator/state/long_texts.h"
#include "roles/coordinator/state/vote_demand.h"
#include "roles/role.h"
#include "wire/bounds.h"

namespace muster::roles::coordinator {

// The items of a job, and their transitions from open to settled to acknowledged, or to failed.
// Every change of an item goes through this class, which keeps demand(), texts() and progress()
// up to date. Only a change of the rules, or of what `enough` returns, must be followed by
// recount() or refresh_votes_of().
class Items {
 public:
  static constexpr size_t kMostClasses = wire::kMostClasses;  // Named in the result.

  Items(size_t redundancy, VoteDemand::Enough enough) : demand_(redundancy, std::move(enough)) {}

  // Once, before all else. `rng` draws which items are checks.
  void freeze(std::shared_ptr<const FrozenTasks> tasks, Rng& rng);
  // These two are as in FrozenRequests. Earlier items keep their addresses.
  void open_job(FrozenTask task, const std::string& job);
  void append(const std::shared_ptr<const eval::ItemList>& list);

  // The rules have changed for all items; each is to be recounted.
  void set_classes(std::vector<std::string> classes);
  void set_distinct_owners(bool distinct);
  // Counts the votes on an item anew: those of one owner once, or, `by_machine`, each.
  void recount(uint32_t index, bool by_machine);
  // What is enough may have changed for the items that the machine has voted on.
  void refresh_votes_of(const std::string& machine);

  // On an open item, it replaces a reused vote of its machine.
  ItemVotes::Added vote(uint32_t index, Vote vote);
  // The same for a vote from the database, which does not have to be stored again.
  void restore_vote(uint32_t index, Vote vote);
  // The machine's vote does not count any more; whether it had one.
  bool distrust(uint32_t index, const std::string& machine);
  // The item is as if nobody had answered it.
  void withdraw_votes(uint32_t index);
  // Withdraws the votes of the machines whose text was repaired.
  void repair(uint32_t index, const std::vector<std::string>& machines);
  void note_deadlock(uint32_t index) { at(index).was_deadlocked = true; }
  // Nobody else can vote: those that came late count like others.
  void accept_late(uint32_t index);
  // Nobody else can vote: answers within the tolerance agree, whichever choice they pick.
  void accept_near_ties(uint32_t index);
  // Its value is found, with so many votes; once (checked).
  void settle(uint32_t index, Vote value, size_t votes, bool trusted_alone = false);
  // Settles and acknowledges an open item (checked) with an earlier job's value, without a record.
  void reuse(uint32_t index, Vote value, size_t votes);
  // The item's stored answer, which has so many votes, had a contested vote against it.
  void note_stored_contest(uint32_t index, size_t votes) { stored_contests_[index] = votes; }
  // Replaces the first settled segment by the next one, which it returns, or by the whole text.
  [[nodiscard]] const Item* continue_text();
  // Reviews one text whose votes have changed; there must be one (has_changed_text()). It drops the
  // segments that can no longer stay ahead, each after `before_drop` has ended its leases. Returns
  // the segment that it opens ahead, or null.
  [[nodiscard]] const Item* review_text(const std::function<void(const Item&)>& before_drop);
  [[nodiscard]] bool has_changed_text() const { return !changed_texts_.empty(); }
  // It has the texts of all votes and values.
  [[nodiscard]] TextStore& text_store() { return text_store_; }
  // Its record is kept by all stores. A second time changes nothing.
  void acknowledge(uint32_t index);
  // Some attempt of the machine came to nothing; it counts `weight` towards excluding it.
  void fail(uint32_t index, const std::string& machine, int weight, const std::string& why);
  // The item, which is open (checked), has failed for good.
  void give_up(uint32_t index, const std::string& why, bool is_impossible = false);
  // When it ends being a probe, every excluded machine gets another attempt.
  void set_probe(uint32_t index, bool is_probe);
  void limit_batch(uint32_t index, size_t max_batch);
  void choose(uint32_t index, const std::string& machine, Instant until);

  // What came of these is other than when it was last asked: they were acknowledged or have failed,
  // or somebody has voted since.
  [[nodiscard]] ItemIndices take_changed_results() { return std::exchange(changed_results_, {}); }
  // The job's items that have gained or lost a vote since it was last asked.
  [[nodiscard]] ItemIndices take_changed_answers() { return std::exchange(changed_answers_, {}); }

  // By the index in leases and records, which may be a segment's (see LongTexts).
  [[nodiscard]] bool has(uint32_t index) const;
  [[nodiscard]] const Item& operator[](uint32_t index) const;
  // What has come of one of the job's items so far. Iteration gives the same.
  [[nodiscard]] const Item& outcome(uint32_t index) const { return items_[index]; }
  [[nodiscard]] const Item& at_position(uint32_t position) const {
    return items_[lease_order_[position]];
  }
  [[nodiscard]] size_t size() const { return items_.size(); }
  [[nodiscard]] bool can_grow() const { return frozen_.can_grow(); }  // The job is open.
  [[nodiscard]] auto begin() const { return items_.begin(); }
  [[nodiscard]] auto end() const { return items_.end(); }
  [[nodiscard]] std::span<const Item> of_task(size_t task) const;

  // Whether one of the job's items has failed, or has a whole answer, checked or not.
  [[nodiscard]] bool is_answered(const Item& item) const;
  // That answer. Empty if the item has failed.
  [[nodiscard]] Responses answer_of(const Item& item) const;
  // Whether note_stored_contest() applies: the item is settled, and no further vote has decided it.
  [[nodiscard]] bool has_stored_contest(const Item& item) const;
  [[nodiscard]] const VotingRules& rules() const { return rules_; }
  [[nodiscard]] const VotingRules& rules_of(const Item& item) const {
    return item.by_machine ? rules_by_machine_ : rules_;
  }

  [[nodiscard]] const FrozenRequests& frozen() const { return frozen_; }
  [[nodiscard]] const VoteDemand& demand() const { return demand_; }
  [[nodiscard]] const LongTexts& texts() const { return texts_; }
  [[nodiscard]] const ItemProgress& progress() const { return progress_; }

  void check() const;

 private:
  Item& at(uint32_t index) { return const_cast<Item&>((*this)[index]); }
  [[nodiscard]] uint32_t place_of(uint32_t index) const { return index % frozen_.stride(); }
  ItemVotes::Added add_vote(uint32_t index, Vote vote);
  void acknowledge_text(uint32_t place);
  void on_changed(Item& item);

  FrozenRequests frozen_;
  VoteDemand demand_;
  LongTexts texts_;
  ItemProgress progress_;
  TextStore text_store_;
  VotingRules rules_, rules_by_machine_;  // The latter where every owner has voted.
  std::vector<Item> items_;
  std::vector<uint32_t> lease_order_;  // Indices, by Item::position.
  ItemIndices changed_results_, changed_answers_;
  std::map<uint32_t, size_t> stored_contests_;
  ItemIndices changed_texts_;  // By place.
};

}  // namespace muster::roles::coordinator
