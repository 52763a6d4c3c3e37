#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "eval/task_data.h"
#include "roles/coordinator/state/votes.h"
#include "roles/role.h"
#include "wire/bounds.h"

namespace muster::roles::coordinator {

// One item of a job: what is asked, who has answered, what came of it.
//
// Each segment of a long text is voted on as an item of its own. The text's place among the job's
// items holds the open segment, and in the end the whole text, which has no votes of its own.
struct Item {
  static constexpr int kExcludedAt = 2;  // Failures of one machine on it.

  [[nodiscard]] uint32_t index() const { return requests.item(); }
  [[nodiscard]] bool is_settled() const { return votes_at_settling > 0; }
  // Its only request is for generated text.
  [[nodiscard]] bool generates() const { return max_tokens > 0; }
  [[nodiscard]] bool excludes(const std::string& machine) const;
  [[nodiscard]] std::set<std::string> excluded() const;
  // Its next voter is drawn by lot: some answers do not agree, an attempt has failed, or a text was
  // repaired.
  [[nodiscard]] bool needs_lot() const {
    return votes.disputed() || !failures.empty() || repairs > 0;
  }
  // A proven machine may not answer it alone. Later segments cannot rest on a provisional one.
  [[nodiscard]] bool needs_all_votes() const;
  // A machine whose vote was withdrawn has not voted again.
  [[nodiscard]] bool awaits_recheck() const;
  // The items that were voted on: a whole text's segments, or else itself.
  [[nodiscard]] std::vector<const Item*> parts() const {
    return segments.empty() ? std::vector{this} : segments;
  }
  // Nobody had answered before this machine, or nobody has yet.
  [[nodiscard]] bool is_first(const std::string& machine) const {
    return first == machine || (first.empty() && votes.size() == 0);
  }

  const eval::Item* item = nullptr;
  size_t task = 0;
  uint32_t prefix = 0;    // The first item whose context begins like this one's; at most index().
  uint32_t position = 0;  // In lease order, where the items of one prefix follow each other.
  // The position at which its block begins: up to 64 items of one prefix, which the same machines
  // should answer.
  uint32_t block = 0;
  pb::ItemRequests requests;
  size_t bytes = 0;  // The measure of work: its text, plus 64 per token that may be generated.
  uint32_t max_tokens = 0;  // That may be generated.
  bool is_long = false;     // It has a rolling or generate request, which takes many passes.
  ItemVotes votes;
  std::map<std::string, int> failures;  // By machine.
  std::string last_failure;             // What the engine said.
  Vote value;                           // Once settled; of no machine. Its tolerance is the item's.
  std::string first;                    // Who answered when nobody else had.
  size_t votes_at_settling = 0;         // 0: open.
  size_t needed = 0;                    // Agreeing votes it still wants, open leases not counted.
  bool is_check = false;                // Adaptive: it gets all votes, whoever answers.
  bool provisional = false;             // Adaptive: one trusted answer is all it wants.
  bool by_machine = false;              // Every owner has voted: votes of machines count.
  bool trusted_alone = false;           // Settled so: one trusted answer was all it wanted.
  bool acknowledged = false;
  bool is_reused = false;  // An earlier job computed its value. It has no votes.
  std::string chosen;      // Disputed, or failed before: who is to vote next, by lot.
  Instant chosen_until{};

  // The members below describe a generation.
  bool is_lengthy = false;            // See wire::is_lengthy().
  bool has_next_sample = false;       // The next item has the same document and prompt.
  uint32_t segment = 0;               // Its number within the text.
  const Item* previous = nullptr;     // The segment before it.
  std::vector<const Item*> segments;  // Of a whole text that has several.
  uint32_t repairs = 0;
  std::set<std::string> repaired;  // The machines whose votes a repair has withdrawn.
  bool was_deadlocked = false;     // Votes were withdrawn because no further machine could decide.
};

// All items of a job: what is asked, who has answered, what is settled, what is still wanted. The
// only place that changes an item, so that what is derived below is always right; only a change of
// the rules, or of what `enough` says, has to be followed by a recount() or refresh_votes_of().
//
// Invariants: wanting() = {i : needed > 0}; votes_wanted() = sum of needed; settled() <= size(); an
// item is provisional only while it is not settled and wants nothing; by_lot() and
// tried_without_candidate() are of wanting().
class Items {
 public:
  static constexpr size_t kMostClasses = wire::kMostClasses;  // Named in the result.
  // How many agreeing votes are enough for an item: --redundancy, or 1 where a trusted answer is.
  using Enough = std::function<size_t(const Item&)>;
  using Indices = std::set<uint32_t>;  // In item order.

  Items(size_t redundancy, Enough enough) : redundancy_(redundancy), enough_(std::move(enough)) {}

  // Once, before all else. `rng` draws which items are checks.
  void freeze(std::shared_ptr<const FrozenTasks> tasks, Rng& rng);
  // Why that is more than a pool can carry; empty: it is not.
  [[nodiscard]] std::string too_large() const;

  // The rules have changed for all items; each is to be recounted.
  void set_classes(std::vector<std::string> classes);
  void set_distinct_owners(bool distinct);
  // Counts the votes on an item anew: those of one owner once, or, `by_machine`, each.
  void recount(uint32_t index, bool by_machine);
  // What is enough may have changed for the items that the machine has voted on.
  void refresh_votes_of(const std::string& machine);

