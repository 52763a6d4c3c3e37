#include "io/database/jobs/recount.h"

#include <algorithm>

#include "io/database/jobs/item_rows.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"
#include "wire/generation_limits.h"
#include "wire/results/item_marks.h"
#include "wire/results/revoked_votes.h"

namespace muster::io {
namespace {

// Adds the item to the task's counts and marks it, if revocation has left it with too few votes.
void recount_item(const std::set<std::string>& revoked, pb::ItemResult& item,
                  pb::TaskResult& task) {
  std::vector<std::string> voters = supporters_of(item);
  const size_t lost = std::erase_if(voters, [&](const auto& id) { return revoked.contains(id); });
  // Each revoked voter of a long text may have voted on its weakest segment.
  const size_t weakest = item.has_reused_from() && item.responses_size() == 1 &&
                                 item.responses(0).tokens() > wire::kSegmentTokens
                             ? item.reused_from().votes()
                             : item.segment_votes();
  const size_t left = weakest > 0 ? weakest - std::min(weakest, lost) : voters.size();
  if (lost == 0 || left >= task.wanted_votes()) return;
  item.set_marks(item.marks() | wire::item_mark::kBelow);
  task.set_items_revoked(task.items_revoked() + 1);
  task.set_least_votes(std::min(task.least_votes(), static_cast<uint32_t>(left)));
}

void forget_earlier_recount(pb::TaskResult& task) {
  if (task.items_revoked() == 0) return;
  wire::set_notes(wire::without_kind(wire::notes_of(task), pb::Note::REVOKED_VOTES), task);
  task.clear_items_revoked();
}

void recount_task(Connection& connection, const RunId& id, const std::set<std::string>& revoked,
                  pb::TaskResult& task) {
  soci::session& sql = connection.session();
  forget_earlier_recount(task);
  int64_t below = 0;
  for (uint32_t next = 0; next < task.items();) {
    auto chunks = read_chunks(sql, id.job, id.run, task.task(), next, next + 1);
    connection.got_on();
    ++next;
    if (!chunks || chunks->empty()) continue;  // Missing or damaged items keep their votes.
    auto& [chunk, at_ms] = chunks->front();
    next = std::max(next, chunk.first() + static_cast<uint32_t>(chunk.results_size()));
    const int64_t revoked_before = task.items_revoked();
    for (pb::ItemResult& item : *chunk.mutable_results()) {
      recount_item(revoked, item, task);
      if (wire::is_settled(item.marks()) && (item.marks() & wire::item_mark::kBelow) != 0) ++below;
    }
    if (task.items_revoked() > revoked_before) write_items(sql, {id.job, id.run, at_ms, chunk, {}});
  }
  task.set_items_below(std::max(task.items_below(), below));
  wire::prepend_revoked_votes_note(task);
}

}  // namespace

void recount_run(Connection& connection, const RunId& id) {
  soci::session& sql = connection.session();
  set_recounted(sql, id, true);
  const std::string of_run = " WHERE job = :job AND run = " + std::to_string(id.run);
  pb::JobRow row = lock_run(sql, id);
  if (!row.has_result() && !row.has_partial()) return;
  pb::JobResult& scores = row.has_result() ? *row.mutable_result() : *row.mutable_partial();
  const std::set<std::string> revoked = revoked_voters(sql, id.job, id.run);
  for (pb::TaskResult& task : *scores.mutable_tasks()) {
    recount_task(connection, id, revoked, task);
  }
  sql << "DELETE FROM results" + of_run, soci::use(id.job);
  write_row(sql, row);
}

pb::JobRow lock_run(soci::session& sql, const RunId& id) {
  const std::string of_run = " WHERE job = :job AND run = " + std::to_string(id.run);
  sql << "UPDATE jobs SET total = total" + of_run, soci::use(id.job);
  std::string text;
  sql << "SELECT row FROM jobs" + of_run, soci::use(id.job), soci::into(text);
  pb::JobRow row;
  return from_text(text, row) ? row : pb::JobRow();
}

}  // namespace muster::io
