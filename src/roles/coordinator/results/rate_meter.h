#pragma once

namespace muster::roles::coordinator {

// Measures the rate at which one machine answers.
//
// Answers arrive in bursts, so the rate is a long average. That alone would take as long to follow
// a change of speed. The meter therefore also divides time into intervals that end with an answer.
// If several in a row are all clearly faster or all clearly slower than the average, and the
// machine's usual scatter cannot explain that, they replace it. This is a run rule, as in control
// charts.
class RateMeter {
 public:
  struct Work {
    double items = 0, cost = 0;
  };

  // `total` is all work so far, and `seconds` have passed since the last call. Earlier work then
  // counts `decay` times as much as before.
  void update(Work total, double seconds, double decay);

  // Per second. The cost is not positive while the rate is unknown.
  [[nodiscard]] Work rate() const { return average_.rate(); }

 private:
  struct Span {
    Work work;
    double seconds = 0;

    void add(const Span& later, double decay = 1);
    [[nodiscard]] Work rate() const;
  };
  void end_interval();

  Work total_;
  Span average_, interval_;
  double usual_cost_per_second_ = 0;  // The average when `interval_` began.
  // Of the intervals before the streak. Their quotient is the variance of one second's cost.
  double squared_excess_ = 0, scattered_seconds_ = 0;
  // The latest intervals, all of which differ from the average in one direction.
  struct Streak {
    Span span;
    int intervals = 0;
    bool is_faster = false;
    double excess = 0, squared_excess = 0;  // Sums of each interval's cost beyond the usual.
  } streak_;
};

}  // namespace muster::roles::coordinator
