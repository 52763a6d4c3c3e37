#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace muster::roles::coordinator {

// Measures how fast one machine generates, from its latest answers. A text's time runs from its
// grant to its answer, so it includes the queue, the prompt and the way through storage.
class TextMeter {
 public:
  void add_text(uint32_t tokens, Duration time);
  // Another machine finished the text first, so `time` is only a lower bound.
  void add_overtaken(uint32_t tokens, Duration time);
  // `cost` (as in Item::bytes) was answered in `time` by an engine that held `batch` such items.
  void add_work(size_t cost, double batch, Duration time);

  [[nodiscard]] bool has_generated() const { return all_.texts > 0; }
  // The time between two tokens of one text. 0 until there are enough tokens to tell.
  [[nodiscard]] double seconds_per_token() const { return all_.seconds_per_token(); }
  // The same without the overtaken texts, which a machine that hangs never finishes.
  [[nodiscard]] double seconds_per_finished_token() const { return finished_.seconds_per_token(); }
  // Both are 0 without a measurement.
  [[nodiscard]] double seconds_per_text() const {
    return all_.texts > 0 ? all_.seconds / all_.texts : 0;
  }
  [[nodiscard]] double cost_per_second() const {
    return work_seconds_ > 0 ? work_ / work_seconds_ : 0;
  }

 private:
  // Sums in which older answers count less.
  struct Sums {
    double texts = 0, tokens = 0, seconds = 0;
    void add(uint32_t more_tokens, Duration time);
    [[nodiscard]] double seconds_per_token() const;
  };
  Sums all_, finished_;
  double work_ = 0, work_seconds_ = 0;
};

}  // namespace muster::roles::coordinator
