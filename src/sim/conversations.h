#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/world/plan.h"
#include "sim/world/world.h"

namespace muster::sim {

// The client of an open job. Each conversation appends its next turn when the last has a result,
// and the job is closed after all of them. The client reads the results, and which pages are
// committed, directly from the server's database.
class Conversations {
 public:
  // It closes the job once a reply has been held for so long.
  static constexpr Duration kMaxHold = seconds(120);

  // `world` and `plan` outlive the object.
  Conversations(World& world, const JobPlan& plan, std::string client);

  // Sends what is due for the accepted job. Call it every JobPlan::poll.
  void poll(const std::string& job);
  void on_progress(const pb::JobRow& row);

 private:
  struct Conversation {
    int turns = 0;
    std::optional<uint32_t> last_item;
  };
  struct Page {
    uint32_t first = 0;
    pb::AppendedPage stored;
  };

  // Returns whether every conversation has ended.
  bool add_turns(const pb::JobRow& row);
  [[nodiscard]] bool has_result(const pb::JobRow& row, uint32_t item) const;

  World& world_;
  const JobPlan& plan_;
  std::string client_;
  std::vector<Conversation> conversations_;
  std::vector<Page> pages_;
  uint32_t items_ = 0;
  std::string last_call_;  // Serialized.
  Instant repeat_at_{};
  int64_t settled_ = 0;
  std::optional<Instant> held_since_;  // Without a further reply.
};

}  // namespace muster::sim
