#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "wire/pb.h"

// The values of --redundancy, and the fields of a request that hold them.
namespace muster::wire {

// Under --redundancy trusted, each machine's first answers are always checked.
constexpr size_t kRequiredChecks = 5;

// How long a job waits for further voters before it accepts fewer votes.
constexpr uint32_t kDefaultQuorumWaitMs = 30'000;

inline std::vector<std::string> redundancy_values() {
  return {"1", "2", "3", "4", "5", "auto", "trusted"};
}

// `value` is one of redundancy_values().
inline void set_redundancy(const std::string& value, pb::JobRequest& request) {
  request.set_adaptive(value == "auto");
  request.set_trusted_alone(value == "trusted");
  const bool is_number = !request.adaptive() && !request.trusted_alone();
  request.set_redundancy(is_number ? static_cast<uint32_t>(std::stoul(value)) : 2);
}

// Whether the answers of some machines need no second vote.
inline bool has_lone_voters(const pb::JobRequest& request) {
  return request.adaptive() || request.trusted_alone();
}

// "0" if the request leaves it to the pool.
inline std::string redundancy_text(const pb::JobRequest& request) {
  if (request.trusted_alone()) return "trusted";
  return request.adaptive() ? "auto" : std::to_string(request.redundancy());
}

}  // namespace muster::wire
