#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"
#include "roles/coordinator/voting/tolerance.h"
#include "roles/role.h"
#include "roles/text_store.h"

namespace muster::roles::coordinator {

// One machine's answer to one item.
struct Vote {
  std::string machine;
  std::string owner;  // Votes of one owner count once where owners must be distinct.
  Digest digest;      // Of its record.
  std::string numeric_class;
  Responses responses;       // One per request.
  std::string model_digest;  // Of what it was computed from; empty: not said.
  bool is_late = false;  // Its machine's turn was over: it could have waited to see who else votes.
  double tolerance = 0;  // As its engine measured it; 0: not measured.
  uint64_t choices = 0;  // Identifies the choices that the metrics take from its responses.
  uint32_t arrival = 0;  // Its position among the item's votes, in the order they came.
  bool is_reused =
      false;  // It is from another run, so its machine is neither credited nor charged.
  bool has_shared_numbers = false;  // As in pb::StoredVote.

  // The members below describe a generation. Texts are named by tokens_hash() (drafts.h).
  uint64_t text = 0;
  std::vector<uint64_t> drafts;  // That its machine was given, in order.

  [[nodiscard]] bool took_draft() const;
  // It had that text as a draft and passed over it. An engine stops at the draft that it accepts.
  [[nodiscard]] bool rejected(uint64_t other_text) const;
  // It rejected that text, and did not find it repairable.
  [[nodiscard]] bool refuted(uint64_t other_text) const;
};

// A vote without a model digest, from a worker that cannot report one, matches any model.
bool is_same_model(const Vote& a, const Vote& b);

// A class that does not promise equal bits says so in its name.
bool is_approximate(const std::string& numeric_class);

// Whether two answers to the same requests say the same, of the same model as it was loaded: from
// bytes that differ none agree, though the numbers may be close. Within a class that is not
// approximate: bit for bit. Else every log-likelihood within tolerance x (1 + tokens), and every
// greedy flag equal unless it is nearer to a tie than that. Two generations must also have the same
// tokens, text and ending, and close single log-probabilities; their greedy flags are not compared.
bool agree(const Vote& a, const Vote& b, double tolerance = kMinTolerance);

// Where the tokens of two generations part; none if they are equal.
std::optional<uint32_t> first_different_token(const pb::Response& a, const pb::Response& b);

// How far one answer is from another to the same requests. Nats.
struct Deviation {
  bool same_bits = false;  // In everything that agree() looks at in two of one class.
  double largest = 0;      // Of the log-likelihoods.
  double allowed = 0;      // For that one; 0: only equal bits agree.
};
Deviation deviation(const Vote& vote, const Vote& value, double tolerance);

// Where the odd one's answer differs most from another, for a person: "request 2: -7.1, others
// -5.2".
std::string difference(const Vote& odd, const Vote& others);

// What all items of a job have in common.
struct VotingRules {
  std::vector<std::string> classes;  // A value comes from an answer of one, the earlier first.
  bool distinct_owners = false;      // Agreeing votes must be of distinct owners.

  [[nodiscard]] bool may_give(const std::string& numeric_class) const;  // The value.
};

// The answers to one item. Bounded: one per machine, kMostKept of them, and one more should none of
// those be able to give the value. Once most_asked() have voted nobody else is asked.
//
// A late vote is one of the answers there are, and settles nothing: else two machines that want to
// agree would need only one turn each, at whatever time. When nobody else can vote it is accepted.
//
// Answers that are within the tolerance but pick different choices are a near tie. They do not
// support each other, so that a further vote decides which choice stands; otherwise one machine
// could change a score without leaving the tolerance. They do support each other once three votes
// have no choice in common, or when nobody else can vote.
class ItemVotes {
 public:
  static constexpr size_t kMostKept = 10;
  // Five, or as many as it takes for `redundancy` to agree though one fewer are wrong.
  [[nodiscard]] static constexpr size_t most_asked(size_t redundancy) {
    return redundancy > 3 ? 2 * redundancy - 1 : 5;
  }

