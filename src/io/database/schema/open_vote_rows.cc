#include "io/database/schema/open_vote_rows.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/digest.h"
#include "io/database/connection/dialect.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/packed_chunk.h"
#include "io/database/schema/rows.h"
#include "muster/v1/pages.pb.h"
#include "roles/open_votes.h"

namespace muster::io {
namespace {

// Texts have a row of their own, so that a further vote does not write them again.
constexpr const char* kVotesRow = "'votes'";
constexpr const char* kTextsRow = "'texts'";

std::string model_literal(soci::session& sql, const std::string& model) {
  return binary_literal(sql, from_hex(model).value_or(model));
}

std::string where_items_are(soci::session& sql, const std::string& model,
                            const std::vector<std::string>& digests) {
  std::string list;
  for (const std::string& digest : digests)
    list.append(list.empty() ? "" : ", ").append(binary_literal(sql, digest));
  return " FROM open_votes WHERE model_key = " + model_literal(sql, model) +
         " AND request_digest IN (" + list + ")";
}

}  // namespace

void write_open_votes(soci::session& sql, const std::string& model, const wire::RunKey& run,
                      const std::vector<pb::OpenVotes>& parts) {
  // Two items can be equal, and a statement changes a row once. A dispute takes precedence.
  std::map<std::pair<std::string, uint32_t>, const pb::OpenVotes*> distinct;
  for (const pb::OpenVotes& part : parts) {
    const pb::OpenVotes*& chosen = distinct[{part.request_digest(), part.segment()}];
    if (chosen == nullptr || !chosen->is_disputed()) chosen = &part;
  }
  std::string values;
  const auto add_row = [&](const pb::OpenVotes& part, const char* kind, const std::string& data) {
    values.append(values.empty() ? "(" : ", (")
        .append(binary_literal(sql, part.request_digest()) + ", " + std::to_string(part.segment()) +
                ", " + kind + ", " + binary_literal(sql, data) + ")");
  };
  for (const auto& [key, part] : distinct) {
    pb::OpenVotes votes = *part, texts;
    texts.mutable_texts()->Swap(votes.mutable_texts());
    add_row(*part, kVotesRow, votes.SerializeAsString());
    if (!texts.texts().empty()) add_row(*part, kTextsRow, pack_message(texts).SerializeAsString());
  }
  if (values.empty()) return;
  sql << "INSERT INTO open_votes (model_key, request_digest, job, run, segment, kind, data) SELECT "
      << model_literal(sql, model) << ", column1, :job, " << run.run
      << ", column2, column3, column4 FROM (VALUES " << values
      << ") AS parts WHERE TRUE ON CONFLICT (model_key, request_digest, job, run, segment, kind) "
         "DO UPDATE SET data = excluded.data",
      soci::use(run.job);
}

std::map<std::string, OpenVotesByRun> read_open_votes(soci::session& sql, const std::string& model,
                                                      const std::vector<std::string>& digests) {
  std::string job, data;
  long long run = 0;
  soci::statement rows = (sql.prepare << "SELECT job, run, " << hex_column(sql, "data")
                                      << where_items_are(sql, model, digests)
                                      << " AND kind = " << kVotesRow << " ORDER BY segment",
                          soci::into(job), soci::into(run), soci::into(data));
  rows.execute();
  std::map<std::string, OpenVotesByRun> found;
  while (rows.fetch()) {
    pb::OpenVotes part;
    if (!from_text(data, part)) continue;
    OpenVotesByRun& runs = found[part.request_digest()];
    runs[{job, static_cast<uint32_t>(run)}].push_back(std::move(part));
  }
  return found;
}

PartiesByRun parties_to_disputes(soci::session& sql, const std::string& model, int64_t since_ms) {
  std::string job, data;
  long long run = 0;
  soci::statement rows =
      (sql.prepare << "SELECT v.job, v.run, " << hex_column(sql, "data")
                   << " FROM open_votes AS v JOIN jobs ON jobs.job = v.job AND jobs.run = v.run "
                      "WHERE model_key = "
                   << model_literal(sql, model) << " AND kind = " << kVotesRow
                   << " AND (ended_ms >= " << since_ms << " OR state NOT IN "
                   << list_of_what_is_over() << ")",
       soci::into(job), soci::into(run), soci::into(data));
  rows.execute();
  PartiesByRun parties;
  while (rows.fetch()) {
    pb::OpenVotes part;
    if (!from_text(data, part) || !part.is_disputed()) continue;
    auto& machines = parties[{job, static_cast<uint32_t>(run)}];
    for (const pb::StoredVote& vote : part.votes()) machines.insert(vote.machine());
  }
  return parties;
}

void read_open_texts(soci::session& sql, const std::string& model, const wire::RunKey& run,
                     pb::OpenVotes& part) {
  const auto has_text = [](const pb::StoredVote& vote) { return !vote.text_digest().empty(); };
  if (std::ranges::none_of(part.votes(), has_text)) return;
  std::string data;
  sql << "SELECT " << hex_column(sql, "data")
      << where_items_are(sql, model, {part.request_digest()})
      << " AND job = :job AND run = " << run.run << " AND segment = " << part.segment()
      << " AND kind = " << kTextsRow,
      soci::use(run.job), soci::into(data);
  pb::PackedMessage packed;
  pb::OpenVotes texts;
  if (sql.got_data() && from_text(data, packed) && unpack_message(packed, texts))
    part.mutable_texts()->Swap(texts.mutable_texts());
}

void erase_open_votes(soci::session& sql, const std::string& model, const wire::RunKey& run,
                      const std::vector<std::string>& digests) {
  sql << "DELETE" << where_items_are(sql, model, digests)
      << " AND job = :job AND run = " << run.run,
      soci::use(run.job);
}

void erase_old_open_votes(soci::session& sql, int64_t ended_before_ms) {
  sql << "DELETE FROM open_votes WHERE EXISTS (SELECT 1 FROM jobs WHERE jobs.job = open_votes.job "
         "AND jobs.run = open_votes.run AND ended_ms < "
      << ended_before_ms << " AND state IN " << list_of_what_is_over() << ")";
}

void create_open_votes(soci::session& sql) {
  sql << table_definition(
      sql,
      "CREATE TABLE open_votes (model_key BLOB NOT NULL, request_digest BLOB NOT NULL, "
      "job TEXT NOT NULL, run BIGINT NOT NULL, segment BIGINT NOT NULL, kind TEXT NOT NULL, "
      "data BLOB NOT NULL, PRIMARY KEY (model_key, request_digest, job, run, segment, kind))");
}

void convert_unfinished_answers(soci::session& sql) {
  std::string model, job, task;
  long long run = 0, chunk = 0;
  std::vector<std::tuple<std::string, std::string, long long, std::string, long long>> listed;
  {
    soci::statement rows =
        (sql.prepare << "SELECT DISTINCT " << hex_column(sql, "model_key")
                     << ", job, run, task, chunk FROM answers WHERE owner LIKE '0:%'",
         soci::into(model), soci::into(job), soci::into(run), soci::into(task), soci::into(chunk));
    rows.execute();
    while (rows.fetch()) listed.emplace_back(model, job, run, task, chunk);
  }
  for (const auto& entry : listed) {
    std::tie(model, job, run, task, chunk) = entry;
    std::string data;
    sql << "SELECT " << hex_column(sql, "data")
        << " FROM item_blobs WHERE job = :job AND run = " << run
        << " AND task = :task AND chunk = " << chunk,
        soci::use(job), soci::use(task), soci::into(data);
    // No lookup could use a damaged row either.
    pb::ItemChunk items = unpack_chunk(sql, from_hex(data).value_or("")).value_or(pb::ItemChunk());
    write_open_votes(sql, model, {job, static_cast<uint32_t>(run)},
                     roles::take_unfinished_answers(items));
  }
  sql << "DELETE FROM answers WHERE owner LIKE '0:%'";
  sql << "DELETE FROM item_blobs WHERE first < 0";
}

}  // namespace muster::io
