#include "io/database/jobs/revise_job.h"

#include <soci/sqlite3/soci-sqlite3.h>

#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/experiment_rows.h"
#include "io/database/jobs/grading_rows.h"
#include "io/database/jobs/recount.h"
#include "io/database/jobs/unused_files.h"
#include "io/database/schema/rows.h"
#include "roles/revised_row.h"

namespace muster::io {
namespace {

constexpr const char* kTablesOfRun[] = {"jobs",       "abridged_jobs", "results",
                                        "reasons",    "item_marks",    "item_blobs",
                                        "submitters", "reports",       "open_votes"};

// Converting a file rewrites it, and the server commits nothing meanwhile.
constexpr long long kMaxConvertedBytes = 256LL << 20;

std::string where_run_is(const pb::JobRow& run) {
  return " WHERE job = :job AND run = " + std::to_string(run.run());
}

// The first entry of a run stays, since only then did the row name the researcher who began it.
void note_removal(soci::session& sql, const pb::JobRow& run) {
  const auto counted = roles::server::counted_run(run, static_cast<uint64_t>(run.total_items()));
  sql << "INSERT INTO removed_runs (job, run, epoch, researcher, accepted_ms, items) VALUES (:job, "
      << run.run() << ", " << run.epoch() << ", :researcher, " << counted.accepted_at_ms << ", "
      << counted.items << ") ON CONFLICT (job, run) DO NOTHING",
      soci::use(run.job()), soci::use(counted.researcher);
}

void erase_texts(soci::session& sql, const pb::JobRow& run) {
  sql << "DELETE FROM texts WHERE digest IN (SELECT digest FROM run_texts" << where_run_is(run)
      << ") AND NOT EXISTS (SELECT 1 FROM run_texts AS other WHERE other.digest = texts.digest AND "
         "(other.job <> :same OR other.run <> "
      << run.run() << "))",
      soci::use(run.job()), soci::use(run.job());
  sql << "DELETE FROM run_texts" << where_run_is(run), soci::use(run.job());
}

// Lenders keep the credit for their work, in one row per machine and without the tasks' names.
void merge_shares(soci::session& sql, const pb::JobRow& run) {
  sql << "INSERT INTO machine_shares (job, run, task, chunk, machine, first_ms, at_ms, items, "
         "agreed, charged) SELECT job, run, '', -1, machine, MIN(first_ms), MAX(at_ms), "
         "SUM(items), SUM(agreed), SUM(charged) FROM machine_shares"
      << where_run_is(run) << " GROUP BY job, run, machine ON CONFLICT DO NOTHING",
      soci::use(run.job());
  sql << "DELETE FROM machine_shares" << where_run_is(run) << " AND chunk >= 0",
      soci::use(run.job());
}

// The id of an email about a run is KIND.JOB.RUN, which may be followed by a dot and more.
void erase_mails(soci::session& sql, const pb::JobRow& run) {
  const std::string pattern = pattern_of("." + run.job() + "." + std::to_string(run.run()) + ".");
  sql << "DELETE FROM outbox WHERE kind IN ('job_done', 'job_failed', 'job_waiting') AND "
         "message_id || '.' LIKE :pattern ESCAPE '\\'",
      soci::use(pattern);
}

void erase_run(Connection& connection, const pb::JobRow& run) {
  soci::session& sql = connection.session();
  for (const char* table : kTablesOfRun) {
    sql << "DELETE FROM " << table << where_run_is(run), soci::use(run.job());
    connection.got_on();
  }
  sql << "DELETE FROM lab_runs WHERE lab_job = :job AND lab_run = " << run.run(),
      soci::use(run.job());
  sql << "DELETE FROM run_voters" << where_run_is(run) << " AND revoked = 0", soci::use(run.job());
  erase_answers(sql, run);
  connection.got_on();
  erase_texts(sql, run);
  erase_gradings(sql, run, nullptr);
  remove_from_experiments(sql, run, nullptr);
  merge_shares(sql, run);
  erase_mails(sql, run);
}

long long pragma_value(soci::session& sql, const char* name) {
  long long value = 0;
  sql << "PRAGMA " << name, soci::into(value);
  return value;
}

}  // namespace

std::set<std::string> revise_job(Connection& connection, const roles::ReviseJob& revision) {
  soci::session& sql = connection.session();
  UnusedFiles files;
  bool is_withdrawal =
      revision.makes_private || revision.publishes.has_value() || !revision.removed.empty();
  for (const roles::ReviseJob::Owners& owners : revision.owners) {
    const pb::JobRow before = lock_run(sql, {revision.job, owners.run});
    if (before.job().empty()) continue;
    pb::JobRow row = before;
    roles::revise_row(revision, row);
    if (row.researcher() != before.researcher()) {
      note_removal(sql, before);
      is_withdrawal = true;
    }
    files.add_weights_lost(before, row);
    erase_gradings(sql, before, &row);
    remove_from_experiments(sql, before, &row);
    if (revision.renames) rename_in_experiments(sql, before, row);
    write_row(sql, row);
    if (revision.makes_private) restrict_answers(sql, row);
    connection.got_on();
  }
  const auto remove = [&](const std::string& job, uint32_t number) {
    const pb::JobRow run = lock_run(sql, {job, number});
    if (run.job().empty()) return;
    note_removal(sql, run);
    files.add_removed(sql, run);
    erase_run(connection, run);
    is_withdrawal = true;
  };
  for (const uint32_t number : revision.removed) remove(revision.job, number);
  for (const pb::GradedRun& run : take_unused_judge_runs(sql)) remove(run.job(), run.run());
  if (is_withdrawal) count_withdrawal(sql);
  return files.erase(connection);
}

void reclaim_space(Connection& connection) {
  soci::session& sql = connection.session();
  if (sql.get_backend_name() != "sqlite3") return;
  // SOCI takes only the first step of a statement, which frees one page.
  const auto run_to_end = [&](const char* statement) {
    auto* const backend = static_cast<soci::sqlite3_session_backend*>(sql.get_backend());
    sqlite_api::sqlite3_exec(backend->conn_, statement, nullptr, nullptr, nullptr);
  };
  try {
    const long long bytes = pragma_value(sql, "page_count") * pragma_value(sql, "page_size");
    if (pragma_value(sql, "auto_vacuum") == 0 && bytes <= kMaxConvertedBytes)
      run_to_end("PRAGMA auto_vacuum = INCREMENTAL; VACUUM");
  } catch (const std::exception&) {
    return;
  }
  run_to_end("PRAGMA incremental_vacuum");
  run_to_end("PRAGMA wal_checkpoint(TRUNCATE)");
}

roles::JobHistory read_history(soci::session& sql, const std::string& job) {
  long long run = 0, epoch = 0, is_private = 0;
  sql << "SELECT COALESCE(MAX(run), 0), COALESCE(MAX(epoch), 0), (SELECT COUNT(*) FROM "
         "private_jobs WHERE private_job = :private_job) FROM removed_runs WHERE job = :job",
      soci::use(job), soci::use(job), soci::into(run), soci::into(epoch), soci::into(is_private);
  return {job, static_cast<uint32_t>(run), static_cast<uint64_t>(epoch), is_private > 0};
}

std::vector<roles::server::CountedRun> read_removed_runs(soci::session& sql, int64_t since_ms) {
  std::string job, researcher;
  long long run = 0, accepted_ms = 0, items = 0;
  soci::statement rows =
      (sql.prepare << "SELECT job, run, researcher, accepted_ms, items FROM removed_runs WHERE "
                      "accepted_ms > "
                   << since_ms,
       soci::into(job), soci::into(run), soci::into(researcher), soci::into(accepted_ms),
       soci::into(items));
  rows.execute();
  std::vector<roles::server::CountedRun> runs;
  while (rows.fetch()) {
    runs.push_back(
        {job, static_cast<uint32_t>(run), researcher, accepted_ms, static_cast<uint64_t>(items)});
  }
  return runs;
}

void count_withdrawal(soci::session& sql) {
  sql << "INSERT INTO withdrawals (id, number) VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET "
         "number = withdrawals.number + 1";
}

int64_t withdrawal_count(soci::session& sql) {
  long long count = 0;
  sql << "SELECT COALESCE(MAX(number), 0) FROM withdrawals", soci::into(count);
  return count;
}

}  // namespace muster::io
