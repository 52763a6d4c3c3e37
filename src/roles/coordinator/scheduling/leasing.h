#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "roles/coordinator/scheduling/pace.h"
#include "roles/coordinator/scheduling/text_allocation.h"
#include "roles/coordinator/state/situation.h"
#include "wire/lease_id.h"
#include "wire/records/keys.h"

namespace muster::roles::coordinator {

// Gives out the work of a job and takes it back.
//
// An idle machine gets a list of items, or copies some that are late; in an order drawn anew
// each time, for who votes with whom is not for the machines to know before. A lease ends when all
// its answers are there, when its items are settled without it, without progress, and in any case
// when it takes too long; whatever has ended can be given out again.
//
// Texts end at different times, so a machine that generates gets further leases while it works.
class Leasing {
 public:
  // All of these outlive the object. `rng` draws who gets what.
  Leasing(const pb::JobKey& key, const Keys& keys, Items& items, Leases& leases, Machines& machines,
          Rng& rng, std::string run_secret = "")
      : key_(key),
        keys_(keys),
        items_(items),
        leases_(leases),
        machines_(machines),
        rng_(rng),
        run_secret_(std::move(run_secret)) {}

  // There may be something to give out that there was not when it was last looked.
  [[nodiscard]] bool has_changed() const { return changes() != seen_; }
  // What a message to the nearest storage node and its reply take.
  void set_storage_round_trip(Duration time) { storage_round_trip_ = time; }
  // Gives out what there is.
  void grant_all(Instant now, const Situation& situation, Effects& effects);

  // What the machine holds from before, of these terms, goes on: of a machine that was not ready
  // here yet what this coordinator has granted to nobody, later what it went away with and nobody
  // else was granted. Whose turn is over does not take it again, though he has kept the terms: he
  // could wait with them until an accomplice is asked for the same item.
  //
  // Of several leases that it shows, the latest goes on, and all that generate text.
  void adopt(Instant now, const LeaseId& id, const pb::GrantTerms& terms, const pb::HeldLease& held,
             Effects& effects);
  // Answered by `machine`: whatever lease of it has all its answers has ended. Not for texts.
  void close_answered(Instant now, const std::string& machine);
  // The machine has voted on the text, which leaves its lease.
  void close_text(Instant now, const std::string& machine, const Item& item, Effects& effects);
  // The machine answered the item under this lease, but the answer is not a vote. The lease no
  // longer waits for it, and the machine may be asked again.
  void release(Instant now, const LeaseId& id, const std::string& machine, uint32_t item);
  // The item has settled or got a vote. Withdraws the leases of its holders that have only settled
  // items left, and the text from those who would generate it again.
  void stop_needless(const Item& item, Effects& effects);
  // Takes the text from all its holders, whose answers to it are then ignored.
  void recall_item(const Item& item, Effects& effects);
  // Withdraws the machine's latest leases until it holds no more texts than its BatchLimit.
  void trim_batch(const std::string& machine, Effects& effects);
  // The lease has come to nothing.
  void close(const LeaseId& id);
  void withdraw_all(Effects& effects);
  // Its machine is gone, and may be back with it.
  void suspend(const LeaseId& id);
  // The disputed items whose leases have ended since the last call.
  [[nodiscard]] ItemIndices take_ended_disputes() { return std::exchange(ended_disputes_, {}); }

  struct Expired {
    Lease lease;
    bool stood = false;  // There was no progress; else it took too long.
    size_t texts = 0;    // That its machine held.
  };
  // Ends those whose time is over, and tells their machines. One that still waited behind another
  // is not returned, because its machine has not failed.
  std::vector<Expired> expire(Instant now, Effects& effects);

 private:
  void draw_voters(Instant now, const Situation& situation, Effects& effects);
  std::vector<std::string> idle_machines(Instant now, Effects& effects);
  struct Period {
    Instant from{}, until{};
  };
  [[nodiscard]] std::optional<Period> time_to_send_next(const std::string& name) const;
  [[nodiscard]] bool needs_lease(Instant now, const std::string& name) const;
  [[nodiscard]] bool takes_lease(Instant now, const std::string& name) const;
  [[nodiscard]] bool is_waiting(const LeaseId& id) const;
  void grant_with_texts(Instant now, const Situation& situation,
                        const std::vector<std::string>& idle, Effects& effects);
  void grant_texts(Instant now, TextAllocator& allocator, TextAllocator::Source source,
                   const std::vector<std::string>& names, Effects& effects);
  void grant_scoring(Instant now, const Situation& situation, const std::vector<std::string>& names,
                     Effects& effects);
  bool can_receive(Instant now, const std::string& name, Effects& effects);
  void look_again_at(Instant due, Effects& effects);
  void watch_for_late_leases(Instant now, Effects& effects);
  void copy_stragglers(Instant now, const Situation& situation, const Pace& pace,
                       const std::vector<std::string>& idle, Effects& effects);
  void grant(Lease lease, Effects& effects);
  [[nodiscard]] bool is_in_vain(const Lease& lease, uint32_t item) const;
  void note_overtaken(Instant now, const Lease& lease, const Item& item);
  void recall(const LeaseId& id, const std::vector<uint32_t>& items, Effects& effects);
  void recall_from_others(const Lease& lease, Effects& effects);
  std::optional<Lease> end(const LeaseId& id);
  void withdraw(const LeaseId& id, Effects& effects);
  void say_withdraw(const std::string& machine, const LeaseId& id, Effects& effects,
                    const std::vector<uint32_t>& items = {}) const;
  [[nodiscard]] bool may_go_on(const std::string& machine, uint32_t item) const;
  [[nodiscard]] uint64_t changes() const {
    return items_.demand().changes() + leases_.changes() + machines_.changes();
  }

  const pb::JobKey& key_;
  const Keys& keys_;
  Items& items_;
  Leases& leases_;
  Machines& machines_;
  Rng& rng_;
  ItemIndices ended_disputes_;
  std::vector<LeaseId> transfers_;  // Recent leases that were in transit.
  std::string run_secret_;          // See wire/records/record_batch.h.
  Duration storage_round_trip_{};
  uint64_t seen_ = UINT64_MAX;  // Changes, when it was last looked.
  Instant due_{};               // When something else would be found all the same.
};

}  // namespace muster::roles::coordinator