  enum class Added { kNew, kRepeat, kTooMany };
  Added add(Vote vote, const VotingRules& rules);
  // The rules have changed.
  void recount(const VotingRules& rules);
  // Nobody else can vote: those that came late count like others.
  void accept_late(const VotingRules& rules);
  // Nobody else can vote: the answers of a near tie support each other.
  void accept_near_ties(const VotingRules& rules);
  // The machine's vote does not count any more; it is not asked again either. Whether it had one.
  bool distrust(const std::string& machine, const VotingRules& rules);
  // Removes the machine's vote, so that it can vote again.
  void withdraw(const std::string& machine, const VotingRules& rules);

  // An answer that may give the value, and all that agree with it, itself first.
  using Candidate = std::vector<const Vote*>;
  // The candidate that has `enough` agreeing votes: of the earliest class, with the most votes, of
  // the smallest digest. The same votes give the same one, in whatever order they came.
  [[nodiscard]] std::optional<Candidate> settled_by(size_t enough, const VotingRules& rules) const;

  // Votes still wanted until `enough` agree with a candidate, should all agree from here on. At
  // least 1 while there is no candidate.
  [[nodiscard]] size_t wanted(size_t enough) const;
  // No answer of a class that may give the value.
  [[nodiscard]] bool lacks_candidate() const { return verdict_.lacks_candidate; }
  // Answers of other classes that agree have more votes than any that may give the value.
  [[nodiscard]] bool outvotes_candidates() const { return verdict_.outvotes_candidates; }
  // The class of an answer that most agree with; the smallest name, if there are several.
  [[nodiscard]] std::string leading_class(const VotingRules& rules) const;
  // Some two votes do not agree.
  [[nodiscard]] bool disputed() const { return verdict_.disputed; }
  // That the votes are compared with.
  [[nodiscard]] double tolerance() const { return tolerance_; }
  // The machine has voted and may not vote again. It may if its vote is a reused one in a dispute:
  // otherwise one stored mistake could deadlock the item in every later run.
  [[nodiscard]] bool has(const std::string& machine) const {
    return machines_.contains(machine) && !(disputed() && has_reused(machine));
  }
  [[nodiscard]] bool has_reused(const std::string& machine) const;
  [[nodiscard]] const Vote* find(const std::string& machine) const;  // Null: none that counts.
  [[nodiscard]] bool has_owner(const std::string& owner) const;
  // Of the machines that agree with an answer that most agree with; a set for each such answer.
  [[nodiscard]] std::set<std::set<std::string>> leading_owners() const;
  // Behind one answer, late or not.
  [[nodiscard]] size_t most_owners() const { return most_owners_; }
  [[nodiscard]] const std::vector<Vote>& all() const { return votes_; }  // In order of digest.
  [[nodiscard]] size_t size() const { return votes_.size(); }

  // How many of these count: none that is late; one an owner where owners must be distinct, or more
  // of them agree on another answer: nobody outvotes two others by the number of his machines.
  [[nodiscard]] size_t count(const Candidate& votes, const VotingRules& rules) const;

  void check(const VotingRules& rules) const;

 private:
  // What the votes come to, as long as neither they nor the rules change.
  struct Verdict {
    size_t support = 0;  // Of the best candidate; of any answer while there is no candidate.
    bool lacks_candidate = true, disputed = false, outvotes_candidates = false;
    bool operator==(const Verdict&) const = default;
  };
  [[nodiscard]] Verdict counted(const VotingRules& rules) const;
  [[nodiscard]] bool has_pair_with_same_choices() const;
  [[nodiscard]] Candidate agreeing_with(const Vote& candidate) const;

  std::vector<Vote> votes_;
  std::set<std::string> machines_;
  uint32_t arrivals_ = 0;
  size_t most_owners_ = 0;
  double tolerance_ = kMinTolerance;
  bool near_ties_accepted_ = false, choices_must_match_ = true;
  Verdict verdict_;
};

}  // namespace muster::roles::coordinator
