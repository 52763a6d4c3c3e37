#pragma once

#include <cstdint>

#include "wire/pb.h"

namespace muster::wire {

// A node's copy of the lists of live and kept runs, for one connection. The server sends the whole
// lists once, and then only the jobs that have changed since a revision that the node has confirmed
// (PoolState.changes_since). Such a message also applies to every later revision, so a lost
// confirmation does no harm.
class RunLists {
 public:
  enum class Outcome {
    kWhole,      // The state now has the whole lists.
    kLate,       // A later state has arrived before.
    kLacksBase,  // The state refers to lists that this connection has not delivered.
  };

  // Costs a copy of the lists. Only kWhole changes `state` or this object.
  [[nodiscard]] Outcome complete(pb::PoolState& state);

 private:
  uint64_t revision_ = 0;
  google::protobuf::RepeatedPtrField<pb::LiveJob> live_, kept_;
};

}  // namespace muster::wire
