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

// Adds each answer to its item's ballot, and acts on what decide() makes of that: it writes the
// value, and credits or charges every voter, whenever its vote comes. An item that has settled on
// one vote opens again if another machine contradicts that.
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
      : key_(key), redundancy_(redundancy), lone_voters_(lone_voters), parts_(parts) {}

  // ---- What was read, and what comes in.

  // False: it does not fit the item's requests, and does not count.
  [[nodiscard]] bool take_answer(Instant now, const OpenedRecord& opened, const std::string& owner,
                                 Effects& effects);
  // What another coordinator of this run settled before; of an item the highest epoch counts.
  void take_settled(const OpenedRecord& opened);
  // The stored answers, of which those that lack votes become first votes. Call it before the
  // take_items() of their items.
  // After a takeover, a record may contradict the run's own answer, so its vote is needed too.
  void take_reusable(const ReusableAnswers& answers, bool is_taken_over = false) {
    first_votes_.add(answers, redundancy_ == 1 && !is_taken_over);
  }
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
  // Reopens the items whose only vote was contradicted, once their records are stored.
  void reopen_contradicted(Instant now, Effects& effects);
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
  // The rules have changed.
  void recount_all(Instant now, Effects& effects);

  // ---- At the end.

  // Everything else is settled, and every check that the job waits for has come out well: what
  // trusted machines said alone stands.
  void settle_provisional(Instant now, Effects& effects);
  // The run ends early. The same for the answers that wait for no check.
  void keep_provisional(Instant now, Effects& effects);
  // Nobody can vote any more: settles what has agreeing votes on those it has, and fails the items
  // that stay disputed. The voters of a disputed text first check each other's texts.
  void settle_whatever_agrees(Instant now, Effects& effects);
  // The same for only this open item.
  void settle_whatever_agrees(Instant now, const Item& item, Effects& effects);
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
  void note_repairs(Instant now, const Item& item, const Vote& repair, Effects& effects);
  bool ask_voters_again(const Item& item, Effects& effects);
  void add_stored_votes(const Item& item);
  void open_item(Instant now, const Item& item, Effects& effects);
  void adopt_if_settled(Instant now, const Item& item, Effects& effects);
  void settle(Instant now, const pb::Settled& settled, Vote value, size_t votes, Effects& effects);
  [[nodiscard]] Decision decision_on(const Item& item, size_t votes) const;
  void settle_if_agreed(Instant now, const Item& item, size_t votes, Effects& effects);
  void settle_as(Instant now, const Item& item, const Decision& decision, Effects& effects);
  void settle_lone_answers(Instant now, bool with_checks, Effects& effects);
  [[nodiscard]] bool is_held(const Item& item, const Decision& decision) const;
  void recount_and_settle(Instant now, const Item& item, Effects& effects);
  void judge_votes(Instant now, const Item& item, Effects& effects);
  void credit(const Item& item, const Vote& vote);
  void charge(Instant now, const Item& item, const Vote& vote, Effects& effects);
  void give_up_dispute(const Item& item, Effects& effects);
  [[nodiscard]] Situation situation() const;

  const pb::JobKey& key_;
  size_t redundancy_;
  LoneVoters lone_voters_;
  Parts parts_;
  bool running_ = false;
  Instant begun_{};
  std::optional<Instant> only_checks_since_;  // Nothing else has been left.
  ItemIndices contradicted_;                  // Settled on one vote, and not reopened yet.
  FirstVotes first_votes_;
  ItemIndices disputes_to_recount_;  // Their last possible voter may have left.
  // By Settled.item and Settled.request_digest, until begin() or until the item opens.
  std::map<std::pair<uint32_t, std::string>, Adopted> adopted_;
  std::map<uint32_t, std::vector<Answer>> early_answers_;  // To items that are not open yet.
};

}  // namespace muster::roles::coordinator
