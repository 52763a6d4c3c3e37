#include "io/database/jobs/item_rows.h"

#include <algorithm>

#include "base/digest.h"
#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/share_rows.h"
#include "io/database/jobs/voter_rows.h"
#include "io/database/schema/open_vote_rows.h"
#include "io/database/schema/schema.h"
#include "roles/kept_items.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

std::string marks_of(const pb::ItemChunk& chunk) {
  std::string marks;
  for (const pb::ItemResult& result : chunk.results()) marks += wire::to_mark(result.marks());
  return marks;
}

// Numbers stand in the statement itself: so SUBSTR gets whole numbers from either kind of database.
void write_marks(soci::session& sql, const roles::SaveItems& save) {
  const pb::ItemChunk& chunk = save.chunk;
  const std::string digest = to_hex(chunk.task_digest()), marks = marks_of(chunk);
  for (size_t done = 0; done < marks.size();) {
    const size_t part = (chunk.first() + done) / kMarksPerPart;
    const size_t offset = (chunk.first() + done) % kMarksPerPart;
    const std::string piece = marks.substr(done, kMarksPerPart - offset);
    std::string fresh = std::string(offset, wire::kOpenItem) + piece;
    fresh.resize(std::min(kMarksPerPart, chunk.items() - part * kMarksPerPart), wire::kOpenItem);
    // The task of an open job grows, so the stored marks may end before the piece begins.
    const std::string padding(offset + 1, wire::kOpenItem);
    sql << "INSERT INTO item_marks (job, run, task, part, task_digest, items, marks) VALUES (:job, "
        << save.run << ", :task, " << part << ", :digest, " << chunk.items()
        << ", :fresh) ON CONFLICT (job, run, task, part) DO UPDATE SET items = CASE WHEN "
           "excluded.items > item_marks.items THEN excluded.items ELSE item_marks.items END, "
           "marks = SUBSTR(item_marks.marks || :padding, 1, "
        << offset << ") || :piece || SUBSTR(item_marks.marks, " << offset + piece.size() + 1 << ")",
        soci::use(save.job), soci::use(chunk.task()), soci::use(digest), soci::use(fresh),
        soci::use(padding), soci::use(piece);
    done += piece.size();
  }
}

std::vector<std::string> settled_digests(const pb::ItemChunk& chunk) {
  std::vector<std::string> digests;
  for (const pb::ItemResult& item : chunk.results()) {
    if (wire::is_settled(item.marks()) && !item.request_digest().empty())
      digests.push_back(item.request_digest());
  }
  return digests;
}

}  // namespace

void write_votes(soci::session& sql, const roles::SaveVotes& save) {
  if (save.reuse.model.empty()) return;
  write_voters(sql, save);
  write_open_votes(sql, save.reuse.model, {save.job, save.run}, save.parts);
}

void write_items(soci::session& sql, const roles::SaveItems& said) {
  roles::SaveItems save = said;
  const auto settled = settled_digests(save.chunk);
  if (!settled.empty()) erase_open_votes(sql, save.reuse.model, {save.job, save.run}, settled);

  const pb::ItemChunk before =
      read_chunk(sql, {save.job, save.run, save.chunk.task(), save.chunk.chunk()});
  const bool may_repeat_own =
      std::ranges::any_of(save.chunk.results(), &pb::ItemResult::has_reused_from);
  save.chunk = roles::kept_items(
      before, save,
      may_repeat_own ? revoked_voters(sql, save.job, save.run) : std::set<std::string>());
  add_reused_voters(sql, before, save);
  write_voters(sql, save);
  write_answers(sql, save, before);
  write_marks(sql, save);
  write_shares(sql, save);
  write_chunk(sql, save);
}

std::vector<pb::TaskMarks> read_marks(soci::session& sql, const std::string& job, uint32_t run) {
  std::vector<pb::TaskMarks> tasks;
  soci::rowset<soci::row> rows = (sql.prepare << "SELECT task, task_digest, items, part, marks "
                                                 "FROM item_marks WHERE job = :job AND run = "
                                              << run << " ORDER BY task, part",
                                  soci::use(job));
  for (const soci::row& row : rows) {
    const auto name = row.get<std::string>(0), part = row.get<std::string>(4);
    if (tasks.empty() || tasks.back().task() != name) {
      pb::TaskMarks& task = tasks.emplace_back();
      task.set_task(name);
      task.set_task_digest(from_hex(row.get<std::string>(1)).value_or(""));
    }
    std::string& marks = *tasks.back().mutable_marks();
    const auto items = static_cast<size_t>(row.get<long long>(2));
    if (items > marks.size()) marks.resize(items, wire::kOpenItem);
    const size_t begin = static_cast<size_t>(row.get<long long>(3)) * kMarksPerPart;
    if (begin < marks.size()) marks.replace(begin, part.size(), part);
  }
  return tasks;
}

}  // namespace muster::io
