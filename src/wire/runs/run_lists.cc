#include "wire/runs/run_lists.h"

#include <set>
#include <string>

namespace muster::wire {

RunLists::Outcome RunLists::complete(pb::PoolState& state) {
  if (state.revision() < revision_) return Outcome::kLate;
  if (state.changes_since() > revision_) return Outcome::kLacksBase;
  if (state.changes_since() != 0) {
    std::set<std::string> changed(state.gone().begin(), state.gone().end());
    for (const pb::LiveJob& run : state.live()) changed.insert(run.job());
    for (const pb::LiveJob& run : state.kept()) changed.insert(run.job());
    for (const pb::LiveJob& run : live_) {
      if (!changed.contains(run.job())) *state.add_live() = run;
    }
    for (const pb::LiveJob& run : kept_) {
      if (!changed.contains(run.job())) *state.add_kept() = run;
    }
    state.clear_changes_since();
    state.clear_gone();
  }
  revision_ = state.revision();
  live_ = state.live();
  kept_ = state.kept();
  return Outcome::kWhole;
}

}  // namespace muster::wire
