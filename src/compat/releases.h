#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "muster/v1/envelope.pb.h"

// What the programs of older releases can do. They do not report it, so it is stated here.
namespace muster::compat {

// Of a node or a server that reports only its release. 0 counts as release 1.
const v1::Capabilities& capabilities_of_release(uint32_t release);

// Workers before release 4 report no TextCapacity. This is the batch that they are given, in which
// a step takes about half a second.
inline size_t texts_of_older_engine(double tokens_per_second) {
  return static_cast<size_t>(std::clamp(tokens_per_second / 2, 4.0, 64.0));
}

// A worker of release 3 passes leases of long texts to its engines at once, and only so many other
// leases to each. It does not renew the rest, which would expire.
constexpr size_t kLeasesInEngineOfRelease3 = 2;
constexpr bool starts_at_once_in_release_3(uint32_t max_tokens) { return max_tokens > 512; }

// These add what an older program leaves out, and return other messages unchanged.
v1::Abilities upgraded(v1::Abilities abilities);
v1::Hello upgraded(v1::Hello hello);
v1::PoolStatus upgraded(v1::PoolStatus status);

}  // namespace muster::compat
