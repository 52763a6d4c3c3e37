#pragma once

#include <string>
#include <utility>
#include <vector>

#include "roles/coordinator/quorum_waits.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// Tells the server how many machines a job could use, and which ones it can have back.
class WorkerRequests {
 public:
  // `quorum_waits`, and the parts that `situation` refers to, outlive the object.
  WorkerRequests(pb::JobKey key, const Situation& situation, const QuorumWaits& quorum_waits)
      : key_(std::move(key)), situation_(situation), quorum_waits_(quorum_waits) {}

  // Sends WantWorkers. `names` are the machines that the job has released().
  void ask_for_workers(Instant now, std::vector<std::string> names, Effects& effects);
  // The same, unless the job has the same number of items, idleness and released machines as then.
  void ask_if_changed(Instant now, Effects& effects);

 private:
  // What the last WantWorkers was based on. An open job sends another as soon as that changes.
  struct Wish {
    size_t items = 0;
    bool is_idle = false;
    std::vector<std::string> released;
    bool operator==(const Wish&) const = default;
  };

  [[nodiscard]] bool is_idle() const;

  pb::JobKey key_;
  Situation situation_;
  const QuorumWaits& quorum_waits_;
  Wish wish_;
};

}  // namespace muster::roles::coordinator
