#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "roles/coordinator/quorum_waits.h"
#include "roles/coordinator/scheduling/retiring.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// Tells the server how many machines a job could use, and which ones it can have back.
class WorkerRequests {
 public:
  // `quorum_waits`, and the parts that `situation` refers to, outlive the object.
  WorkerRequests(pb::JobKey key, const Situation& situation, const QuorumWaits& quorum_waits,
                 bool shares_weights = false)
      : key_(std::move(key)),
        situation_(situation),
        quorum_waits_(quorum_waits),
        shares_weights_(shares_weights) {}

  // Sends WantWorkers. `names` are the machines that the job has released(). `seconds_left`
  // is its forecast.
  void ask_for_workers(Instant now, std::vector<std::string> names, Effects& effects,
                       std::optional<double> seconds_left = std::nullopt);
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
  // As in pb::WantWorkers.helps_within_s.
  std::optional<double> helps_within(Instant now, std::optional<double> seconds_left);

  pb::JobKey key_;
  Situation situation_;
  const QuorumWaits& quorum_waits_;
  bool shares_weights_;
  Wish wish_;
  std::optional<Instant> first_loan_, first_ready_;
  ReturnTimes return_times_;
};

}  // namespace muster::roles::coordinator
