#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "roles/coordinator/state/item.h"

namespace muster::roles::coordinator {

// Which items need votes, and how many. Scheduling reads these sets instead of scanning the job.
//
// Invariants: wanting() = {i : needed > 0}; votes_wanted() = sum of needed; an item is provisional
// only while it is open and needs no vote.
class VoteDemand {
 public:
  explicit VoteDemand(size_t redundancy) : redundancy_(redundancy) {}

  // Sets the item's `needed` and `provisional`, and updates the sets, in logarithmic time. It must
  // follow every change of the item.
  void refresh(Item& item);
  // Takes a segment that is ahead out of the sets and counts, before it is removed.
  void forget(const Item& item);

  // So many have voted on it that nobody else is asked, though they may not agree.
  [[nodiscard]] bool is_full(const Item& item) const {
    return item.votes.final_votes() >= ItemVotes::most_asked(redundancy_);
  }
  // The items that need votes, by index.
  [[nodiscard]] const ItemIndices& wanting() const { return wanting_; }
  // The same by Item::position, in three parts: items that generate nothing, texts without a vote,
  // and texts with one.
  [[nodiscard]] const std::set<uint32_t>& scoring_positions() const { return scoring_; }
  [[nodiscard]] const std::set<uint32_t>& text_positions() const { return texts_; }
  [[nodiscard]] const std::set<uint32_t>& check_positions() const { return checks_; }
  // Subsets of wanting(): Item::needs_lot(); later segments.
  [[nodiscard]] const ItemIndices& by_lot() const { return by_lot_; }
  [[nodiscard]] const ItemIndices& continued() const { return continued_; }
  // Two more: the first segments of texts that have a parent; items with an Item::max_batch.
  [[nodiscard]] const ItemIndices& turns() const { return turns_; }
  [[nodiscard]] const ItemIndices& limited() const { return limited_; }
  // The lone answers that wait for their checks, and those of them with Item::is_required_check.
  [[nodiscard]] const ItemIndices& lone_checks() const { return lone_checks_; }
  [[nodiscard]] const ItemIndices& required_checks() const { return required_checks_; }
  // The segments that are ahead and need their first vote. They are in no set of positions.
  [[nodiscard]] const ItemIndices& ahead() const { return ahead_; }
  // The texts that need a first vote, whether they are ahead or not.
  [[nodiscard]] size_t open_texts() const { return texts_.size() + ahead_.size(); }
  // The items for which Item::lacks_answer() holds. A long text counts once.
  [[nodiscard]] size_t unanswered() const { return unanswered_; }
  [[nodiscard]] size_t redundancy() const { return redundancy_; }
  [[nodiscard]] size_t votes_wanted() const { return votes_wanted_; }
  [[nodiscard]] size_t provisional() const { return provisional_; }
  // Rises with each change that may give work, or take it away.
  [[nodiscard]] uint64_t changes() const { return changes_; }

  // Recomputes everything from the job's items.
  void check(const std::vector<Item>& items, const std::map<uint32_t, Item>& ahead = {}) const;

 private:
  [[nodiscard]] size_t needed(const Item& item) const;
  void update_positions(const Item& item);
  void update_sets(const Item& item);

  size_t redundancy_;
  ItemIndices wanting_, continued_, by_lot_, turns_, limited_;
  ItemIndices lone_checks_, required_checks_, ahead_;
  std::set<uint32_t> scoring_, texts_, checks_;
  size_t votes_wanted_ = 0, provisional_ = 0, unanswered_ = 0;
  uint64_t changes_ = 0;
};

}  // namespace muster::roles::coordinator
