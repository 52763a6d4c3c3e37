#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace muster::roles::server {

// The jobs whose entry in the lists of a PoolState has changed since some revision.
struct ChangedJobs {
  uint64_t since = 0;
  std::set<std::string> jobs;
};

// Remembers when each job last changed in the list of live runs and in that of kept runs, so that a
// node is sent only what it lacks. It holds no state per node, and at most kMaxJobs jobs per list.
// A node that is further behind gets the whole lists.
class ListChanges {
 public:
  // Twice the queue's limit, since an idle worker is not told when a job is accepted.
  static constexpr size_t kMaxJobs = 2000;

  // `revision` is higher than that of every earlier call and of every PoolState sent so far.
  void note_live(const std::string& job, uint64_t revision) { live_.note(job, revision); }
  void note_kept(const std::string& job, uint64_t revision) { kept_.note(job, revision); }

  // None if `revision` is 0, or if some later change has been forgotten.
  [[nodiscard]] std::optional<ChangedJobs> since(uint64_t revision, bool with_kept) const;

 private:
  struct Log {
    std::map<uint64_t, std::string> by_revision;
    std::map<std::string, uint64_t> by_job;
    uint64_t forgotten = 0;  // The latest revision that was dropped for lack of room.

    void note(const std::string& job, uint64_t revision);
    [[nodiscard]] bool add_to(ChangedJobs& changed) const;
  };

  Log live_, kept_;
};

}  // namespace muster::roles::server
