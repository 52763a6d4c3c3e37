#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "wire/pb.h"

// Which programs work together (docs/reference/compatibility.md). A coordinator has the server's
// release. Workers and clients may be one release behind, so a field of a message never changes its
// meaning.
namespace muster::wire {

// Release N is version 0.N in CMakeLists.txt. python/muster/versions.py repeats the number.
inline constexpr uint32_t kRelease = 10;

// Whether a program of `release` may work with a server that admits releases `oldest` to `server`.
// The error (kUnsupported) calls that program "it", and names the step to take.
Status check_release(uint32_t release, uint32_t oldest, uint32_t server);

// A client states its release in gRPC's user agent. Nodes, and clients up to release 9, do not.
std::string user_agent();
std::optional<uint32_t> release_in_user_agent(std::string_view agent);

// These set the constants that clients and workers of release 9 still read.
void add_release_9_fields(pb::PoolStatus& status);
void add_release_9_fields(pb::JobList& list);
void add_release_9_fields(pb::Grant& grant);

}  // namespace muster::wire
