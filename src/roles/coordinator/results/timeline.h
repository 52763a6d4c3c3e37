#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>

#include "roles/coordinator/state/situation.h"
#include "wire/bounds.h"

namespace muster::roles::coordinator {

// Records when each machine holds a lease. It needs 1 KiB per machine however long the run takes,
// because the time slots double in length when they run out.
class Timeline {
 public:
  explicit Timeline(Instant start) : start_(start) {}

  // `now` never decreases.
  void set_busy(Instant now, const std::string& machine, bool is_busy);

  [[nodiscard]] Duration busy_time(const std::string& machine) const;
  // The timeline until `now`, without a `limit`. `answers` is from answers_by_machine(), or empty.
  // A machine that answered under an earlier assignment gets a row too.
  pb::Timeline so_far(Instant now, const Situation& situation,
                      std::map<std::string, uint32_t> answers);

 private:
  struct Row {
    std::array<Duration, kMaxTimelineSlots> busy{};
    std::optional<Instant> busy_since;
  };

  void extend_to(Instant now);

  Instant start_;
  Duration slot_ = milliseconds(25);
  std::map<std::string, Row> rows_;
};

// The number of votes that each machine has given.
std::map<std::string, uint32_t> answers_by_machine(const Items& items);

}  // namespace muster::roles::coordinator
