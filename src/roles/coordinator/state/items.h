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

namespace muster::roles::coordinator {

// Whose answer needs no second vote: nobody's, a proven machine's (--redundancy auto), or that of a
// machine that an operator trusts (--redundancy trusted).
enum class LoneVoters : uint8_t { kNone, kProven, kTrusted };

// The items of a job, and their transitions from open to settled to acknowledged, or to failed.
// Every change of an item goes through this class, which keeps demand(), texts() and progress()
// up to date. A change of the rules must be followed by recount(), and one of a machine's right to
// answer alone by recount_votes_of().
class Items {
 public:
  using MayAnswerAlone = std::function<bool(const std::string& machine)>;

  Items(size_t redundancy, LoneVoters lone_voters = LoneVoters::kNone,
        MayAnswerAlone may_answer_alone = {})
      : demand_(redundancy),
        lone_voters_(lone_voters),
        may_answer_alone_(std::move(may_answer_alone)) {}

  // Once, before all else. `rng` draws which items are checks, and the lots of votes.
  void freeze(std::shared_ptr<const FrozenTasks> tasks, Rng& rng);
  // These two are as in FrozenRequests. Earlier items keep their addresses.
  void open_job(FrozenTask task, const std::string& job, uint64_t lot_seed = 0);
  void append(const std::shared_ptr<const eval::ItemList>& list);

  void set_distinct_owners(bool distinct) { distinct_owners_ = distinct; }
  // Sets Item::by_machine and Item::counts_late, and counts the votes again.
  void recount(uint32_t index, bool by_machine, bool counts_late = false);
  void recount_votes_of(const std::string& machine);
  // Nobody else has come for the quorum wait, so late votes count and near ties agree from now on.
  void end_wait(uint32_t index);

  // These four add a fact to the item's ballot.
  ItemVotes::Added vote(uint32_t index, Vote vote);
  // The same for a vote from the database, which does not have to be stored again.
  void restore_vote(uint32_t index, Vote vote);
  // Returns whether the machine had voted.
  bool distrust(uint32_t index, const std::string& machine);
  void add_objector(uint32_t index, const std::string& machine);
  // As in ItemVotes.
  void ask_again(uint32_t index, const std::string& machine);
  // Its value is found, with so many votes. It is open (checked).
  void settle(uint32_t index, Vote value, size_t votes, bool trusted_alone = false);
  // Settles and acknowledges an open item (checked) with an earlier job's value, without a record.
  void reuse(uint32_t index, Vote value, size_t votes);
  void note_won_by_one_owner(uint32_t index) { at(index).was_won_by_one_owner = true; }
  // Takes back the value of an item or segment, whose whole item is acknowledged (checked).
  void reopen(uint32_t index);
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
  // One of the job's items, which is open (checked), has failed for good.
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
  [[nodiscard]] bool has_distinct_owners() const { return distinct_owners_; }
  // The rules for the item, apart from the first class. They refer to this object.
  [[nodiscard]] VotingRules rules_of(const Item& item) const;
  // By machine, the contradicted items that it has voted on, and that are open or have failed.
  [[nodiscard]] const std::map<std::string, ItemIndices>& contradictions() const {
    return contradictions_;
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
  void count_votes(Item& item);
  void require_first_checks(Item& item, const std::string& machine);

  FrozenRequests frozen_;
  VoteDemand demand_;
  LongTexts texts_;
  ItemProgress progress_;
  TextStore text_store_;
  LoneVoters lone_voters_;
  MayAnswerAlone may_answer_alone_;
  bool distinct_owners_ = false;
  uint64_t lot_seed_ = 0;
  std::map<std::string, ItemIndices> required_checks_;  // By machine.
  std::map<std::string, ItemIndices> contradictions_;
  std::vector<Item> items_;
  std::vector<uint32_t> lease_order_;  // Indices, by Item::position.
  ItemIndices changed_results_, changed_answers_;
  ItemIndices changed_texts_;  // By place.
};

}  // namespace muster::roles::coordinator
