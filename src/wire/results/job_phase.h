#pragma once

#include <array>
#include <string_view>

#include "wire/pb.h"

namespace muster::wire {

// The names of a running job's phases in JSON and metrics, by pb::Activity::Phase.
inline constexpr std::array<std::string_view, 5> kPhaseNames = {"", "building", "loading",
                                                                "computing", "scoring"};

// Empty if the job's coordinator has reported none, or one of a later release.
inline std::string_view phase_name(const pb::JobRow& row) {
  const auto phase = static_cast<size_t>(row.activity().phase());
  return phase < kPhaseNames.size() ? kPhaseNames.at(phase) : "";
}

}  // namespace muster::wire
