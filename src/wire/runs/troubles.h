#pragma once

#include <cstdint>
#include <string>

#include "wire/pb.h"
#include "wire/short_id.h"

// What `muster status` and the website's "Needs attention" report after it has happened. `now_ms`
// is Unix time.
namespace muster::wire {

constexpr int64_t kTroubleReportedMs = 86'400'000;

// The machine left without notice, and has neither returned nor been removed.
inline bool is_recently_lost(const pb::Machine& machine, int64_t now_ms) {
  return machine.is_lost() && machine.state() == "away" &&
         now_ms - machine.last_seen_ms() < kTroubleReportedMs;
}

inline bool is_recent_crash(const pb::Outage& outage, int64_t now_ms) {
  return outage.to_ms() > 0 && !outage.was_stopped() &&
         now_ms - outage.to_ms() < kTroubleReportedMs;
}

// "8ca2d714 (lab-pc-2)". The server sends the host name only to operators.
inline std::string machine_with_host(const pb::Machine& machine) {
  const std::string& host = machine.hardware().host();
  return short_id(machine.machine()) + (host.empty() ? "" : " (" + host + ")");
}

}  // namespace muster::wire
