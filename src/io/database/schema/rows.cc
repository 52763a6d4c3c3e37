#include "io/database/schema/rows.h"

#include <algorithm>
#include <cmath>

#include "base/digest.h"
#include "base/printable.h"
#include "io/database/connection/execute_once.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/person_keys.h"
#include "io/database/schema/private_jobs.h"
#include "io/database/schema/submitter_rows.h"
#include "roles/database.h"
#include "wire/job_state.h"
#include "wire/pool_role.h"
#include "wire/results/document_count.h"
#include "wire/results/group_scores.h"
#include "wire/route.h"
#include "wire/wide_job.h"

namespace muster::io {
namespace {

constexpr size_t kMostShown = 2000;

// Text as both databases keep it: UTF-8, and without a NUL, at which PostgreSQL would cut it.
std::string shown(const std::string& text) { return printable(text, kMostShown); }

std::string tasks_of(const pb::JobRequest& request) {
  std::string tasks;
  for (const std::string& task : request.tasks()) tasks += (tasks.empty() ? "" : ",") + shown(task);
  return tasks;
}

void write_abridged(soci::session& sql, const pb::JobRow& row) {
  const std::string text = to_text(wire::abridged(row));
  const long long run = row.run();
  sql << "INSERT INTO abridged_jobs (job, run, row) VALUES (:job, :run, :row) "
         "ON CONFLICT (job, run) DO UPDATE SET row = excluded.row",
      soci::use(row.job()), soci::use(run), soci::use(text);
}

void write_result(soci::session& sql, const pb::JobRow& row, const pb::TaskResult& task,
                  const pb::Metric& metric) {
  if (!std::isfinite(metric.value())) return;  // No number, in SQL neither.
  const std::string &job = row.job(), name = shown(task.task()), word = shown(metric.name()),
                    version = shown(task.version()), note = shown(task.note());
  const auto run = static_cast<long long>(row.run());
  double value = metric.value(), error = metric.stderr();
  soci::indicator is_known =
      metric.has_stderr() && std::isfinite(error) ? soci::i_ok : soci::i_null;
  const long long shots = task.num_fewshot(), items = wire::document_count(task),
                  documents = task.documents(), votes = task.least_votes(),
                  wanted = task.wanted_votes(), below = task.items_below();
  sql << "INSERT INTO results (job, run, task, metric, version, shots, value, stderr, n, "
         "documents, votes, wanted, items_below, note) VALUES (:job, :run, :task, :metric, "
         ":version, :shots, :value, :stderr, :n, :documents, :votes, :wanted, :below, :note) "
         "ON CONFLICT (job, run, task, metric) DO NOTHING",
      soci::use(job), soci::use(run), soci::use(name), soci::use(word), soci::use(version),
      soci::use(shots), soci::use(value), soci::use(error, is_known), soci::use(items),
      soci::use(documents), soci::use(votes), soci::use(wanted), soci::use(below), soci::use(note);
}

}  // namespace

std::string abridged_row_of(const std::string& jobs_table) {
  return "COALESCE((SELECT a.row FROM abridged_jobs AS a WHERE a.job = " + jobs_table +
         ".job AND a.run = " + jobs_table + ".run), " + jobs_table + ".row)";
}

std::string list_of_what_is_over() {
  std::string list;
  for (const std::string& word : wire::words_of_what_is_over()) {
    list.append(list.empty() ? "('" : ", '").append(word) += '\'';
  }
  return list + ")";
}

void JobRows::add(const pb::JobRow& row) {
  note_visibility(sql_, row);
  write_submitters(sql_, row);
  if (wire::has_many_tasks(row)) write_abridged(sql_, row);
  Columns& columns = waiting_[{row.job(), row.run()}];
  columns = {.state = std::string(wire::to_word(row.state())),
             .researcher = key_of(shown(row.researcher())),
             .model = shown(row.model().name()),
             .commit = shown(row.model().commit()),
             .tasks = tasks_of(row.request()),
             .reason = shown(row.reason()),
             .text = to_text(row),
             .epoch = static_cast<long long>(row.epoch()),
             .settled = row.settled_items(),
             .total = row.total_items(),
             .accepted = row.accepted_at_ms(),
             .ended = row.ended_at_ms()};
  bytes_ += columns.text.size();
  if (waiting_.size() == kMostRows || bytes_ >= kMostBytes) flush();
  // An upload may call its tasks anything, so its scores stay out of the table of results.
  if (!wire::route_of(row).is_rankable) return;
  const auto write_results = [&](const pb::TaskResult& task) {
    for (const pb::Metric& metric : task.metrics()) write_result(sql_, row, task, metric);
  };
  for (const pb::TaskResult& task : row.result().tasks()) write_results(task);
  for (const pb::TaskResult& group : wire::group_scores(row.result())) write_results(group);
}

void JobRows::flush() {
  if (waiting_.empty()) return;
  soci::statement statement(sql_);
  std::string values;
  size_t bound = 0;
  const auto bind = [&](const auto&... columns) {
    (statement.exchange(soci::use(columns)), ...);
    values += values.empty() ? "(" : ", (";
    for (size_t i = 0; i < sizeof...(columns); ++i) values += ":v" + std::to_string(++bound) + ",";
    values.back() = ')';
  };
  for (const auto& [key, row] : waiting_) {
    bind(key.first, key.second, row.epoch, row.state, row.researcher, row.model, row.commit,
         row.tasks, row.reason, row.settled, row.total, row.accepted, row.ended, row.text);
  }
  execute_once(
      statement,
      "INSERT INTO jobs (job, run, epoch, state, researcher, model, commit_sha, tasks, reason, "
      "settled, total, accepted_ms, ended_ms, row) VALUES " +
          values +
          " ON CONFLICT (job, run) DO UPDATE SET epoch = excluded.epoch, "
          "state = excluded.state, researcher = excluded.researcher, model = excluded.model, "
          "commit_sha = excluded.commit_sha, tasks = excluded.tasks, reason = excluded.reason, "
          "settled = excluded.settled, total = excluded.total, accepted_ms = excluded.accepted_ms, "
          "ended_ms = excluded.ended_ms, row = excluded.row");
  waiting_.clear();
  bytes_ = 0;
}

void write_row(soci::session& sql, const pb::JobRow& row) {
  JobRows rows(sql);
  rows.add(row);
  rows.flush();
}

void write_row(soci::session& sql, const pb::Reason& reason) {
  const std::string &job = reason.job(), machine = shown(reason.machine()),
                    words = shown(reason.text()), text = to_text(reason);
  const auto run = static_cast<long long>(reason.run());
  const auto number = static_cast<long long>(reason.number()),
             oldest = number - roles::kMostReasons;
  const long long at = reason.at_ms(), times = reason.times();
  sql << "INSERT INTO reasons (job, run, number, machine, text, at_ms, times, row) VALUES (:job, "
         ":run, :number, :machine, :text, :at, :times, :row) ON CONFLICT (job, run, number) DO "
         "UPDATE SET machine = excluded.machine, text = excluded.text, at_ms = excluded.at_ms, "
         "times = excluded.times, row = excluded.row",
      soci::use(job), soci::use(run), soci::use(number), soci::use(machine), soci::use(words),
      soci::use(at), soci::use(times), soci::use(text);
  sql << "DELETE FROM reasons WHERE job = :job AND (run < :run OR number <= :oldest)",
      soci::use(job), soci::use(run), soci::use(oldest);
}

void write_row(soci::session& sql, const pb::TokenRow& row) {
  const std::string &token = row.id(), text = to_text(row), hash = to_hex(row.hash()),
                    role(wire::to_word(row.role())), owner = key_of(shown(row.owner())),
                    creator = shown(row.created_by());
  const auto uses = static_cast<long long>(row.uses()), used = static_cast<long long>(row.used());
  const long long created = row.created_at_ms(), expires = row.expires_at_ms(),
                  revoked = row.revoked_at_ms();
  sql << "INSERT INTO join_tokens (token, token_hash, role, owner, uses, used, created_ms, "
         "expires_ms, revoked_ms, created_by, row) VALUES (:token, :hash, :role, :owner, :uses, "
         ":used, :created, :expires, :revoked, :creator, :row) ON CONFLICT (token) DO UPDATE SET "
         "token_hash = excluded.token_hash, role = excluded.role, owner = excluded.owner, "
         "uses = excluded.uses, used = excluded.used, expires_ms = excluded.expires_ms, "
         "revoked_ms = excluded.revoked_ms, row = excluded.row",
      soci::use(token), soci::use(hash), soci::use(role), soci::use(owner), soci::use(uses),
      soci::use(used), soci::use(created), soci::use(expires), soci::use(revoked),
      soci::use(creator), soci::use(text);
}

void write_row(soci::session& sql, const pb::MachineRow& row) {
  const std::string &machine = row.machine(), refusal = shown(row.refusal()), text = to_text(row);
  const auto agreed = static_cast<long long>(row.agreed()),
             strikes = static_cast<long long>(row.strikes()),
             refused = static_cast<long long>(row.refused());
  const int quarantined = row.quarantined() || row.misbehaved() ? 1 : 0;
  const long long drained = row.drained_at_ms(), removed = row.removed_at_ms();
  sql << "INSERT INTO machines (machine, agreed, strikes, quarantined, refused, refusal, "
         "drained_ms, removed_ms, row) VALUES (:machine, :agreed, :strikes, :quarantined, "
         ":refused, "
         ":refusal, :drained, :removed, :row) ON CONFLICT (machine) DO UPDATE SET agreed = "
         "excluded.agreed, "
         "strikes = excluded.strikes, quarantined = excluded.quarantined, "
         "refused = excluded.refused, refusal = excluded.refusal, "
         "drained_ms = excluded.drained_ms, removed_ms = excluded.removed_ms, row = excluded.row",
      soci::use(machine), soci::use(agreed), soci::use(strikes), soci::use(quarantined),
      soci::use(refused), soci::use(refusal), soci::use(drained), soci::use(removed),
      soci::use(text);
}

void write_owner(soci::session& sql, const pb::MachineRow& row) {
  if (row.owner().empty()) return;
  const std::string &machine = row.machine(), owner = key_of(shown(row.owner()));
  sql << "INSERT INTO machine_owners (machine, owner) VALUES (:machine, :owner) ON CONFLICT "
         "(machine) DO UPDATE SET owner = excluded.owner",
      soci::use(machine), soci::use(owner);
}

pb::PoolRow read_pool_row(soci::session& sql) {
  std::string text;
  sql << "SELECT row FROM identity", soci::into(text);
  pb::PoolRow row;
  if (!from_text(text, row)) row.Clear();
  return row;
}

void write_row(soci::session& sql, const pb::PoolRow& row) {
  const std::string text = to_text(row);
  sql << "INSERT INTO identity (id, row) VALUES (1, :row) "
         "ON CONFLICT (id) DO UPDATE SET row = excluded.row",
      soci::use(text);
}

}  // namespace muster::io
