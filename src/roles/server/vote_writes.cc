#include "roles/server/vote_writes.h"

#include "base/digest.h"
#include "wire/envelope.h"
#include "wire/model/reuse_scope.h"

namespace muster::roles::server {

void VoteWrites::write(const pb::JobRow& run, const pb::CommitVotes& commit, Effects& effects) {
  const auto is_of_job = [&](const VotesChange& change) { return change.save.job == run.job(); };
  if (pending_.size() >= kMaxPending || pending_.holds(is_of_job)) return;
  // A message that was overtaken could replace a dispute by its first vote.
  const std::pair<uint64_t, uint64_t> version{commit.key().epoch(), commit.revision()};
  if (version < latest_[run.job()]) return;
  latest_[run.job()] = version;

  VotesChange change{{run.job(), run.run(), {}, wire::reuse_scope(run)},
                     envelope_to(address(pb::ROLE_COORDINATOR, run.coordinator()))};
  for (const pb::OpenVotes& part : commit.parts()) {
    if (Digest::from_bytes(part.request_digest())) change.save.parts.push_back(part);
  }
  *change.reply.mutable_votes_committed()->mutable_key() = commit.key();
  change.reply.mutable_votes_committed()->set_revision(commit.revision());
  pending_.write(std::move(change), effects);
}

bool VoteWrites::settle(Instant now, const Stored& stored, Effects& effects) {
  const auto settled = pending_.settle(now, stored);
  if (settled && settled->row && settled->outcome == Outcome::kDone)
    effects.send.push_back({settled->row->reply});
  return settled.has_value();
}

}  // namespace muster::roles::server
