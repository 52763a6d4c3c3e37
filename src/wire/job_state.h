#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// Nothing comes after it but another run.
inline bool is_over(pb::JobState state) {
  return state == pb::JOB_STATE_DONE || state == pb::JOB_STATE_FAILED ||
         state == pb::JOB_STATE_CANCELLED;
}

// As people, databases and metrics have it: "running"; "unknown" for none of them.
constexpr std::string_view to_word(pb::JobState state) {
  switch (state) {
    case pb::JOB_STATE_RUNNING:
      return "running";
    case pb::JOB_STATE_DONE:
      return "done";
    case pb::JOB_STATE_FAILED:
      return "failed";
    case pb::JOB_STATE_CANCELLED:
      return "cancelled";
    default:
      return "unknown";
  }
}

// Of the states that are over, in their order.
inline std::vector<std::string> words_of_what_is_over() {
  std::vector<std::string> words;
  for (int number = pb::JobState_MIN; number <= pb::JobState_MAX; ++number) {
    const auto state = static_cast<pb::JobState>(number);
    if (is_over(state)) words.emplace_back(to_word(state));
  }
  return words;
}

}  // namespace muster::wire
