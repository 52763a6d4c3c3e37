#include "io/database/jobs/answer_rows.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"
#include "io/database/connection/dialect.h"
#include "io/database/jobs/chunk_rows.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/open_answers.h"
#include "io/database/jobs/voter_rows.h"
#include "roles/open_votes.h"
#include "roles/stored_answers.h"
#include "wire/model/reuse_scope.h"
#include "wire/model/text_cuts.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

constexpr int kAnswersPerQuery = 128;
constexpr size_t kMaxChunksPerLookup = 128;  // Bounds the time and memory of one call.

enum class AnswerKind { kNone, kSingleVote, kConfirmed, kCutByCache };

using roles::supports_answer;

AnswerKind answer_kind(const pb::ItemResult& item) {
  if (!roles::is_new_answer(item)) return AnswerKind::kNone;
  if (std::ranges::any_of(item.responses(), wire::is_cut_by_cache)) return AnswerKind::kCutByCache;
  const bool is_confirmed =
      std::ranges::count_if(item.votes(), supports_answer) >= 2 && item.segment_votes() != 1;
  return is_confirmed ? AnswerKind::kConfirmed : AnswerKind::kSingleVote;
}

// A key of their own keeps such answers from other researchers, and from replacing confirmed ones.
std::string single_vote_owner(const wire::ReuseScope& scope) { return "1:" + scope.submitter; }

std::string model_key_literal(soci::session& sql, const wire::ReuseScope& scope) {
  return binary_literal(sql, from_hex(scope.model).value_or(scope.model));
}

// The table has no index by job, so the model's key narrows the search.
std::string answers_of_run(soci::session& sql, const pb::JobRow& run) {
  return " FROM answers WHERE model_key = " + model_key_literal(sql, wire::reuse_scope(run)) +
         " AND job = :job AND run = " + std::to_string(run.run());
}

// The stored answers that are in a run's scope. It reads each chunk once.
class StoredAnswers {
 public:
  struct Answer {
    const pb::ItemResult* item = nullptr;  // Null if there is none. It lives as long as this class.
    bool has_revoked_vote = false;
    long long at_ms = 0;
    bool is_own = false;
    wire::RunKey run{};
    [[nodiscard]] bool is_usable() const { return item != nullptr && !has_revoked_vote; }
  };

  // `own` is the run that asks.
  StoredAnswers(soci::session& sql, wire::ReuseScope scope, RunId own = {}, bool only_own = false)
      : sql_(sql), own_(std::move(own)), only_own_(only_own), scope_(std::move(scope)) {}

  // Prepares find() for these digests, of which there is at least one. Where both a public and a
  // private answer exist, the later one is taken.
  void locate(const std::vector<std::string>& digests) {
    std::string list;
    for (const std::string& one : digests)
      list += (list.empty() ? "" : ", ") + binary_literal(sql_, one);
    const std::string everyone = wire::ReuseScope::kEveryone, single = single_vote_owner(scope_);
    std::string digest, owner, job, task;
    long long run = 0, chunk = 0, at_ms = 0;
    soci::statement rows =
        (sql_.prepare << "SELECT " << hex_column(sql_, "request_digest")
                      << ", owner, job, run, task, chunk, at_ms FROM answers WHERE model_key = "
                      << model_key_literal(sql_, scope_) << " AND request_digest IN (" << list
                      << ") AND owner IN (:everyone, :submitter, :single) ORDER BY at_ms",
         soci::use(everyone), soci::use(scope_.submitter), soci::use(single), soci::into(digest),
         soci::into(owner), soci::into(job), soci::into(run), soci::into(task), soci::into(chunk),
         soci::into(at_ms));
    rows.execute();
    while (rows.fetch()) {
      const Location location{{job, static_cast<uint32_t>(run), task, static_cast<uint32_t>(chunk)},
                              at_ms};
      if (only_own_ && !is_own(location.chunk)) continue;
      const AnswerKind kind = owner == single ? AnswerKind::kSingleVote : AnswerKind::kConfirmed;
      locations_[{digest, kind}] = location;
    }
  }

  // A single vote stands in for a revoked answer only if it is newer, since it may have been
  // outvoted.
  Answer find(const std::string& digest, bool accepts_single_vote = true) {
    Answer confirmed = read(digest, AnswerKind::kConfirmed);
    if (confirmed.is_usable() || !accepts_single_vote) return confirmed;
    const Answer single = read(digest, AnswerKind::kSingleVote);
    return single.item != nullptr && single.at_ms >= confirmed.at_ms ? single : confirmed;
  }

  [[nodiscard]] size_t chunks_read() const { return chunks_.size(); }

 private:
  struct Location {
    ChunkId chunk;
    long long at_ms = 0;
  };
  struct Chunk {
    pb::ItemChunk items;
    std::set<std::string> revoked;
  };

