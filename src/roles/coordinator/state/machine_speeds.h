#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "roles/coordinator/state/batch_limit.h"
#include "roles/coordinator/state/text_meter.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// How much work each machine of a job can do: its engines and their capacity as it reports them,
// and its speed as measured by the leases that it has answered.
class MachineSpeeds {
 public:
  struct Lent {
    double bytes_per_second = 0;  // Of one engine, measured; 0: not yet.
    double assumed_speed = 0;     // As in pb::Loan, until an attempt fails.
    uint32_t engines = 1;         // As in pb::Ready. Each computes a lease of its own.
    uint32_t max_texts = 0;       // This and the next are as in pb::TextCapacity; 0: not ready.
    uint64_t cache_tokens = 0;
    uint32_t running_texts = 0;  // This and the next are as in pb::EngineLoad.
    std::optional<uint64_t> generated_tokens;
    TextMeter meter;
    bool has_generated = false;  // It has finished a text. Being overtaken also sets `meter`.
  };
  // Lent to the job now or before.
  struct Known {
    double last_speed = 0;  // Unlike Lent::bytes_per_second, it outlasts a loan.
    BatchLimit batch_limit;
    // Its votes under this assignment, and their Item::bytes. A long text counts once.
    uint64_t answers = 0, answered_cost = 0;
  };

  // Machines calls these four.
  void arrive(const std::string& machine, double assumed_speed);
  void leave(const std::string& machine) { lent_.erase(machine); }
  void note_engines(const std::string& machine, uint32_t engines);
  void forget_speed(const std::string& machine);

  // Of a lent machine.
  void note_capacity(const std::string& machine, const pb::TextCapacity& capacity);
  void note_load(const std::string& machine, const pb::EngineLoad& load);
  // It has answered so much in that time. Less than a second changes a known speed only in part.
  void note_speed(const std::string& machine, size_t bytes, Duration elapsed);
  void note_answer(const std::string& machine, size_t cost);
  struct AnsweredText {
    uint32_t tokens = 0;
    bool was_check = false;
    size_t cost = 0;   // As in Item::bytes, for the work that it did.
    size_t batch = 1;  // The texts that the machine held.
    Duration time{};   // Since the grant. 0: unknown.
  };
  void note_text(const std::string& machine, const AnsweredText& text);
  // It had not finished a text of this length after this time.
  void note_overtaken(const std::string& machine, uint32_t tokens, Duration time);
  // It has failed while it held so many texts.
  void limit_batch(const std::string& machine, size_t texts);
  // An item has failed by itself, so it may have caused the earlier failures too.
  void lift_batch_limits();
  // When it must have answered so much, begun at `from`, however much it says: five times what it
  // should take, ten minutes at most. Who was not measured may be four times as slow as the slowest
  // that was.
  [[nodiscard]] Instant latest_end(Instant from, const std::string& machine, size_t bytes) const;

  [[nodiscard]] const std::map<std::string, Lent>& lent() const { return lent_; }
  [[nodiscard]] const Lent* find(const std::string& machine) const;  // Null: not lent.
  // The machine must be lent.
  [[nodiscard]] const Lent& of(const std::string& machine) const { return lent_.at(machine); }
  [[nodiscard]] const std::map<std::string, Known>& known() const { return known_; }
  // By all machines in this job, as they report it. Checks do not count.
  [[nodiscard]] uint64_t generated_tokens() const { return generated_tokens_; }
  // Rises whenever a machine runs more texts than in its previous report.
  [[nodiscard]] uint64_t changes() const { return changes_; }

 private:
  void set_speed(const std::string& machine, double bytes_per_second);

  std::map<std::string, Lent> lent_;
  std::map<std::string, Known> known_;
  uint64_t changes_ = 0, generated_tokens_ = 0;
  double slowest_ = 0;  // Bytes a second of the slowest that was measured; 0: none was.
};

}  // namespace muster::roles::coordinator
