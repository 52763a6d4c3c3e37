#include "roles/server/item_writes.h"

#include <algorithm>

#include "base/check.h"
#include "base/digest.h"
#include "wire/envelope.h"
#include "wire/model/hidden_paths.h"
#include "wire/route.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

bool fits(const pb::JobRow& run, const pb::ItemChunk& chunk) {
  const auto& tasks = run.request().tasks();
  const bool is_of_run = std::find(tasks.begin(), tasks.end(), chunk.task()) != tasks.end();
  const uint64_t end = uint64_t{chunk.first()} + static_cast<uint64_t>(chunk.results_size());
  return is_of_run && chunk.results_size() > 0 && chunk.chunk() <= chunk.first() &&
         end <= chunk.items() && chunk.items() <= static_cast<uint64_t>(run.total_items()) &&
         Digest::from_bytes(chunk.task_digest()).has_value();
}

}  // namespace

ItemWrites::ChunkKey ItemWrites::key_of(const SaveItems& save) {
  return {save.job, save.run, save.chunk.task(), save.chunk.chunk()};
}

bool ItemWrites::has_room(const SaveItems& save, size_t limit) const {
  const auto of_job = of_job_.find(save.job);
  if (of_job == of_job_.end()) return true;
  const ChunkKey key = key_of(save);
  return of_job->second < limit &&
         !pending_.holds([&](const ItemsChange& change) { return key_of(change.save) == key; });
}

void ItemWrites::write(const pb::JobRow& run, const pb::CommitItems& commit, int64_t at_ms,
                       Effects& effects) {
  if (commit.has_begun() && pending_.size() >= kMostBefore) return;
  SaveItems save{run.job(), run.run(), at_ms, commit.has_begun() ? commit.begun() : commit.chunk(),
                 reuse_scope(run)};
  const size_t limit =
      wire::route_of(run.request()).streams_answers() ? kMaxOfOpenRun : kMostOfARun;
  if (!fits(run, save.chunk) || !has_room(save, limit)) return;
  for (pb::ItemResult& result : *save.chunk.mutable_results()) {
    if (!result.failure().empty()) result.set_failure(without_paths(result.failure(), run.model()));
  }
  pb::Envelope reply = envelope_to(address(pb::ROLE_COORDINATOR, run.coordinator()));
  pb::ItemsCommitted& committed = *reply.mutable_items_committed();
  *committed.mutable_key() = commit.key();
  committed.set_task(save.chunk.task());
  committed.set_chunk(save.chunk.chunk());
  committed.set_revision(commit.revision());
  ++of_job_[save.job];
  pending_.write(ItemsChange{std::move(save), std::move(reply)}, effects);
}

bool ItemWrites::settle(Instant now, const Stored& stored, Effects& effects,
                        const std::function<void(const SaveItems&)>& on_committed) {
  const auto settled = pending_.settle(now, stored);
  if (!settled) return false;
  if (!settled->row) return true;  // Written again until it is known.
  const auto of_job = of_job_.find(settled->row->save.job);
  if (--of_job->second == 0) of_job_.erase(of_job);
  const std::string& job = settled->row->save.job;
  if (settled->outcome == Outcome::kDone) {
    effects.send.push_back({settled->row->reply});
    forget_failure(job);
    if (on_committed) on_committed(settled->row->save);
  } else if (failures_.insert_or_assign(job, stored.why).second) {
    effects.warn("the answers of job " + short_id(job) + " cannot be stored: " + stored.why,
                 {.job = job});
  }
  return true;
}

std::string ItemWrites::failure(const std::string& job) const {
  const auto found = failures_.find(job);
  return found == failures_.end() ? "" : found->second;
}

void ItemWrites::check() const {
  size_t sum = 0;
  for (const auto& [job, count] : of_job_) {
    MUSTER_CHECK(count > 0 && count <= kMaxOfOpenRun);
    sum += count;
  }
  MUSTER_CHECK(sum == pending_.size());
}

}  // namespace muster::roles::server