  [[nodiscard]] bool is_own(const ChunkId& id) const {
    return id.job == own_.job && id.run == own_.run;
  }

  Answer read(const std::string& digest, AnswerKind kind) {
    const auto location = locations_.find({to_hex(digest), kind});
    if (location == locations_.end()) return {};
    const ChunkId& id = location->second.chunk;
    if (!chunks_.contains(id))
      chunks_[id] = {read_chunk(sql_, id), revoked_voters(sql_, id.job, id.run)};
    const Chunk& chunk = chunks_[id];
    const auto is_revoked = [&](const pb::ItemVote& vote) {
      return supports_answer(vote) && chunk.revoked.contains(vote.machine());
    };
    for (const pb::ItemResult& item : chunk.items.results()) {
      if (item.request_digest() != digest || answer_kind(item) < kind) continue;
      return {&item,
              std::ranges::any_of(item.votes(), is_revoked),
              location->second.at_ms,
              is_own(id),
              {id.job, id.run}};
    }
    return {};
  }

  soci::session& sql_;
  RunId own_;
  bool only_own_;
  wire::ReuseScope scope_;
  std::map<std::pair<std::string, AnswerKind>, Location> locations_;  // By hexadecimal digest.
  std::map<ChunkId, Chunk> chunks_;
};

// The run's own open votes include those that it has taken from other runs, so they come before a
// single vote. So does another run's dispute.
std::optional<pb::ItemResult> best_answer(const StoredAnswers::Answer& settled, OpenAnswers& open,
                                          const std::string& digest) {
  std::optional<pb::ItemResult> answer;
  if (settled.is_usable()) answer = roles::reusable_part(*settled.item, settled.is_own);
  const bool is_confirmed = answer && answer_kind(*settled.item) == AnswerKind::kConfirmed;
  if (is_confirmed && settled.is_own) return answer;
  std::optional<OpenAnswers::Settled> where;
  if (answer) where = {settled.run, is_confirmed ? settled.at_ms : 0};
  pb::ItemResult found = open.find(digest, where);
  if (is_confirmed && !has_dispute(found)) return answer;
  if (found.open_votes().empty()) {
    // An answer with dissent is a dispute itself, which must not be forgotten.
    if (!answer || settled.is_own || !answer->dissent().empty()) return answer;
    const auto is_doubted = [&](const pb::ItemVote& vote) {
      return open.is_doubted(vote.machine(), settled.run);
    };
    return std::ranges::any_of(answer->votes(), is_doubted) ? std::nullopt : answer;
  }
  if (answer && !is_confirmed) found.mutable_dissent()->Swap(answer->mutable_dissent());
  return found;
}

void write_answers_of_kind(soci::session& sql, const roles::SaveItems& save,
                           const pb::ItemChunk& before, AnswerKind kind, const std::string& owner) {
  std::set<std::string> digests;  // Two items can be equal, and a statement changes a row once.
  std::string values;
  for (int i = 0; i < save.chunk.results_size(); ++i) {
    const pb::ItemResult& item = save.chunk.results(i);
    const bool is_listed = i < before.results_size() && answer_kind(before.results(i)) == kind;
    if (answer_kind(item) != kind || is_listed || !digests.insert(item.request_digest()).second)
      continue;
    values += (values.empty() ? "(" : ", (") + binary_literal(sql, item.request_digest()) + ")";
  }
  if (values.empty()) return;
  sql << "INSERT INTO answers (model_key, request_digest, owner, job, run, task, chunk, at_ms) "
         "SELECT "
      << model_key_literal(sql, save.reuse) << ", column1, :owner, :job, " << save.run
      << ", :task, " << save.chunk.chunk() << ", " << save.at_ms << " FROM (VALUES " << values
      << ") AS settled WHERE TRUE ON CONFLICT (model_key, request_digest, owner) DO UPDATE SET "
         "job = excluded.job, run = excluded.run, task = excluded.task, chunk = excluded.chunk, "
         "at_ms = excluded.at_ms",
      soci::use(owner), soci::use(save.job), soci::use(save.chunk.task());
}

}  // namespace

void write_answers(soci::session& sql, const roles::SaveItems& save, const pb::ItemChunk& before) {
  if (save.reuse.model.empty()) return;
  write_answers_of_kind(sql, save, before, AnswerKind::kConfirmed, save.reuse.audience);
  write_answers_of_kind(sql, save, before, AnswerKind::kSingleVote, single_vote_owner(save.reuse));
  write_answers_of_kind(sql, save, before, AnswerKind::kCutByCache, kOwnerOfCutTexts);
}

void erase_answers(soci::session& sql, const pb::JobRow& run) {
  sql << "DELETE" << answers_of_run(sql, run), soci::use(run.job());
}

