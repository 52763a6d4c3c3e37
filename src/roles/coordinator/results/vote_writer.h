#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/digest.h"
#include "base/time.h"
#include "roles/coordinator/state/item.h"
#include "roles/coordinator/state/items.h"
#include "roles/repeat.h"
#include "roles/role.h"
#include "wire/pb.h"

namespace muster::roles::coordinator {

// Sends the votes on open items to the server's database, so that they outlast the storage nodes
// (docs/internals/reuse.md). No result waits for that.
//
// A round begins every kInterval, or at once after a disagreement. It sends the items and segments
// whose votes have changed, and each text only once. One message is in flight. If it is not
// answered, it is repeated less and less often, because the database may be slow.
class VoteWriter {
 public:
  static constexpr Duration kInterval = seconds(4);
  static constexpr size_t kBatchBytes = 128U
                                        << 10;  // A message ends with the part that exceeds it.

  // `items` outlives the object.
  VoteWriter(pb::JobKey key, const Items& items) : key_(std::move(key)), items_(items) {}

  // The votes on these items have changed (Items::take_changed_answers).
  void note(const ItemIndices& changed);
  // These items may have got their results (Items::take_changed_results).
  void forget(const ItemIndices& changed);
  void on_committed(const pb::VotesCommitted& committed);
  // The server may be another one, on an older copy of the database.
  void send_again();
  // The run ends early, so every change is due at once from now on.
  void hurry();
  void send_due(Instant now, Effects& effects);

  [[nodiscard]] bool has_news() const { return message_ || !changed_.empty() || !round_.empty(); }

 private:
  // Identifies what was sent of an item or segment.
  struct Sent {
    Digest votes, texts;
  };
  [[nodiscard]] bool has_result(uint32_t index) const;
  void begin_message();
  // Returns the bytes that it has added.
  size_t add_if_changed(uint32_t index, const Item& part, pb::CommitVotes& commit);

  pb::JobKey key_;
  const Items& items_;
  ItemIndices changed_, round_;  // For the next round, and left of the present one.
  std::map<uint32_t, std::map<uint32_t, Sent>> sent_;  // By item and segment.
  std::optional<Instant> next_round_;
  bool is_urgent_ = false, is_ending_ = false;
  uint64_t revision_ = 0;
  std::optional<pb::Envelope> message_;
  Repeat repeat_;
  uint32_t repeats_ = 0;
};

}  // namespace muster::roles::coordinator
