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

// Which machine works on which items, and until when. Either all of its items generate text, or
// none does. A text leaves its lease when it is answered; other items stay until the lease ends.
struct Lease {
  static constexpr Duration kWithoutProgress = seconds(10);
  // For so long, other machines copy its texts only in the cases that TextStragglers describes.
  static constexpr Duration kExclusiveFor = seconds(30);
  // What a token is assumed to take in a full batch, until a machine has been measured.
  static constexpr Duration kTimePerToken = seconds(1);
  // The same for an image. A CPU core takes 40 s for one that a small model splits into 13 tiles.
  static constexpr Duration kTimePerImage = seconds(60);
  static constexpr Duration kSlowTransfer = seconds(10);  // Of a grant that is in transit.
  static constexpr size_t kMaxPromptBytes = 256U << 10;   // Of a lease with several items.

  std::string machine;
  std::vector<uint32_t> items;
  size_t bytes = 0;  // As in Item, but without the tokens that may be generated.
  Instant granted{}, deadline{};
  Instant latest{};            // However much progress there is. Not used for texts.
  bool is_fixed = false;       // Its size ignores the machine's speed, so `latest` does too.
  bool is_copy = false;        // Other machines hold its items, but are late.
  bool is_measured = true;     // How long it takes tells the machine's speed.
  bool is_long = false;        // Some item is long or large.
  bool is_in_transit = false;  // Its grant has a large prompt, and has not arrived yet.

  // The members below describe a lease of texts.
  uint32_t max_tokens = 0;  // The largest token limit among them.
  uint32_t max_images = 0;  // The most that one of them has.
  // When it began: the same over all texts of its machine, behind which its own may wait, and the
  // number of those texts.
  uint32_t batch_tokens = 0;
  size_t batch_texts = 0;
  size_t unconfirmed_bytes = 0;  // The size of its grant, until the machine shows that it has it.
  std::set<uint32_t> without_draft;  // Its items that had no vote when it began.

  [[nodiscard]] bool generates() const { return max_tokens > 0; }
  void add(const Item& item);
  // How long it may last in any case while it reports progress. A machine's measured speed says
  // little about a long item.
  [[nodiscard]] Duration least_time() const;
  // An engine may encode the images of its whole batch before it ends the first text.
  [[nodiscard]] Duration time_for_images() const {
    return kTimePerImage * static_cast<int64_t>(max_images * batch_texts);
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
  // It has all its time again.
  void start(const LeaseId& id, Instant now);
  // The machine has answered one of its texts.
  void note_answer(const std::string& machine, Instant now);
  void note_delivered(const LeaseId& id);
  // The lease continues with its other items, if any.
  void remove_item(const LeaseId& id, uint32_t item);
  // The machine was told to stop computing this item of the lease.
  void note_recalled(const LeaseId& id, uint32_t item) { recalled_.emplace(id, item); }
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
  // The items in leases that generate text: of one machine, and of all.
  [[nodiscard]] size_t texts_of(const std::string& machine) const;
  [[nodiscard]] size_t texts() const { return texts_; }
  // The later of a lease's grant and its machine's last answer. A text may wait for room in the
  // engine's batch, so an answer to any other text counts.
  [[nodiscard]] Instant quiet_since(const Lease& lease) const;
  // When the lease expires.
  [[nodiscard]] Instant end_of(const Lease& lease) const;
  [[nodiscard]] bool was_recalled(const LeaseId& id, uint32_t item) const {
    return recalled_.contains({id, item});
  }
  [[nodiscard]] bool is_receiving(const std::string& machine) const;  // A lease is in transit.
  // A recent large grant has not arrived, as far as is known. Its lease may have ended.
  [[nodiscard]] bool may_fill_link(const std::string& machine, Instant now) const;
  // The leases that have an item.
  [[nodiscard]] const std::set<LeaseId>& with(uint32_t item) const;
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
  // The texts of a machine that holds any.
  struct Batch {
    size_t texts = 0;
    std::multiset<uint32_t> max_tokens;  // Of each lease.
    Instant last_answer{};
  };

  void unlink(const LeaseId& id, const std::string& machine, uint32_t item);

  uint64_t epoch_;
  uint64_t next_ = 1;
  std::map<std::string, Instant> large_grants_;  // By machine, the latest that is unconfirmed.
  uint64_t changes_ = 0;
  std::map<LeaseId, Lease> leases_;
  std::set<std::string> changed_machines_;
  std::map<std::string, std::set<LeaseId>> of_machine_;
  std::map<uint32_t, std::set<LeaseId>> of_item_;
  std::map<uint32_t, std::set<std::string>> holders_;  // By item.
  std::map<uint32_t, std::set<std::string>> awaited_;  // Likewise: who went away with it.
  std::vector<bool> granted_;                          // Likewise; as long as it has to be.
  std::map<std::string, Batch> batches_;               // By machine.
  size_t texts_ = 0;
  std::set<std::pair<LeaseId, uint32_t>> recalled_;
};

}  // namespace muster::roles::coordinator
