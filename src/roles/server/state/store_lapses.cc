#include "roles/server/state/store_lapses.h"

#include <algorithm>

#include "base/probe.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

constexpr Duration kLapse = seconds(60);  // Out of the view; doubled by each further one.
constexpr Duration kProblemWait = seconds(30);
constexpr int kMostDoublings = 6;

}  // namespace

void StoreLapses::note_lapse(Instant now, const std::string& what, Effects& effects) {
  if (now < lapsed_until_) return;
  MUSTER_PROBE("a store that does not do its duty leaves the view");
  const int doublings = std::min(lapses_++, kMostDoublings);
  lapsed_until_ = now + kLapse * (1 << doublings);
  lapse_ = what;
  effects.warn("storage node " + short_id(machine_) + " " + what + "; it no longer stores answers",
               {.machine = machine_});
}

void StoreLapses::note_store_problem(Instant now, const std::string& problem) {
  const int before = std::min(store_problems_++, kMostDoublings);
  if (before > 0) lapsed_until_ = now + kProblemWait * (1 << before);
  lapse_ = "cannot store: " + problem;
}

void StoreLapses::end_lapse(Instant now) { lapsed_until_ = now; }

void StoreLapses::forgive() {
  lapses_ = 0;
  lapsed_until_ = {};
}

std::string StoreLapses::lapse_of() const {
  return lapses_ == 0 ? "" : "as a storage node it " + lapse_;
}

}  // namespace muster::roles::server
