#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "wire/pb.h"

namespace muster::roles::server {

// Decides when a researcher with a single machine must pass it to one who has none, and who is
// next.
//
// A job's turn begins when it gets its first machine. It lasts kMinTurn, or kTurnPerLoad times as
// long as the model took to load if that is more. A job that has not begun to compute after
// kMaxTurn has had its turn too.
class Turns {
 public:
  static constexpr Duration kMinTurn = seconds(60), kMaxTurn = seconds(600);
  static constexpr int kTurnPerLoad = 10;

  // The job had no machine, and has one now.
  void begin(Instant now, const pb::JobRow& job);
  // The job has machines. Call it at each of its reports. Returns whether this ends its turn.
  bool watch(Instant now, const pb::JobRow& job);
  void forget(const std::string& job) { turns_.erase(job); }

  [[nodiscard]] bool is_over(const std::string& job) const;
  // When the researcher, by key_of(), last had a machine. It is the earliest time if they never
  // had.
  [[nodiscard]] Instant last_served(const std::string& researcher) const;

 private:
  struct Turn {
    Instant began{};
    std::optional<Duration> load;
    bool is_over = false;
  };

  std::map<std::string, Turn> turns_;           // By job.
  std::map<std::string, Instant> last_served_;  // By researcher.
};

}  // namespace muster::roles::server
