#include "roles/coordinator/state/load_times.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kBaseLoadTime = seconds(1800), kLongestStep = seconds(120);
constexpr uint64_t kUsualLoadBytesPerSecond = 20'000'000, kMinLoadBytesPerSecond = 1'000'000;
// Away for so long, a machine is asked to have the model ready as for the first time.
constexpr Duration kAnew = seconds(10);
constexpr Duration kLoadsLong = seconds(60);

}  // namespace

bool LoadTimes::is_slower_than(uint64_t bytes_per_second, Instant now,
                               const Patience& patience) const {
  const double elapsed = to_seconds(now - patience.since - kBaseLoadTime);
  return elapsed * static_cast<double>(bytes_per_second) >= static_cast<double>(model_bytes_);
}

bool LoadTimes::watch(Instant now, const std::string& name, bool has_enough_voters) {
  const bool is_new = !is_loading(name);
  Patience& patience = patience_[name];
  if (is_new || now - patience.watched >= kAnew) patience = {.since = now, .step_since = now};
  patience.watched = now;
  const bool is_too_slow =
      is_slower_than(kMinLoadBytesPerSecond, now, patience) ||
      (is_slower_than(kUsualLoadBytesPerSecond, now, patience) && has_enough_voters);
  const bool has_time = !is_too_slow && now < patience.step_since + kLongestStep;
  if (!has_time) patience_.erase(name);
  return !has_time;
}

void LoadTimes::note_step(Instant now, const std::string& name) {
  if (const auto found = patience_.find(name); found != patience_.end())
    found->second.step_since = now;
}

bool LoadTimes::loads_long(Instant now, const std::string& name) const {
  const auto found = patience_.find(name);
  return found != patience_.end() && now - found->second.since >= kLoadsLong;
}

bool LoadTimes::is_late(Instant now, const std::string& name) const {
  const auto found = patience_.find(name);
  return found != patience_.end() && is_slower_than(kUsualLoadBytesPerSecond, now, found->second);
}

}  // namespace muster::roles::coordinator