void restrict_answers(soci::session& sql, const pb::JobRow& run) {
  const wire::ReuseScope scope = wire::reuse_scope(run);
  const std::string single = single_vote_owner(scope);
  // Cut texts serve nobody.
  const std::string settled = answers_of_run(sql, run) + " AND owner <> '" + kOwnerOfCutTexts + "'";
  sql << "INSERT INTO answers (model_key, request_digest, owner, job, run, task, chunk, at_ms) "
         "SELECT model_key, request_digest, CASE WHEN owner LIKE '1%' THEN :single ELSE :audience "
         "END, job, run, task, chunk, at_ms"
      << settled << " ON CONFLICT DO NOTHING",
      soci::use(single), soci::use(scope.audience), soci::use(run.job());
  sql << "DELETE" << settled << " AND owner NOT IN (:single, :audience)", soci::use(run.job()),
      soci::use(single), soci::use(scope.audience);
}

void add_reused_voters(soci::session& sql, const pb::ItemChunk& before, roles::SaveItems& save) {
  if (save.reuse.model.empty()) return;
  std::vector<pb::ItemResult*> unknown;
  std::vector<std::string> digests;
  for (int i = 0; i < save.chunk.results_size(); ++i) {
    pb::ItemResult& item = *save.chunk.mutable_results(i);
    if (!item.has_reused_from()) continue;
    auto& voters = *item.mutable_reused_from()->mutable_voters();
    if (i < before.results_size()) voters = before.results(i).reused_from().voters();
    if (!voters.empty()) continue;
    unknown.push_back(&item);
    digests.push_back(item.request_digest());
  }
  if (unknown.empty()) return;
  StoredAnswers answers(sql, save.reuse);
  answers.locate(digests);
  for (pb::ItemResult* item : unknown) {
    const auto answer = answers.find(item->request_digest(), item->reused_from().votes() < 2);
    if (answer.item == nullptr) continue;
    for (const std::string& machine : supporters_of(*answer.item)) {
      item->mutable_reused_from()->add_voters(machine);
    }
  }
}

Result<pb::FindAnswersReply> find_answers(soci::session& sql, const pb::JobRow& row,
                                          const pb::FindAnswers& asked, AnswerSource source) {
  const auto& digests = asked.request_digests();
  for (const std::string& digest : digests) MUSTER_TRY_STATUS(Digest::from_bytes(digest));
  const RunId own = source == AnswerSource::kOtherDatabase ? RunId() : RunId{row.job(), row.run()};
  const bool only_own = source == AnswerSource::kOwnRun || row.request().force();
  StoredAnswers answers(sql, wire::reuse_scope(row), own, only_own);
  OpenAnswers open(sql, wire::reuse_scope(row), {own.job, own.run}, only_own);
  pb::FindAnswersReply reply;
  size_t bytes = 0;
  for (int i = 0; i < digests.size() && answers.chunks_read() < kMaxChunksPerLookup; ++i) {
    if (i % kAnswersPerQuery == 0) {
      const std::vector<std::string> next(
          digests.begin() + i, digests.begin() + std::min(digests.size(), i + kAnswersPerQuery));
      answers.locate(next);
      open.locate(next);
    }
    const auto settled = answers.find(digests[i]);
    if (auto best = best_answer(settled, open, digests[i])) {
      pb::ItemResult& found = *best;
      bytes += found.ByteSizeLong();
      if (bytes > kMostAnswerReplyBytes && !reply.found().empty()) return reply;
      *reply.add_found() = std::move(found);
    }
    reply.set_looked_up(static_cast<uint32_t>(i) + 1);
  }
  return reply;
}

bool may_be_contradicted(soci::session& sql, const pb::JobRow& run) {
  const wire::ReuseScope scope = wire::reuse_scope(run);
  const std::string everyone = wire::ReuseScope::kEveryone;
  std::string job;
  long long number = 0;
  soci::statement rows =
      (sql.prepare << "SELECT DISTINCT job, run FROM answers WHERE model_key = "
                   << model_key_literal(sql, scope) << " AND at_ms >= " << run.accepted_at_ms()
                   << " AND owner IN (:everyone, :submitter)",
       soci::use(everyone), soci::use(scope.submitter), soci::into(job), soci::into(number));
  rows.execute();
  std::set<wire::RunKey> later;
  while (rows.fetch()) later.insert({job, static_cast<uint32_t>(number)});
  later.erase(wire::run_key(run));
  const auto has_disagreed = [](char mark) {
    return (wire::marks_of(mark) & wire::item_mark::kDisagreed) != 0;
  };
  for (const wire::RunKey& other : later) {
    for (const pb::TaskMarks& task : read_marks(sql, other.job, other.run)) {
      if (std::ranges::any_of(task.marks(), has_disagreed)) return true;
    }
  }
  return has_later_dispute(sql, run);
}

}  // namespace muster::io
