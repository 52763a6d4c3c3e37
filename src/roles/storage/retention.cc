#include "roles/storage/retention.h"

#include <algorithm>
#include <iterator>

#include "base/probe.h"
#include "wire/envelope.h"

namespace muster::roles::storage {

std::set<wire::RunKey> Retention::drop_unlisted(const std::vector<pb::LiveJob>& listed,
                                                WriteId& next_write, Effects& effects) {
  if (is_dropping() || on_disk_.empty()) return {};
  std::vector<wire::RunKey> kept;
  kept.reserve(listed.size());
  for (const pb::LiveJob& run : listed) kept.push_back(wire::run_key(run));
  std::set_difference(on_disk_.begin(), on_disk_.end(), kept.begin(), kept.end(),
                      std::inserter(dropping_, dropping_.end()));
  if (dropping_.empty()) return {};
  MUSTER_PROBE("records of runs that are over are dropped");
  for (const wire::RunKey& run : dropping_) on_disk_.erase(run);
  write_ = next_write++;
  effects.writes.push_back({write_, KeepRuns{std::move(kept)}});
  return dropping_;
}

bool Retention::settle(const Stored& stored) {
  if (!is_dropping() || stored.id != write_) return false;
  if (stored.outcome != Outcome::kDone) on_disk_.merge(dropping_);
  dropping_.clear();
  write_ = 0;
  return true;
}

// The message has the number 0, so it cannot replace a problem that DiskHealth has reported.
void Retention::ask_for_list(Instant now, const pb::PoolState& state, Effects& effects) {
  if (on_disk_.empty() || !state.has_lists_kept() || state.lists_kept()) return;
  if (!asking_.begin(now, effects)) return;
  pb::Envelope ask = envelope_to_server();
  ask.mutable_store_state()->set_holds_records(true);
  effects.send.push_back({std::move(ask)});
}

}  // namespace muster::roles::storage
