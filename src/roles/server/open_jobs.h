#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "roles/repeat.h"
#include "roles/server/limits.h"
#include "roles/server/state/job_table.h"
#include "roles/server/state/tokens.h"

namespace muster::roles::server {

// Extends and closes open jobs (docs/internals/protocol.md#open-jobs), and tells their
// coordinators. A call is answered once the job's row says what it asked for.
//
// A busy client keeps the row in the database nearly all the time, and only one change of a row is
// written at once. Calls therefore wait for every other change, and a coordinator's messages are
// kept until the row is free, instead of being dropped and repeated.
class OpenJobs {
 public:
  static constexpr Duration kMaxClientSilence = seconds(600);  // Then the job is closed.
  static constexpr size_t kMaxWaitingCalls = 16, kMaxDeferredMessages = 128;  // Of one job.

  // The arguments outlive the object.
  OpenJobs(JobTable& jobs, Limits& limits, const Tokens& tokens)
      : jobs_(jobs), limits_(limits), tokens_(tokens) {}

  // A client's Append. keep() carries it out.
  void on_append(Instant now, const pb::Envelope& call, Effects& effects);
  void on_seen(const std::string& from, const pb::AppendedSeen& seen);
  // Returns whether this node's message has to wait for a row. It is then kept.
  [[nodiscard]] bool defer(const pb::Envelope& message);
  // The kept messages whose row is free, in order.
  [[nodiscard]] std::vector<pb::Envelope> take_deferred();
  // Call it in every step, after the other parts have had their chance to write a row.
  void keep(Instant now, Effects& effects);
  // This process was paused, so it could not hear the clients.
  void excuse(Instant now);

  [[nodiscard]] size_t waiting() const;

 private:
  struct Open {
    Instant heard{};  // From the client.
    std::deque<pb::Envelope> calls;
    std::vector<pb::Envelope> deferred;
    uint64_t epoch = 0;  // Of the assignment that the members below describe.
    // Pages, plus one for the closing.
    size_t seen = 0, sent = 0;
    Repeat sending;
  };

  Open& state_of(Instant now, const std::string& id);
  void forget_ended_jobs(Effects& effects);
  Status append(const pb::JobRow& run, const pb::Envelope& call, Effects& effects);
  void close_if_abandoned(Instant now, const pb::JobRow& run, Open& open, Effects& effects);
  static void tell_coordinator(Instant now, const pb::JobRow& run, Open& open, Effects& effects);

  JobTable& jobs_;
  Limits& limits_;
  const Tokens& tokens_;
  std::map<std::string, Open> open_;  // By job.
};

}  // namespace muster::roles::server
