#pragma once

#include "base/file.h"
#include "base/result.h"

namespace muster::dial {

// A TCP port for a server that has yet to start. While this value lives, Linux assigns the port
// neither to an outgoing connection nor to a socket that binds port 0, on any IPv4 address.
// A server that names the port and sets SO_REUSEADDR can listen on it. Until then, connections
// are refused.
struct ReservedPort {
  Descriptor socket;  // It is bound, but never listens.
  int number = 0;
};

// Fails with kUnavailable if no port or descriptor is left.
Result<ReservedPort> reserve_port();

}  // namespace muster::dial
