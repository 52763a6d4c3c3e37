#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "host/ports.h"
#include "wire/pb.h"

namespace muster::host {

// Carries large envelopes in fragments: those above wire::kMaxEnvelopeBytes, and grants with a
// large prompt. The receiver acknowledges each fragment, and only a few are in flight. So other
// messages pass between them on a slow connection, and the relaying server holds little.
//
// Only the server and coordinators may send fragments. A process holds at most one large envelope
// for each peer and direction. Like any other, such an envelope may be lost.
class Fragments {
 public:
  static constexpr size_t kWindowBytes = 256U << 10;
  // Without progress, the first missing fragment is repeated, and in the end the envelope is lost.
  static constexpr Duration kRetryAfter = seconds(3), kGiveUpAfter = seconds(30);

  // `net` outlives the object.
  explicit Fragments(Net* net) : net_(net) {}

  // Sends any envelope, whole or in fragments. While a large one is in flight to a peer, another is
  // dropped, because its role repeats it. A grant is never repeated, so it replaces the other.
  void send(Instant now, pb::Envelope envelope);

  // Takes a Fragment. Returns the envelope that it completes, if that is within its bounds. The
  // envelope has the fragment's sender and recipient, whatever it claims itself.
  std::optional<pb::Envelope> on_fragment(Instant now, const pb::Envelope& envelope);
  // Takes a FragmentsReceived. If more of a grant has arrived, returns a Progress of its worker.
  std::optional<pb::Envelope> on_received(Instant now, const pb::Envelope& envelope);

  // The connection to this peer, or to all, has ended.
  void forget(const std::string& machine);
  void clear();

  void tick(Instant now);
  [[nodiscard]] std::optional<Instant> wake_at() const;
  [[nodiscard]] size_t pending() const { return outgoing_.size() + incoming_.size(); }

 private:
  struct Outgoing {
    uint64_t message = 0;
    pb::Address from, to;
    std::string bytes;
    std::optional<pb::Progress> progress;  // For a grant.
    size_t sent = 0, received = 0;
    Instant retry_at{}, give_up_at{};
  };
  struct Incoming {
    uint64_t message = 0;
    size_t size = 0, received = 0;
    std::string bytes;                    // Empty again once it is complete.
    std::map<size_t, std::string> ahead;  // Fragments after a gap, by offset.
    Instant give_up_at{};

    void add(const pb::Fragment& fragment);
  };

  void cancel_grant(const std::string& machine, const pb::Withdraw& withdraw);
  void fill_window(Instant now, Outgoing& transfer);
  void send_fragment(const Outgoing& transfer, size_t offset);

  Net* net_;
  uint64_t last_message_ = 0;
  std::map<std::string, Outgoing> outgoing_;  // By the peer's machine id.
  std::map<std::string, Incoming> incoming_;  // The same.
};

}  // namespace muster::host
