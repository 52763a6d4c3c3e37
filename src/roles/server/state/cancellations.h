#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "roles/repeat.h"
#include "roles/role.h"

namespace muster::roles::server {

// CancelJob calls that wait while the coordinator commits the run's settled items, because the
// server takes no item of a run that has ended. A call waits until the coordinator has stopped, has
// sent no item for kMaxSilence, or has taken kMaxWait. Nothing here is durable: after a restart the
// run continues, and the client repeats its call.
class Cancellations {
 public:
  static constexpr Duration kMaxSilence = seconds(5), kMaxWait = seconds(60);
  static constexpr size_t kMaxCallsPerJob = 16;

  struct Run {
    const pb::JobRow* row = nullptr;  // Null: it has ended.
    bool is_writing = false;
  };

  // `call` has the whole job id. False if too many calls wait for that job.
  [[nodiscard]] bool add(Instant now, pb::Envelope call);
  void note_items(Instant now, const std::string& job);
  // Returns whether a call waits for that.
  [[nodiscard]] bool note_stopped(Instant now, const std::string& job);
  // Returns the calls that wait no longer, and repeats StopJob for the others.
  [[nodiscard]] std::vector<pb::Envelope> take_ready(
      Instant now, const std::function<Run(const std::string& job)>& find, Effects& effects);
  [[nodiscard]] size_t size() const { return jobs_.size(); }

 private:
  struct Waiting {
    std::vector<pb::Envelope> calls;
    Instant due{}, latest{};
    Repeat stop;
  };
  std::map<std::string, Waiting> jobs_;
};

}  // namespace muster::roles::server
