#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// Decides when an item that has no answer fails. The rest of the job continues.
//
// It fails when two independent machines object to it, which means that they report it as
// impossible. It also fails when every machine has been excluded from it for the quorum wait. One
// machine therefore never decides while another could try, whatever the redundancy. Nor do two that
// may only lack the room.
//
// When attempts fail in a task that has no answer yet, up to kMaxProbes evenly spaced items become
// probes and are tried first. If all of them fail, the task's other items fail without an attempt.
//
// The requests of an open job are unrelated, so it has no probes. If no other machine can try one,
// the objection of a trusted machine, or of the researcher's own, needs no wait.
//
// No record states a failure, so the next coordinator or run tries the item again.
class ItemFailures {
 public:
  static constexpr size_t kMaxProbes = 16;

  // The arguments, and the parts that `situation` refers to, outlive the object.
  ItemFailures(const pb::JobKey& key, Duration quorum_wait, const Situation& situation,
               Items& items, Settling& settling)
      : key_(key),
        quorum_wait_(quorum_wait),
        situation_(situation),
        items_(items),
        settling_(settling) {}

  // Follows Items::fail().
  void on_failed_attempt(Instant now, const std::string& machine, const Item& item,
                         bool is_objection, Effects& effects);
  // The item was appended. It fails at once if no pool can carry it or `refusal` is not empty.
  void on_appended(const Item& item, const std::string& refusal, Effects& effects);
  // Fails the items and tasks that have waited long enough.
  void watch(Instant now, Effects& effects);
  // Another machine may be about to come, so every wait begins again.
  void excuse(Instant now) { excused_ = now; }

  // Whether the item may exceed the KV cache that the machine has reported.
  [[nodiscard]] bool may_lack_room(const std::string& machine, const Item& item) const;
  // So many of the machine's objections are unconfirmed that it may be broken.
  [[nodiscard]] bool is_doubted(const std::string& machine) const;
  // Describes the first item that no machine can try; empty if there is none.
  [[nodiscard]] std::string waiting_reason() const;

 private:
  struct Watched {
    Instant since{};  // When a machine could last try it.
    std::set<std::string> objectors;
    Instant failed_at{};  // The last attempt.
  };
  struct Suspect {
    ItemIndices attempted;
    std::vector<uint32_t> probes;
  };

  void suspect_task(const Item& item);
  void end_probes_of_answered_tasks();
  [[nodiscard]] ItemIndices overdue_items(Instant now, Effects& effects);
  [[nodiscard]] Duration wait_for(const Watched& watched) const;
  void give_up(const Item& item, Effects& effects);
  void give_up_task(size_t task, const std::vector<uint32_t>& probes, Effects& effects);
  [[nodiscard]] std::string describe(const Item& item) const;

  const pb::JobKey& key_;
  Duration quorum_wait_;
  Situation situation_;
  Items& items_;
  Settling& settling_;
  Instant excused_{};
  std::map<uint32_t, Watched> watched_;        // Items that exclude a machine.
  std::map<size_t, Suspect> suspects_;         // Tasks with failed attempts and without an answer.
  std::map<std::string, size_t> unconfirmed_;  // Objections to items that have not failed.
  size_t failed_tasks_ = 0;
};

}  // namespace muster::roles::coordinator
