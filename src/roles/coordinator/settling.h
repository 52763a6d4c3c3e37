#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "roles/coordinator/scheduling/leasing.h"
#include "roles/coordinator/state/first_votes.h"
#include "roles/coordinator/state/journal.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// What the votes on an item come to. It settles with `redundancy` votes that agree, of distinct
// machines (of distinct owners, while one that has not voted could), one of them of a reference
// class, whose answer is the value; a late one settles nothing while others can vote. Then the
// value is written, and every vote on the item is judged by it, whenever it comes.
//
// Until the run's records are read nothing settles. Then what a coordinator of a lower epoch
// settled is adopted as it is: the value and the votes stay, the record is this epoch's. Where the
// rules change, or whose votes count, the votes are counted anew.
//
// An item with the answer of one of the LoneVoters is provisional: it needs votes again if the
// machine loses that right, and settles at the very end. A machine that could read earlier answers
// (pb::Loan) earns no trust by an answer after them.
//
// A client may execute an open job's replies. They therefore settle with the votes of too few
// owners only if one voter is trusted or the researcher's own.
class Settling {
 public:
  // All of them outlive the object.
  struct Parts {
    Items& items;
    Leases& leases;
    Machines& machines;
    Owners& owners;
    Standings& standings;
    Journal& journal;
    Leasing& leasing;
    bool is_upload = false;
  };
  Settling(const pb::JobKey& key, size_t redundancy, LoneVoters lone_voters, const Parts& parts)
      : key_(key),
        redundancy_(redundancy),
        lone_voters_(lone_voters),
        parts_(parts),
        first_votes_(redundancy) {}

  // ---- What was read, and what comes in.

  // False: it does not fit the item's requests, and does not count.
  [[nodiscard]] bool take_answer(Instant now, const OpenedRecord& opened, const std::string& owner,
                                 Effects& effects);
  // What another coordinator of this run settled before; of an item the highest epoch counts.
  void take_settled(const OpenedRecord& opened);
  // The class of such a value that may give none, as far as the rules know; null: there is none.
  [[nodiscard]] const std::string* unknown_class() const;
  // The stored answers, of which those that lack votes become first votes. Call it before the
  // take_items() of their items.
  void take_reusable(const ReusableAnswers& answers) { first_votes_.add(answers); }
  // Gives the items from `first` on, which are new, their stored votes and what was already read.
  void take_items(Instant now, uint32_t first, Effects& effects);
  // Whether begin() will settle the whole item from an earlier coordinator's record.
  [[nodiscard]] bool will_adopt(const Item& item) const;
  // The run's database shows that the machine was outvoted before the takeover.
  void doubt(const std::string& machine);
  // All is read.
  void begin(Instant now, Effects& effects);
  // Opens the segments that follow settled or answered ones, with what was already read about them.
  void continue_texts(Instant now, Effects& effects);
  // Nothing is settled any more.
  void end() { running_ = false; }

  // ---- Whose votes count.

  // The server says how machines stood before this job, and whose votes do not count at all.
  void hear_standings(Instant now, const pb::Lend& lend, Effects& effects);
  // One machine of another owner that cannot work, or is wrong, neither holds the others up nor
  // outvotes them.
  void watch_owners(Instant now, Effects& effects);
  // Whoever could still vote on an item may be gone.
  void look_again_at_disputes();
  void recount(const Item& item);
  // The first reference class is committed. Only its machines may write drafts, so the texts that
  // others have begun are generated again, unless that would hide a dispute.
  void discard_other_drafts(Effects& effects);
  // The rules have changed.
  void recount_all(Instant now, Effects& effects);

  // ---- At the end.

  // Everything else is settled, and every check has come out well: what trusted machines said alone
  // stands.
  void settle_provisional(Instant now, Effects& effects);
  // The run ends early. The same, unless a dispute is open.
  void keep_provisional(Instant now, Effects& effects);
  // Nobody can vote any more: settles what has agreeing votes on those it has, and fails the items
  // that stay disputed. The voters of a disputed text first check each other's texts. It stops at
  // an item on which the reference classes are outvoted, and returns the class that should join
  // them.
  [[nodiscard]] std::optional<std::string> settle_whatever_agrees(Instant now, Effects& effects);
  // The same for only these open items.
  [[nodiscard]] std::optional<std::string> settle_whatever_agrees(Instant now,
                                                                  const std::vector<uint32_t>& open,
                                                                  Effects& effects);
  // The open item gets no value. Later answers to it are ignored.
  void give_up(const Item& item, const std::string& why, Effects& effects,
               bool is_impossible = false);
  // Nobody can vote now. A text waits for more voters only once, so this settles the segments that
  // have as many votes as their predecessors. Returns whether there were any.
  [[nodiscard]] bool settle_like_previous_segments(Instant now, Effects& effects);

 private:
  struct Adopted {
    uint64_t epoch = 0;
    pb::Settled settled;  // Without its responses.
    Responses responses;
  };
  struct Answer {
    OpenedRecord opened;  // Without its responses.
    Responses responses;
    std::string owner;
    bool is_late = false;
  };
  bool add_vote(Instant now, const OpenedRecord& opened, const std::string& owner, bool is_late,
                Effects& effects);
  void withdraw_repaired(Instant now, const Item& item, const std::vector<std::string>& machines,
                         Effects& effects);
  bool ask_voters_again(const Item& item, Effects& effects);
  void add_stored_votes(const Item& item);
  void open_item(Instant now, const Item& item, Effects& effects);
  void adopt_if_settled(Instant now, const Item& item, Effects& effects);
  void adopt(Instant now, const Adopted& adopted, Effects& effects);
  void settle(const pb::Settled& settled, Responses responses, size_t votes);
  void settle_if_agreed(Instant now, const Item& item, size_t enough, Effects& effects);
  [[nodiscard]] bool is_held(const ItemVotes::Candidate& agreeing, size_t votes) const;
  void recount_and_settle(Instant now, const Item& item, Effects& effects);
  void count_by_machine(Instant now, const Item& item, Effects& effects);
  void judge(Instant now, const Item& item, const Vote& vote, Effects& effects);
  void credit(const Item& item, const Vote& vote);
  void charge(Instant now, const Item& item, const Vote& vote, Effects& effects);
  void refresh_votes_of(const std::string& machine);
  void give_up_dispute(const Item& item, Effects& effects);
  [[nodiscard]] Situation situation() const;

  const pb::JobKey& key_;
  size_t redundancy_;
  LoneVoters lone_voters_;
  Parts parts_;
  bool running_ = false;
  FirstVotes first_votes_;
  ItemIndices disputes_to_recount_;  // Their last possible voter may have left.
  // By Settled.item and Settled.request_digest, until begin() or until the item opens.
  std::map<std::pair<uint32_t, std::string>, Adopted> adopted_;
  std::map<uint32_t, std::vector<Answer>> early_answers_;  // To items that are not open yet.
};

}  // namespace muster::roles::coordinator
