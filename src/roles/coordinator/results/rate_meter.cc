#include "roles/coordinator/results/rate_meter.h"

#include <cmath>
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
  squared_excess_ *= decay;
  scattered_seconds_ *= decay;
  if (step.work.cost > 0 && interval_.seconds >= kMinIntervalSeconds) end_interval();
}

void RateMeter::end_interval() {
  constexpr double kClearFactor = 1.25;
  constexpr int kMinStreak = 3;
  // In standard deviations. A job repeats this test thousands of times, on skewed data.
  constexpr double kMinSurprise = 6;
  const Span interval = std::exchange(interval_, {});
  const double usual = std::exchange(usual_cost_per_second_, average_.rate().cost);
  if (usual <= 0) return;
  const double speed = interval.rate().cost;
  const double excess = (speed - usual) * interval.seconds;
  const bool is_faster = speed > usual;
  const bool differs = is_faster ? speed > kClearFactor * usual : speed * kClearFactor < usual;
  if (!differs || is_faster != streak_.is_faster) {
    squared_excess_ += streak_.squared_excess;
    scattered_seconds_ += streak_.span.seconds;
    streak_ = {.is_faster = is_faster};
  }
  if (!differs) {
    squared_excess_ += excess * excess;
    scattered_seconds_ += interval.seconds;
    return;
  }
  streak_.span.add(interval);
  ++streak_.intervals;
  streak_.excess += excess;
  streak_.squared_excess += excess * excess;
  if (streak_.intervals < kMinStreak || scattered_seconds_ <= 0) return;
  const double scatter = std::sqrt(squared_excess_ / scattered_seconds_ * streak_.span.seconds);
  if (std::abs(streak_.excess) <= kMinSurprise * scatter) return;
  average_ = std::exchange(streak_, {}).span;
  usual_cost_per_second_ = average_.rate().cost;
}

}  // namespace muster::roles::coordinator
