#pragma once

#include <optional>
#include <string>
#include <vector>

#include "roles/coordinator/scheduling/pace.h"

namespace muster::roles::coordinator {

// The leased items that a job is waiting for. Idle machines copy the latest ones, so that a slow or
// hung machine does not delay the end. Disputed items are not copied. TextStragglers does the
// same for generated text.
//
// An object serves one round of grants. Building it costs a pass over the leased items.
class Stragglers {
 public:
  // `pace` and the parts that `situation` refers to outlive the object.
  Stragglers(const Situation& situation, const Pace& pace, Instant now);

  // The idle machine's share of the items that it would answer well before their holders. While no
  // speed is known, that is true of all. Each item is handed out once.
  std::optional<Lease> copy_for(const std::string& machine);

  [[nodiscard]] bool empty() const { return items_.empty(); }

 private:
  struct Awaited {
    uint32_t item = 0;
    double seconds = 0;  // Until it is expected to have its votes.
    bool is_copied = false;
  };

  Situation situation_;
  const Pace& pace_;
  Instant now_;
  std::vector<Awaited> items_;  // The latest first.
};

}  // namespace muster::roles::coordinator
