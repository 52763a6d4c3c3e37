#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/time.h"
#include "roles/database.h"
#include "roles/role.h"
#include "roles/server/state/pending.h"
#include "roles/server/state/write_ids.h"
#include "wire/pb.h"

namespace muster::roles::server {

struct VotesChange {
  SaveVotes save;
  pb::Envelope reply;  // Sent when it is durable.
};
inline SaveVotes to_change(const VotesChange& change) { return change.save; }

// The votes on open items, on their way to the database. No job waits for them, so a message is
// dropped while one of its job or kMaxPending of others are being written. Its coordinator repeats
// it.
class VoteWrites {
 public:
  static constexpr size_t kMaxPending = 8;

  explicit VoteWrites(WriteIds& ids) : pending_(ids) {}

  // `commit` is from the run's present coordinator.
  void write(const pb::JobRow& run, const pb::CommitVotes& commit, Effects& effects);
  // Returns whether the write was one of these.
  bool settle(Instant now, const Stored& stored, Effects& effects);
  void keep(Instant now, Effects& effects) { pending_.keep(now, effects); }
  // Its run has ended.
  void forget(const std::string& job) { latest_.erase(job); }
  [[nodiscard]] size_t writing() const { return pending_.size(); }

 private:
  Pending<VotesChange> pending_;
  std::map<std::string, std::pair<uint64_t, uint64_t>> latest_;  // Epoch and revision, by job.
};

}  // namespace muster::roles::server
