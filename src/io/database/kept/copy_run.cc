#include "io/database/kept/copy_run.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/cause.h"
#include "base/digest.h"
#include "io/database/connection/dialect.h"
#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/experiment_rows.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/page_rows.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/open_vote_rows.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"
#include "wire/pages/pages.h"
#include "wire/runs/unfinished_run.h"

namespace muster::io {
namespace {

constexpr long long kSchemaOfOpenVotes = 17;

// Makes the tables of another file available as source.TABLE.
class AttachedSource {
 public:
  AttachedSource(soci::session& sql, const Path& file) : sql_(sql), file_(file.string()) {
    sql_ << "ATTACH DATABASE :file AS source", soci::use(file_);
  }
  ~AttachedSource() {
    try {
      sql_ << "DETACH DATABASE source";
    } catch (const std::exception&) {
      file_.clear();  // The next ATTACH reports it.
    }
  }
  AttachedSource(const AttachedSource&) = delete;
  AttachedSource& operator=(const AttachedSource&) = delete;

 private:
  soci::session& sql_;
  std::string file_;
};

struct TableOfRuns {
  std::string name;
  std::string other_columns;  // All but `run`, separated by commas.
};

std::vector<TableOfRuns> tables_of_runs(soci::session& sql) {
  std::vector<TableOfRuns> tables;
  for (const Table& table : kTables) {
    TableOfRuns one{table.name, ""};
    int key_columns = 0;
    for (const TableColumn& column : table_columns(sql, table.name)) {
      if (column.name == "job" || column.name == "run") ++key_columns;
      if (column.name == "run") continue;
      one.other_columns.append(one.other_columns.empty() ? "" : ", ").append(column.name);
    }
    if (key_columns == 2) tables.push_back(std::move(one));
  }
  return tables;
}

std::string where_copied_run_is(const pb::JobRow& row) {
  return " WHERE job = :job AND run = " + std::to_string(row.run());
}

// 0: it is not there. A process may have died between copying the run and deleting it.
uint32_t number_of_earlier_copy(soci::session& sql, const pb::JobRow& row) {
  long long run = 0;
  sql << "SELECT run FROM jobs WHERE job = :job AND accepted_ms = " << row.accepted_at_ms()
      << " AND ended_ms = " << row.ended_at_ms() << " AND run >= " << row.run(),
      soci::use(row.job()), soci::into(run);
  return static_cast<uint32_t>(run);
}

// Deletes the store's snapshot of the run, and returns its number, or 0. `row` takes over a name
// that the snapshot was given.
uint32_t drop_snapshot(soci::session& sql, pb::JobRow& row) {
  std::string text;
  sql << "SELECT row FROM main.jobs WHERE job = :job AND state = 'cancelled' AND accepted_ms = "
      << row.accepted_at_ms(),
      soci::use(row.job()), soci::into(text);
  pb::JobRow old;
  if (!sql.got_data() || !from_text(text, old) || !wire::is_snapshot(old)) return 0;
  const auto named_at_ms = [](const pb::JobRow& run) -> int64_t {
    return run.submitters().empty() ? 0 : run.submitters(0).named_at_ms();
  };
  if (named_at_ms(old) > named_at_ms(row)) *row.mutable_submitters() = old.submitters();
  if (old.request().is_private()) row.mutable_request()->set_is_private(true);
  for (const TableOfRuns& table : tables_of_runs(sql))
    sql << "DELETE FROM main." << table.name << where_copied_run_is(old), soci::use(old.job());
  return old.run();
}

uint32_t free_run_number(soci::session& sql, const pb::JobRow& row) {
  long long latest = 0;
  sql << "SELECT COALESCE(MAX(run), 0) FROM jobs WHERE job = :job", soci::use(row.job()),
      soci::into(latest);
  const uint32_t last_removed = read_history(sql, row.job()).last_run;
  return std::max({row.run(), static_cast<uint32_t>(latest) + 1, last_removed + 1});
}

// Views show a job by its latest run, which must not be a snapshot once the job is done.
bool precedes_snapshot(soci::session& sql, const std::string& job, uint32_t run) {
  const soci::rowset<std::string> texts =
      (sql.prepare
           << "SELECT row FROM main.jobs WHERE job = :job AND state = 'cancelled' AND run > "
           << run,
       soci::use(job));
  for (const std::string& text : texts) {
    if (pb::JobRow later; from_text(text, later) && wire::is_snapshot(later)) return true;
  }
  return false;
}

void copy_page(soci::session& sql, const std::string& owner, const std::string& digest) {
  const std::string name = to_hex(digest);
  sql << "INSERT OR IGNORE INTO pages (owner, digest, bytes, used_ms, data) SELECT owner, digest, "
         "bytes, used_ms, data FROM source.pages WHERE owner = :owner AND digest = :digest",
      soci::use(owner), soci::use(name);
}

Status copy_pages(soci::session& sql, const pb::JobRow& row) {
  const std::string owner = wire::page_owner(row);
  MUSTER_TRY(const auto digests, wire::list_run_pages(row, [&](const std::string& digest) {
               copy_page(sql, owner, digest);
               return read_page(sql, owner, digest);
             }));
  for (const std::string& digest : digests) copy_page(sql, owner, digest);
  return {};
}

bool has_cut_texts(soci::session& sql, const pb::JobRow& row) {
  long long count = 0;
  sql << "SELECT COUNT(*) FROM source.answers" << where_copied_run_is(row) << " AND owner = '"
      << kOwnerOfCutTexts << "'",
      soci::use(row.job()), soci::into(count);
  return count > 0;
}

void copy_rows(soci::session& sql, const pb::JobRow& row, uint32_t number) {
  long long source_schema = 0;
  sql << "SELECT version FROM source.schema_version", soci::into(source_schema);
  const bool has_open_votes = source_schema >= kSchemaOfOpenVotes;
  for (const TableOfRuns& table : tables_of_runs(sql)) {
    if (table.name == "open_votes" && !has_open_votes) continue;
    const bool serves_later_runs = table.name == "answers" || table.name == "open_votes";
    // Keeping the short texts and drawing the cut ones again would raise a later score.
    if (serves_later_runs && has_cut_texts(sql, row)) continue;
    // A snapshot is deleted later, so its answers must not displace those of an ended run.
    const bool is_tentative = wire::is_snapshot(row) && serves_later_runs;
    if (is_tentative && row.cause() != muster::to_string(Cause::kCommandInterrupted)) continue;
    sql << (is_tentative ? "INSERT OR IGNORE INTO " : "INSERT OR REPLACE INTO ") << table.name
        << " (run, " << table.other_columns << ") SELECT " << number << ", " << table.other_columns
        << " FROM source." << table.name << where_copied_run_is(row),
        soci::use(row.job());
  }
  sql << "INSERT OR REPLACE INTO texts (digest, data) SELECT digest, data FROM source.texts WHERE "
         "digest IN (SELECT digest FROM source.run_texts"
      << where_copied_run_is(row) << ")",
      soci::use(row.job());
  if (!has_open_votes) convert_unfinished_answers(sql);
  if (wire::is_snapshot(row)) return;
  sql << "DELETE FROM reasons WHERE job = :job AND run < " << number, soci::use(row.job());
}

}  // namespace

Result<uint32_t> copy_run(const Path& source, pb::JobRow row, Connection& store) {
  soci::session& sql = store.session();
  const AttachedSource attached(sql, source);
  // BEGIN EXCLUSIVE would lock the source too. The update locks only the store. It precedes every
  // read, because SQLite does not wait for other writers in a transaction that has read.
  Transaction transaction(store, Transaction::Kind::kSnapshot);
  sql << "UPDATE main.schema_version SET version = version";
  MUSTER_TRY_STATUS(migrate(store, kSchema));  // It only checks the version.
  const uint32_t replaced = drop_snapshot(sql, row);
  if (replaced > 0 || wire::is_snapshot(row)) count_withdrawal(sql);
  if (const uint32_t number = number_of_earlier_copy(sql, row); number > 0) return number;
  const bool keeps_number = replaced > 0 && (row.state() != pb::JOB_STATE_DONE ||
                                             !precedes_snapshot(sql, row.job(), replaced));
  const uint32_t number = keeps_number ? replaced : free_run_number(sql, row);
  MUSTER_TRY_STATUS(copy_pages(sql, row));
  copy_rows(sql, row, number);
  row.set_run(number);
  write_row(sql, row);
  renumber_in_experiments(sql, row);
  MUSTER_TRY_STATUS(store.still_there());
  transaction.commit();
  return number;
}

Result<uint32_t> insert_run(pb::JobRow row, const wire::PackedJob& pages,
                            const std::vector<std::vector<pb::ItemChunk>>& chunks,
                            Connection& store) {
  soci::session& sql = store.session();
  Transaction transaction(store);
  MUSTER_TRY_STATUS(migrate(store, kSchema));  // It only checks the version.
  row.set_run(1);
  row.set_run(free_run_number(sql, row));
  const std::string owner = wire::page_owner(row);
  for (const wire::PackedPage& page : pages.pages) {
    MUSTER_TRY(const std::string packed, page.read());
    const std::string name = to_hex(page.digest);
    sql << "INSERT OR IGNORE INTO pages (owner, digest, bytes, used_ms, data) VALUES (:owner, "
           ":digest, "
        << packed.size() << ", " << row.accepted_at_ms() << ", " << binary_literal(sql, packed)
        << ")",
        soci::use(owner), soci::use(name);
  }
  for (const std::vector<pb::ItemChunk>& of_task : chunks) {
    for (const pb::ItemChunk& chunk : of_task)
      write_items(sql, {row.job(), row.run(), row.accepted_at_ms(), chunk, {}});
  }
  write_row(sql, row);
  MUSTER_TRY_STATUS(store.still_there());
  transaction.commit();
  return row.run();
}

void delete_copied_run(Connection& source, const pb::JobRow& row) {
  soci::session& sql = source.session();
  Transaction transaction(source);
  for (const TableOfRuns& table : tables_of_runs(sql))
    sql << "DELETE FROM " << table.name << where_copied_run_is(row), soci::use(row.job());
  transaction.commit();
}

}  // namespace muster::io
