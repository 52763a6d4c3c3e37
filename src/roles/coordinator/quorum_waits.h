#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "base/cause.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// Decides when an open job stops waiting for another vote on an item. Such a job may never stand
// still as a whole, which Failing waits for, so each item has its own quorum wait. Settling then
// settles the item, holds it, or fails it if its votes disagree.
//
// While the latest settled item has too few votes, the pool is known to be small. An undisputed
// answer of a trusted machine, or of the researcher's own, then does not wait.
class QuorumWaits {
 public:
  // The parts, and those that `situation` refers to, outlive the object.
  QuorumWaits(size_t redundancy, Duration quorum_wait, const Situation& situation,
              Settling& settling)
      : redundancy_(redundancy),
        quorum_wait_(quorum_wait),
        situation_(situation),
        settling_(settling) {}

  void add(uint32_t item) { waits_.emplace(item, std::nullopt); }
  // Costs a pass over the unanswered items. With hundreds of them, several calls share one.
  void watch(Instant now, Effects& effects);
  // Another machine may be about to come, so every wait begins again.
  void excuse(Instant now) { excused_ = now; }

  // As of the last pass. A held reply comes first.
  [[nodiscard]] const WaitReason& waiting_reason() const { return reason_; }
  // Whether an answer waits for a vote that no lent machine can give.
  [[nodiscard]] bool has_held_reply() const;
  // Whether each open item is such an answer, and no other machine of the pool brings a new owner.
  [[nodiscard]] bool has_no_use_for_machines() const;

 private:
  [[nodiscard]] bool is_held(const Item& item) const;
  void forget_finished();
  [[nodiscard]] bool lacks_voter(Instant now, const Item& item) const;
  [[nodiscard]] bool has_trusted_or_own_vote(const Item& item) const;
  [[nodiscard]] Duration wait_for(Instant now, const Item& item) const;
  void note_reason(const Item& item);
  void end_wait(Instant now, const Item& item, Effects& effects);

  size_t redundancy_;
  Duration quorum_wait_;
  Situation situation_;
  Settling& settling_;
  // By unanswered item: since when no machine can add a vote.
  std::map<uint32_t, std::optional<Instant>> waits_;
  bool is_pool_small_ = false;
  Instant excused_{}, next_pass_{};
  WaitReason reason_;
};

}  // namespace muster::roles::coordinator
