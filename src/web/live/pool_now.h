#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::web {

// What a machine does, as pages tell it: the first that holds.
enum class MachineState {
  kRemoved,
  kAway,
  kQuarantined,
  kCoordinating,
  kPaused,  // A worker that would take work otherwise. A paused coordinator is kCoordinating.
  kComputing,
  kStoring,
  kIdle
};

// A machine that is in the pool, or was since the website began.
struct MachineNow {
  pb::Machine machine;  // As the server last told of it; of one that is gone, with state "away".
  MachineState state = MachineState::kIdle;
  int64_t number = 0;    // Its place on the map: in which order the website saw it, from 1.
  int64_t first_ms = 0;  // When the website saw it first.
  int64_t since_ms = 0;  // In this state; Unix time. Of those that were there at first: since then.
};

// A run that goes on.
struct JobNow {
  pb::JobRow row;
  int64_t machines = 0;  // Lent to it.
};

using RunCounts = std::map<std::string, int64_t>;  // By state.

// How a pool is, as far as one may look at it from outside.
struct PoolNow {
  static constexpr int64_t kRateMs = 60'000;
  static constexpr int64_t kRateEveryMs = 5'000, kRatesMs = 600'000;

  int64_t at_ms = 0;    // Unix time. 0: nothing has been heard yet.
  std::string silence;  // Why the pool's server has not been heard since; empty: it is.
  std::string pool, version;
  pb::View view;
  pb::CopyProgress copy;
  uint32_t copies_wanted = 0;
  uint32_t disk_used = 0;  // Percent, of the server's; 0: not known.
  pb::Outage outage;       // As in pb::PoolStatus.
  // Jobs for which the last look had no room. Those that were known are as before.
  int64_t left_out = 0;
  std::map<std::string, MachineNow> machines;  // By id.
  std::map<std::string, JobNow> jobs;          // By id.
  RunCounts runs, runs_for_visitors;           // As the database has them.
  double items_per_s = 0;                      // Mean of the last kRateMs.
  std::vector<double> rates;  // Means of kRateEveryMs, the latest last; of kRatesMs at most.

  // The last storage node stays in the view while it is away.
  [[nodiscard]] int64_t connected_copies() const {
    return std::ranges::count_if(view.members(), [&](const pb::Member& member) {
      const auto found = machines.find(member.machine());
      return found != machines.end() && found->second.state != MachineState::kAway;
    });
  }
};

}  // namespace muster::web
