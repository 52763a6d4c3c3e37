#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "roles/role.h"

namespace muster::roles::server {

// A run that is over, whose records may be kept yet.
struct KeptRun {
  int64_t ended_at_ms = 0;  // Unix time.
  pb::LiveJob run;
};
// None: nobody has frozen it, so that it has no records.
[[nodiscard]] std::optional<KeptRun> kept_run(const pb::JobRow& row);

// Of all that is over the server remembers this alone: of which runs the stores keep the records,
// and until when. Of each job the latest run's, for a while after its end; and no more of them than
// a message has room for (kMostFound), the latest: what stores are not told of they drop.
//
// To take little memory it has no index by job: add() and drop() look through all of them, some
// ten thousand numbers. Unix time in milliseconds.
class KeptRuns {
 public:
  // To gather what a database has, for the server that starts on it.
  KeptRuns() = default;
  // Records are kept for so long after a run's end; also those of the runs gathered `before`.
  explicit KeptRuns(Duration retain) : retain_ms_(retain.count() / 1000) {}
  KeptRuns(Duration retain, KeptRuns before) : KeptRuns(std::move(before)) {
    retain_ms_ = retain.count() / 1000;
  }

  // It is over; or was so when this server started.
  void add(const KeptRun& over);
  // The job's next run has begun.
  void drop(const std::string& job);
  // Some run has found no room: who adds the latest first need not go on.
  [[nodiscard]] bool has_overflowed() const { return has_overflowed_; }

  // As stores are told, the latest end first.
  [[nodiscard]] std::vector<pb::LiveJob> list(int64_t now_ms) const;
  // None if the job has no kept run.
  [[nodiscard]] std::optional<pb::LiveJob> find(const std::string& job) const;
  // The jobs that have left the list since the last call, for whatever reason.
  [[nodiscard]] std::vector<std::string> take_removed() { return std::exchange(removed_, {}); }
  // Removes the runs whose time has come, and wakes for the next.
  void expire(Instant now, int64_t now_ms, Effects& effects);
  // The clock has leapt ahead by so much. It may be wrong, and ends nothing by that.
  void keep_longer(int64_t ms) { retain_ms_ += ms; }
  [[nodiscard]] size_t size() const { return runs_.size(); }

  // Looks at all of it (checked).
  void check() const;

 private:
  struct Packed {
    int64_t ended_at_ms = 0;
    size_t hash_of_job = 0;
    std::string bytes;  // Of its message.

    [[nodiscard]] pb::LiveJob run() const;
    [[nodiscard]] size_t room() const { return bytes.size() + 4; }  // With what names it in a list.
    bool operator<(const Packed& other) const;                      // By its end, then by its job.
  };
  [[nodiscard]] std::deque<Packed>::const_iterator position_of(const std::string& job) const;
  void erase(const std::deque<Packed>::const_iterator& run);

  int64_t retain_ms_ = 0;
  std::deque<Packed> runs_;  // In order.
  size_t bytes_ = 0;         // The room of all of them.
  bool has_overflowed_ = false;
  std::vector<std::string> removed_;
};

// The run that a row is about, as nodes are told of it.
[[nodiscard]] pb::LiveJob run_of(const pb::JobRow& row);

}  // namespace muster::roles::server
