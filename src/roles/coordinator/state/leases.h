#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "roles/role.h"
#include "wire/lease_id.h"

namespace muster::roles::coordinator {

struct Item;

// Which machine works on which items, and until when.
struct Lease {
  static constexpr Duration kWithoutProgress = seconds(10);
  static constexpr Duration kExclusiveFor = seconds(30);
  // What a text may take in a full batch, where TextBatch plans for up to 0.75 s.
  static constexpr Duration kTimePerToken = seconds(1);

  std::string machine;
  std::vector<uint32_t> items;
  size_t bytes = 0;
  Instant granted{}, deadline{};
  Instant latest{};             // However much progress there is.
  bool is_copy = false;         // Other machines hold its items, but are late.
  bool is_measured = true;      // How long it takes tells the machine's speed.
  bool is_long = false;         // Some item is long or large.
  bool is_in_transit = false;   // Its grant has a large prompt, and has not arrived yet.
  bool is_exclusive = false;    // It generates text and may not be copied yet.
  uint32_t lengthy_tokens = 0;  // The largest token limit of its lengthy items.
  // The most items that its engine had open at once, as a multiple of its own.
  double crowding = 1;
  std::set<uint32_t> without_draft;  // Its lengthy items that had no vote when it began.
  Instant last_vote{};               // Of its machine, on a lengthy item of any lease.

  [[nodiscard]] bool is_lengthy() const { return lengthy_tokens > 0; }
  void add(const Item& item);
  // How long it may last in any case while it reports progress. A machine's measured speed says
  // little about a long item.
  [[nodiscard]] Duration least_time() const;
  [[nodiscard]] Instant ends() const {
    return std::min(deadline, std::max(latest, granted + least_time()));
  }
};

// The open leases of a job. One is (epoch, number): those of an earlier epoch may go on under their
// own name.
//
// Invariants: a machine is at an item while a lease of it with the item is open, be it several; a
// machine and an item that have no open lease cost nothing, but for a bit an item.
class Leases {
 public:
  explicit Leases(uint64_t epoch) : epoch_(epoch) {}

  // A new one, under a number that nobody holds, whatever was shown of an earlier life of this
  // epoch.
  LeaseId add(Lease lease);
  // One that goes on from before; no other is open under its name (checked).
  void adopt(const LeaseId& id, Lease lease);
  // Nothing when it is not open.
  std::optional<Lease> end(const LeaseId& id);
  // It has ended because its machine is gone: the machine may go on with those of its items that
  // nobody else is granted meanwhile.
  void await(const Lease& lease);

  // All of these are of open leases (checked).
  void renew(const LeaseId& id, Instant deadline);
  void end_by(const LeaseId& id, Instant latest);  // Only ever earlier.
  // Its machine begins it only now, because it was busy with another.
  void start(const LeaseId& id, Instant now) { leases_.at(id).granted = now; }
  // Each engine of the machine has so many items open.
  void note_load(const std::string& machine, size_t items);
  void note_lengthy_vote(const std::string& machine, Instant now);
  void note_delivered(const LeaseId& id);
  void allow_copies(const LeaseId& id);
  // The lease continues with its other items, if any.
  void remove_item(const LeaseId& id, uint32_t item);
  // Nothing could be heard of them until now: each has all its time again, and what it takes says
  // nothing of its machine.
  void excuse(Instant now);

  [[nodiscard]] const Lease* find(const LeaseId& id) const;  // Null: not open.
  [[nodiscard]] const std::map<LeaseId, Lease>& all() const { return leases_; }
  [[nodiscard]] size_t busy_machines() const { return of_machine_.size(); }
  [[nodiscard]] bool empty() const { return leases_.empty(); }
  // Rises with each that begins, and could be copied, or ends, and could be given out again.
  [[nodiscard]] uint64_t changes() const { return changes_; }
  // Those of a machine.
  [[nodiscard]] const std::set<LeaseId>& of(const std::string& machine) const;
  // Whether the machine of a lengthy lease should have voted by now. A text may wait for room in
  // the engine's batch, so the machine's longest text counts, and so does a vote on any other.
  [[nodiscard]] bool is_stalled(const Lease& lease, Instant now) const;
  [[nodiscard]] bool is_receiving(const std::string& machine) const;  // A lease is in transit.
  // The machines that are at an item.
  [[nodiscard]] const std::set<std::string>& holders(uint32_t item) const;
  // The machine went away with the item, and nobody was granted it since.
  [[nodiscard]] bool is_awaited(const std::string& machine, uint32_t item) const;
  // Somebody was, by add(), whatever came of it.
  [[nodiscard]] bool was_granted(uint32_t item) const {
    return item < granted_.size() && granted_[item];
  }
  // The machines whose leases have begun or ended since the last call.
  [[nodiscard]] std::set<std::string> take_changed_machines() {
    return std::exchange(changed_machines_, {});
  }

  void check() const;

 private:
  [[nodiscard]] bool has_another(const std::string& machine, uint32_t item) const;

  uint64_t epoch_;
  uint64_t next_ = 1;
  uint64_t changes_ = 0;
  std::map<LeaseId, Lease> leases_;
  std::set<std::string> changed_machines_;
  std::map<std::string, std::set<LeaseId>> of_machine_;
  std::map<uint32_t, std::set<std::string>> holders_;  // By item.
  std::map<uint32_t, std::set<std::string>> awaited_;  // Likewise: who went away with it.
  std::vector<bool> granted_;                          // Likewise; as long as it has to be.
};

}  // namespace muster::roles::coordinator
