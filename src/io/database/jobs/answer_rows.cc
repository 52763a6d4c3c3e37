#include "io/database/jobs/answer_rows.h"

#include <algorithm>
#include <map>
#include <string>

#include "base/digest.h"
#include "io/database/connection/execute_once.h"
#include "io/database/jobs/voter_rows.h"
#include "io/database/schema/message_text.h"
#include "wire/model/reuse_scope.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

constexpr int kAnswersPerQuery = 128;
constexpr size_t kMostAnswerReplyBytes = 768u << 10;

// The settled responses with the votes that support them, or nothing if fewer than two do.
pb::ItemResult reusable_part(const pb::ItemResult& result) {
  pb::ItemResult kept;
  for (const pb::ItemVote& vote : result.votes()) {
    if (!vote.agrees() || vote.late()) continue;
    pb::ItemVote& voter = *kept.add_votes();
    voter.set_machine(vote.machine());
    voter.set_owner(vote.owner());
    if (kept.votes_size() == 1) voter.set_numeric_class(vote.numeric_class());
  }
  const bool is_confirmed =
      wire::is_settled(result.marks()) && kept.votes_size() >= 2 && result.segment_votes() != 1;
  if (!is_confirmed || !Digest::from_bytes(result.request_digest())) return {};
  *kept.mutable_responses() = result.responses();
  kept.set_tolerance(result.tolerance());
  kept.set_segment_votes(result.segment_votes());
  kept.set_segment_owners(result.segment_owners());
  return kept;
}

struct StoredAnswer {
  pb::ItemResult result;
  bool has_revoked_vote = false;
};
using AnswersByDigest = std::map<std::string, StoredAnswer>;

// Where both a public and a private answer exist, the later one is taken.
AnswersByDigest read_answers(soci::session& sql, const RunId& asker, const wire::ReuseScope& scope,
                             const std::string& digest_list) {
  const std::string everyone = wire::ReuseScope::kEveryone;
  soci::rowset<soci::row> rows =
      (sql.prepare << "SELECT request_digest, result, job, CAST(run AS TEXT) FROM answers WHERE "
                      "model_key = :model AND "
                      "request_digest IN ("
                   << digest_list
                   << ") AND owner IN (:everyone, :submitter) AND NOT (job = :job AND run = "
                   << asker.run << ") ORDER BY at_ms",
       soci::use(scope.model), soci::use(everyone), soci::use(scope.submitter),
       soci::use(asker.job));
  std::map<std::pair<std::string, uint32_t>, std::set<std::string>> revoked_by_run;
  AnswersByDigest answers;
  for (const soci::row& stored : rows) {
    pb::ItemResult result;
    if (!from_text(stored.get<std::string>(1), result)) continue;
    const auto job = stored.get<std::string>(2);
    const auto run = static_cast<uint32_t>(std::stoul(stored.get<std::string>(3)));
    if (!revoked_by_run.contains({job, run})) {
      revoked_by_run[{job, run}] = revoked_voters(sql, job, run);
    }
    const std::set<std::string>& revoked = revoked_by_run[{job, run}];
    const bool has_revoked_vote =
        std::any_of(result.votes().begin(), result.votes().end(),
                    [&](const pb::ItemVote& vote) { return revoked.contains(vote.machine()); });
    answers[stored.get<std::string>(0)] = {std::move(result), has_revoked_vote};
  }
  return answers;
}

}  // namespace

void write_answers(soci::session& sql, const roles::SaveItems& save, const pb::ItemChunk& before) {
  if (save.reuse.model.empty()) return;
  // By digest, because one statement may not change a row twice and two items can be equal.
  std::map<std::string, std::string> texts;
  for (int i = 0; i < save.chunk.results_size(); ++i) {
    const pb::ItemResult& result = save.chunk.results(i);
    const pb::ItemResult kept = reusable_part(result);
    if (kept.votes().empty()) continue;
    const std::string text = to_text(kept);
    if (i < before.results_size() && to_text(reusable_part(before.results(i))) == text) continue;
    texts[to_hex(result.request_digest())] = text;
  }
  if (texts.empty()) return;

  // Digests and results are hexadecimal, so they can stand in the statement itself.
  std::string values;
  for (const auto& [digest, text] : texts) {
    values.append(values.empty() ? "('" : ", ('").append(digest).append("', '");
    values.append(text).append("')");
  }
  soci::statement statement(sql);
  statement.exchange(soci::use(save.reuse.model));
  statement.exchange(soci::use(save.reuse.audience));
  statement.exchange(soci::use(save.job));
  execute_once(statement,
               "INSERT INTO answers (model_key, owner, job, run, at_ms, request_digest, result) "
               "SELECT :model, :audience, :job, " +
                   std::to_string(save.run) + ", " + std::to_string(save.at_ms) +
                   ", column1, column2 FROM (VALUES " + values +
                   ") AS settled WHERE TRUE ON CONFLICT (model_key, request_digest, owner) DO "
                   "UPDATE SET job = excluded.job, run = excluded.run, at_ms = excluded.at_ms, "
                   "result = excluded.result");
}

void add_reused_voters(soci::session& sql, const pb::ItemChunk& before, roles::SaveItems& save) {
  if (save.reuse.model.empty()) return;
  std::vector<pb::ItemResult*> unknown;
  std::string list;
  for (int i = 0; i < save.chunk.results_size(); ++i) {
    pb::ItemResult& item = *save.chunk.mutable_results(i);
    if (!item.has_reused_from()) continue;
    auto& voters = *item.mutable_reused_from()->mutable_voters();
    if (i < before.results_size()) voters = before.results(i).reused_from().voters();
    if (!voters.empty()) continue;
    unknown.push_back(&item);
    list.append(list.empty() ? "'" : ", '").append(to_hex(item.request_digest())) += '\'';
  }
  if (unknown.empty()) return;
  AnswersByDigest answers = read_answers(sql, {save.job, save.run}, save.reuse, list);
  for (pb::ItemResult* item : unknown) {
    for (const pb::ItemVote& vote : answers[to_hex(item->request_digest())].result.votes()) {
      item->mutable_reused_from()->add_voters(vote.machine());
    }
  }
}

Result<pb::FindAnswersReply> find_answers(soci::session& sql, const pb::JobRow& row,
                                          const pb::FindAnswers& asked) {
  const wire::ReuseScope scope = wire::reuse_scope(row);
  const auto& digests = asked.request_digests();
  pb::FindAnswersReply reply;
  size_t bytes = 0;
  for (int begin = 0; begin < digests.size(); begin += kAnswersPerQuery) {
    const int end = std::min(digests.size(), begin + kAnswersPerQuery);
    std::string list;
    for (int i = begin; i < end; ++i) {
      MUSTER_TRY(const Digest digest, Digest::from_bytes(digests[i]));
      list.append(i == begin ? "'" : ", '").append(digest.hex()) += '\'';
    }
    const AnswersByDigest answers = read_answers(sql, {row.job(), row.run()}, scope, list);
    for (int i = begin; i < end; ++i) {
      const auto answer = answers.find(to_hex(digests[i]));
      if (answer != answers.end() && !answer->second.has_revoked_vote) {
        pb::ItemResult found = answer->second.result;
        found.set_request_digest(digests[i]);
        bytes += found.ByteSizeLong();
        if (bytes > kMostAnswerReplyBytes && !reply.found().empty()) return reply;
        *reply.add_found() = std::move(found);
      }
      reply.set_looked_up(static_cast<uint32_t>(i) + 1);
    }
  }
  return reply;
}

}  // namespace muster::io
