#include "roles/coordinator/results/rate_meter.h"

#include <algorithm>
#include <utility>

namespace muster::roles::coordinator {

void RateMeter::Span::add(const Span& later, double decay) {
  work = {work.items * decay + later.work.items, work.cost * decay + later.work.cost};
  seconds = seconds * decay + later.seconds;
}

RateMeter::Work RateMeter::Span::rate() const {
  return seconds > 0 ? Work{work.items / seconds, work.cost / seconds} : Work{};
}

void RateMeter::update(Work total, double seconds, double decay) {
  constexpr double kMinIntervalSeconds =
      2;  // Several reports, so that their timing matters little.
  const Span step{{total.items - total_.items, total.cost - total_.cost}, seconds};
  total_ = total;
  average_.add(step, decay);
  interval_.add(step);
  longest_pause_s_ *= decay;
  if (step.work.cost > 0 && interval_.seconds >= kMinIntervalSeconds) end_interval();
}

void RateMeter::end_interval() {
  constexpr double kClearFactor = 1.25;
  constexpr int kMinStreak = 3;
  const Span interval = std::exchange(interval_, {});
  const double speed = interval.rate().cost;
  const bool is_faster = speed > usual_cost_per_second_;
  const bool differs =
      usual_cost_per_second_ > 0 && (is_faster ? speed > kClearFactor * usual_cost_per_second_
                                               : speed * kClearFactor < usual_cost_per_second_);
  if (!differs || is_faster != streak_.is_faster) {
    longest_pause_s_ = std::max(longest_pause_s_, streak_.longest_s);
    streak_ = {.is_faster = is_faster};
  }
  if (differs) {
    streak_.span.add(interval);
    ++streak_.intervals;
    streak_.longest_s = std::max(streak_.longest_s, interval.seconds);
  } else {
    longest_pause_s_ = std::max(longest_pause_s_, interval.seconds);
  }
  if (streak_.intervals >= kMinStreak && streak_.span.seconds >= 2 * longest_pause_s_) {
    average_ = streak_.span;
    longest_pause_s_ = std::exchange(streak_, {}).longest_s;
  }
  usual_cost_per_second_ = average_.rate().cost;
}

}  // namespace muster::roles::coordinator
