#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <tuple>

#include "roles/server/state/pending.h"

namespace muster::roles::server {

// A chunk of items on its way to the database, and the answer to the coordinator that said it.
struct ItemsChange {
  SaveItems save;
  pb::Envelope reply;  // Sent when it is durable.
};
inline SaveItems to_change(const ItemsChange& change) { return change.save; }

// What came of items, on its way to the database; once it is there nothing of it is left here.
//
// Of one chunk one version is on its way at a time, and kMostOfARun chunks of a run: what is said
// beyond that is left out, and said again by the coordinator that was not answered. A chunk that
// has open items still is left out, too, while kMostBefore others are on their way: no job waits
// for it.
class ItemWrites {
 public:
  static constexpr size_t kMostOfARun = 8, kMostBefore = 8;
  static constexpr size_t kMaxOfOpenRun = 64;  // Each of its items is a chunk.

  explicit ItemWrites(WriteIds& ids) : pending_(ids) {}

  // Of a run that goes on, said by who coordinates it. A chunk that does not fit the run's row is
  // left out. `at_ms`: Unix time.
  void write(const pb::JobRow& run, const pb::CommitItems& commit, int64_t at_ms, Effects& effects);
  // Whether the write was one of these; who waits for it is answered when it is done.
  bool settle(Instant now, const Stored& stored, Effects& effects,
              const std::function<void(const SaveItems&)>& on_committed = nullptr);
  void keep(Instant now, Effects& effects) { pending_.keep(now, effects); }
  [[nodiscard]] size_t writing() const { return pending_.size(); }
  // Why the job's latest chunk could not be written; empty if it could.
  [[nodiscard]] std::string failure(const std::string& job) const;
  void forget_failure(const std::string& job) { failures_.erase(job); }

  void check() const;

 private:
  using ChunkKey = std::tuple<std::string, uint32_t, std::string, uint32_t>;  // job, run, task, no.
  static ChunkKey key_of(const SaveItems& save);
  [[nodiscard]] bool has_room(const SaveItems& save, size_t limit) const;

  Pending<ItemsChange> pending_;
  std::map<std::string, size_t> of_job_;         // How many are on their way; none is 0.
  std::map<std::string, std::string> failures_;  // By job.
};

}  // namespace muster::roles::server
