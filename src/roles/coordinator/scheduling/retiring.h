#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "roles/coordinator/state/situation.h"
#include "wire/lease_id.h"

// A retiring machine gets no further lease or segment, and goes to another job when its leases end.
namespace muster::roles::coordinator {

// The texts that wait for room in the batches of retiring machines, by lease. Each would keep its
// machine for another segment.
std::map<LeaseId, std::vector<uint32_t>> texts_to_take_back(const Situation& situation,
                                                            Instant now);

// Estimates how long the first retiring machine may still need, if its texts reach their limits.
class ReturnTimes {
 public:
  // In seconds; none if no machine retires, or its speed is unknown. Call it about once a second.
  std::optional<double> update(Instant now, const Situation& situation);

 private:
  // A machine may retire before it has finished any text, so its speed comes from its token counts.
  struct TokenCounts {
    uint64_t first = 0, last = 0;
    std::optional<Instant> first_at;  // None until the count has changed, as its age is unknown.
    double seconds_per_token = 0;     // Of one text. 0: unknown.
  };
  double measure(Instant now, const std::string& machine, const MachineSpeeds::Lent& lent);

  std::map<std::string, TokenCounts> counts_;  // By machine.
};

}  // namespace muster::roles::coordinator