  ItemVotes::Added vote(uint32_t index, Vote vote);
  // The machine's vote does not count any more; whether it had one.
  bool distrust(uint32_t index, const std::string& machine);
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
  // Replaces each settled segment by the next one, or by the whole text. Returns the new segments.
  [[nodiscard]] std::vector<uint32_t> continue_texts();
  // Its record is kept by all stores. A second time changes nothing.
  void acknowledge(uint32_t index);
  // Some attempt of the machine came to nothing; it counts `weight` towards excluding it.
  void fail(uint32_t index, const std::string& machine, int weight, const std::string& why);
  // It excludes a machine; whoever could still try it is looked for from here on.
  void watch_excluded(Instant now, uint32_t index) { excluded_since_.emplace(index, now); }
  // Somebody could.
  void note_hope(Instant now, uint32_t index) { excluded_since_.at(index) = now; }
  void choose(uint32_t index, const std::string& machine, Instant until);

  // Whoever could still vote on it may be gone: it is to be looked at again.
  void leave_alone(uint32_t index) { left_alone_.insert(index); }
  [[nodiscard]] Indices take_left_alone() { return std::exchange(left_alone_, {}); }

  // What came of these is other than when it was last asked: they were acknowledged, or somebody
  // has voted since.
  [[nodiscard]] Indices take_changed_results() { return std::exchange(changed_results_, {}); }

  // By the index in leases and records: segment s of item i has the index i + s * size().
  [[nodiscard]] bool has(uint32_t index) const;
  [[nodiscard]] const Item& operator[](uint32_t index) const;
  // What has come of one of the job's items so far. Iteration gives the same.
  [[nodiscard]] const Item& outcome(uint32_t index) const { return items_[index]; }
  // No index reaches this.
  [[nodiscard]] size_t index_limit() const { return size() * max_segments_; }
  [[nodiscard]] size_t size() const { return items_.size(); }
  [[nodiscard]] auto begin() const { return items_.begin(); }
  [[nodiscard]] auto end() const { return items_.end(); }
  [[nodiscard]] const FrozenTasks& tasks() const { return *tasks_; }
  [[nodiscard]] const std::string& digest() const { return digest_; }  // Of all requests.
  [[nodiscard]] const std::string& task_digest(size_t task) const { return task_digests_[task]; }
  // "tinyMMLU item 17", for a person.
  [[nodiscard]] std::string name_of(const Item& item) const;
  // So many have voted on it that nobody else is asked, though they may not agree.
  [[nodiscard]] bool is_full(const Item& item) const {
    return item.votes.size() >= ItemVotes::most_asked(redundancy_);
  }

  [[nodiscard]] const VotingRules& rules() const { return rules_; }
  [[nodiscard]] const VotingRules& rules_of(const Item& item) const {
    return item.by_machine ? rules_by_machine_ : rules_;
  }
  // Of the answers there were, the first kMostClasses.
  [[nodiscard]] const std::set<std::string>& answered_classes() const { return classes_; }

  [[nodiscard]] const Indices& wanting() const { return wanting_; }
  // The positions of those items, and the item at a position.
  [[nodiscard]] const std::set<uint32_t>& wanting_positions() const { return wanting_positions_; }
  [[nodiscard]] const Item& at_position(uint32_t position) const {
    return items_[lease_order_[position]];
  }
  [[nodiscard]] const Indices& by_lot() const { return by_lot_; }  // Of those: needs_lot().
  [[nodiscard]] const Indices& continued() const {
    return continued_;
  }  // Of those: later segments.
  // Of those: tried already, and no answer gives a value.
  [[nodiscard]] const Indices& tried_without_candidate() const { return tried_; }
  // Open, and most agree on what no reference class says.
  [[nodiscard]] const Indices& outvoted() const { return outvoted_; }
  // Items that are watched, and when anyone could try them last.
  [[nodiscard]] const std::map<uint32_t, Instant>& excluded_since() const {
    return excluded_since_;
  }
  // Rises with each change that may give work, or take it away.
  [[nodiscard]] uint64_t changes() const { return changes_; }
  [[nodiscard]] size_t votes_wanted() const { return votes_wanted_; }
  [[nodiscard]] size_t settled() const { return settled_; }
  [[nodiscard]] size_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] size_t provisional() const { return provisional_; }
  // The tokens in the settled segments of texts that have not ended.
  [[nodiscard]] uint64_t open_tokens() const;

  void check() const;

 private:
  Item& at(uint32_t index);
  [[nodiscard]] uint32_t place_of(uint32_t index) const {
    return index % static_cast<uint32_t>(size());
  }
  void continue_text(uint32_t place);
  void acknowledge_text(uint32_t place);
  void order_by_prefix();
  void refresh(Item& item);
  [[nodiscard]] size_t needed(const Item& item, size_t enough) const;

  size_t redundancy_;
  Enough enough_;
  VotingRules rules_, rules_by_machine_;  // The latter where every owner has voted.
  std::shared_ptr<const FrozenTasks> tasks_;
  std::vector<Item> items_;
  std::map<uint32_t, Item> segments_;            // Settled ones, by index.
  std::map<uint32_t, pb::Response> open_texts_;  // Their sum, by place in `items_`.
  Indices paused_;                               // The places that hold a settled segment.
  size_t max_segments_ = 1;
  std::vector<uint32_t> lease_order_;  // Indices, by Item::position.
  std::set<uint32_t> wanting_positions_;
  std::string digest_;
  std::vector<std::string> task_digests_;  // Of each task's requests.
  std::set<std::string> classes_;
  Indices wanting_, continued_, by_lot_, tried_, outvoted_, left_alone_, changed_results_;
  std::map<uint32_t, Instant> excluded_since_;
  uint64_t changes_ = 0;
  size_t votes_wanted_ = 0, settled_ = 0, acknowledged_ = 0, provisional_ = 0;
};

}  // namespace muster::roles::coordinator
