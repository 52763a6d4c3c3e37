#pragma once

#include <cstdint>
#include <optional>

#include "sim/intruder/intruder_voice.h"

namespace muster::sim {

// A storage node that keeps a copy going for ever, with real records and above the slowest rate.
// It never rests, because it only alters what its honest role goes on sending.
class EndlessCopy {
 public:
  // `voice` outlives the object.
  explicit EndlessCopy(Voice& voice) : voice_(voice) {}

  // Sees what the role is about to send. True: something else is sent in its place.
  bool replaces(pb::Envelope& envelope);

 private:
  bool drags(pb::Envelope& envelope);
  bool pads(pb::Envelope& envelope);
  void claim_progress();

  Voice& voice_;
  uint64_t claimed_bytes_ = 0;
  std::optional<pb::Envelope> request_;  // That the joiner repeats.
  std::optional<pb::Feed> batch_;        // That the member repeats.
};

}  // namespace muster::sim
