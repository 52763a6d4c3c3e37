#include "roles/server/state/revisions.h"

#include "base/check.h"
#include "wire/short_id.h"

namespace muster::roles::server {

bool Revisions::is_pending(const std::string& job) const {
  return pending_.holds([&](const Revision& revision) { return revision.change.job == job; });
}

void Revisions::write(Revision revision, Effects& effects) {
  MUSTER_CHECK(!is_pending(revision.change.job));
  pending_.write(std::move(revision), effects);
}

std::optional<Revisions::Settled> Revisions::settle(Instant now, const Stored& stored,
                                                    Effects& effects) {
  auto known = pending_.settle(now, stored);
  if (!known) return std::nullopt;
  if (!known->row) return Settled();
  const Revision& revision = *known->row;
  const std::string& job = revision.change.job;
  const bool is_done = known->outcome == Outcome::kDone;
  effects.send.push_back({is_done ? revision.reply : revision.on_failure});
  if (!is_done) {
    effects.warn("job " + short_id(job) + " could not be changed: " + stored.why, {.job = job});
  } else if (!revision.change.removed.empty()) {
    effects.note("job " + short_id(job) + " has " + std::to_string(revision.change.removed.size()) +
                     " of its runs removed",
                 {.job = job});
  }
  return Settled{job, is_done && revision.drops_records};
}

}  // namespace muster::roles::server
