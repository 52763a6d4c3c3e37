#pragma once

#include <string_view>

#include "base/cause.h"
#include "wire/job_state.h"
#include "wire/pb.h"

// The store has snapshots of local runs that are running or were interrupted
// (docs/internals/kept-runs.md). A snapshot's stored state is "cancelled", so it is read like any
// run that ended early. Its cause tells it apart, and its reason says how to resume it.
namespace muster::wire {

inline bool is_running_snapshot(const pb::JobRow& run) {
  return run.cause() == muster::to_string(Cause::kCommandRunning);
}

inline bool is_snapshot(const pb::JobRow& run) {
  return is_running_snapshot(run) || run.cause() == muster::to_string(Cause::kCommandInterrupted);
}

// The state for users: "running" or "interrupted" for a snapshot.
inline std::string_view state_word(const pb::JobRow& run) {
  if (!is_snapshot(run)) return to_word(run.state());
  return is_running_snapshot(run) ? "running" : "interrupted";
}

}  // namespace muster::wire
