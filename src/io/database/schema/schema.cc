#include "io/database/schema/schema.h"

#include <iterator>
#include <stdexcept>
#include <string>
#include <vector>

#include "io/database/schema/binary_migration.h"
#include "io/database/schema/experiment_tables.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/open_vote_rows.h"
#include "io/database/schema/person_keys.h"
#include "io/database/schema/private_jobs.h"
#include "io/database/schema/rows.h"

namespace muster::io {
namespace {

constexpr const char* kVersion[] = {
    "CREATE TABLE IF NOT EXISTS schema_version (id INTEGER PRIMARY KEY, version BIGINT NOT NULL)",
    "INSERT INTO schema_version (id, version) VALUES (1, 0) ON CONFLICT (id) DO NOTHING",
};

// As they were before they were counted, so they may be there.
constexpr const char* kFirst[] = {
    "CREATE TABLE IF NOT EXISTS pool (id INTEGER PRIMARY KEY, epoch BIGINT NOT NULL, "
    "view_number BIGINT NOT NULL, view TEXT NOT NULL)",
    "INSERT INTO pool (id, epoch, view_number, view) VALUES (1, 0, 0, '') "
    "ON CONFLICT (id) DO NOTHING",
    "CREATE TABLE IF NOT EXISTS job (job TEXT NOT NULL, run BIGINT NOT NULL, "
    "epoch BIGINT NOT NULL, state BIGINT NOT NULL, row TEXT NOT NULL, PRIMARY KEY (job, run))",
    "CREATE TABLE IF NOT EXISTS machine (machine TEXT PRIMARY KEY, quarantined BIGINT NOT NULL, "
    "row TEXT NOT NULL)",
    "CREATE TABLE IF NOT EXISTS reason (job TEXT NOT NULL, run BIGINT NOT NULL, "
    "number BIGINT NOT NULL, reason TEXT NOT NULL, PRIMARY KEY (job, run, number))",
    "CREATE TABLE IF NOT EXISTS token (token TEXT PRIMARY KEY, row TEXT NOT NULL)",
    "CREATE TABLE IF NOT EXISTS clock (id INTEGER PRIMARY KEY, counted_ms BIGINT NOT NULL)",
    "CREATE TABLE IF NOT EXISTS identity (id INTEGER PRIMARY KEY, row TEXT NOT NULL)",
};

// A server before this one finds no `epoch` and says so, instead of beginning a pool beside it.
constexpr const char* kSecond[] = {
    "ALTER TABLE pool RENAME COLUMN epoch TO pool_epoch",
    "CREATE TABLE jobs (job TEXT NOT NULL, run BIGINT NOT NULL, epoch BIGINT NOT NULL, "
    "state TEXT NOT NULL, researcher TEXT NOT NULL, model TEXT NOT NULL, "
    "commit_sha TEXT NOT NULL, tasks TEXT NOT NULL, reason TEXT NOT NULL, settled BIGINT NOT NULL, "
    "total BIGINT NOT NULL, accepted_ms BIGINT NOT NULL, ended_ms BIGINT NOT NULL, "
    "row TEXT NOT NULL, PRIMARY KEY (job, run))",
    "CREATE TABLE results (job TEXT NOT NULL, run BIGINT NOT NULL, task TEXT NOT NULL, "
    "metric TEXT NOT NULL, version TEXT NOT NULL, shots BIGINT NOT NULL, "
    "value DOUBLE PRECISION NOT NULL, stderr DOUBLE PRECISION, n BIGINT NOT NULL, "
    "documents BIGINT NOT NULL, votes BIGINT NOT NULL, wanted BIGINT NOT NULL, "
    "items_below BIGINT NOT NULL, note TEXT NOT NULL, PRIMARY KEY (job, run, task, metric))",
    "CREATE TABLE machines (machine TEXT PRIMARY KEY, agreed BIGINT NOT NULL, "
    "strikes BIGINT NOT NULL, quarantined SMALLINT NOT NULL, refused BIGINT NOT NULL, "
    "refusal TEXT NOT NULL, drained_ms BIGINT NOT NULL, removed_ms BIGINT NOT NULL, row TEXT NOT "
    "NULL)",
    "CREATE TABLE reasons (job TEXT NOT NULL, run BIGINT NOT NULL, number BIGINT NOT NULL, "
    "machine TEXT NOT NULL, text TEXT NOT NULL, at_ms BIGINT NOT NULL, times BIGINT NOT NULL, "
    "row TEXT NOT NULL, PRIMARY KEY (job, run, number))",
    "CREATE TABLE join_tokens (token TEXT PRIMARY KEY, token_hash TEXT NOT NULL, "
    "role TEXT NOT NULL, owner TEXT NOT NULL, uses BIGINT NOT NULL, used BIGINT NOT NULL, "
    "created_ms BIGINT NOT NULL, expires_ms BIGINT NOT NULL, revoked_ms BIGINT NOT NULL, "
    "created_by TEXT NOT NULL, row TEXT NOT NULL)",
    ("CREATE TABLE authority (id INTEGER PRIMARY KEY, certificate TEXT NOT NULL, "
     "sealed_key TEXT NOT NULL)"),
    "CREATE INDEX jobs_accepted ON jobs (accepted_ms, job, run)",
    "CREATE INDEX jobs_ended ON jobs (ended_ms, job, run)",
    "CREATE INDEX jobs_state ON jobs (state, accepted_ms, job, run)",
    "CREATE INDEX jobs_researcher ON jobs (researcher, accepted_ms, job, run)",
    "CREATE INDEX jobs_model ON jobs (model, accepted_ms)",
    "CREATE INDEX reasons_machine ON reasons (machine, at_ms)",
    "CREATE INDEX reasons_at ON reasons (at_ms)",
};
constexpr const char* kSecondIsDone[] = {
    "DROP TABLE job",
    "DROP TABLE machine",
    "DROP TABLE reason",
    "DROP TABLE token",
};

// Who people are, what they are told by mail, and who did what. The website writes these, and the
// mailer; `outbox` the server too, in the commit of what it reports. Names of rows are drawn, so
// both kinds of database have the same statements.
constexpr const char* kThird[] = {
    "CREATE TABLE users (user_id TEXT PRIMARY KEY, name TEXT NOT NULL, "
    "name_key TEXT NOT NULL UNIQUE, email TEXT NOT NULL, email_key TEXT NOT NULL UNIQUE, "
    "email_verified_ms BIGINT NOT NULL, password TEXT NOT NULL, role TEXT NOT NULL, "
    "zone TEXT NOT NULL, created_ms BIGINT NOT NULL, disabled_ms BIGINT NOT NULL, "
    "deleted_ms BIGINT NOT NULL)",
    "CREATE TABLE sessions (token_hash TEXT PRIMARY KEY, user_id TEXT NOT NULL, csrf TEXT NOT "
    "NULL, created_ms BIGINT NOT NULL, seen_ms BIGINT NOT NULL, expires_ms BIGINT NOT NULL, "
    "agent TEXT NOT NULL, address TEXT NOT NULL)",
    "CREATE TABLE email_tokens (token_hash TEXT PRIMARY KEY, user_id TEXT NOT NULL, "
    "purpose TEXT NOT NULL, email TEXT NOT NULL, created_ms BIGINT NOT NULL, "
    "expires_ms BIGINT NOT NULL, used_ms BIGINT NOT NULL)",
    "CREATE TABLE notification_prefs (user_id TEXT NOT NULL, kind TEXT NOT NULL, "
    "how TEXT NOT NULL, PRIMARY KEY (user_id, kind))",
    "CREATE TABLE outbox (message_id TEXT PRIMARY KEY, kind TEXT NOT NULL, "
    "audience TEXT NOT NULL, data TEXT NOT NULL, digest_key TEXT NOT NULL, state TEXT NOT NULL, "
    "attempts BIGINT NOT NULL, next_ms BIGINT NOT NULL, lease_until_ms BIGINT NOT NULL, "
    "created_ms BIGINT NOT NULL, sent_ms BIGINT NOT NULL, error TEXT NOT NULL)",
    "CREATE TABLE audit_log (entry TEXT PRIMARY KEY, at_ms BIGINT NOT NULL, actor TEXT NOT NULL, "
    "action TEXT NOT NULL, target TEXT NOT NULL, detail TEXT NOT NULL, address TEXT NOT NULL)",
    "CREATE INDEX sessions_user ON sessions (user_id, seen_ms)",
    "CREATE INDEX sessions_expires ON sessions (expires_ms)",
    "CREATE INDEX email_tokens_user ON email_tokens (user_id, purpose, created_ms)",
    "CREATE INDEX outbox_due ON outbox (state, next_ms, message_id)",
    "CREATE INDEX outbox_created ON outbox (state, created_ms, message_id)",
    "CREATE INDEX audit_at ON audit_log (at_ms, entry)",
    "CREATE INDEX audit_actor ON audit_log (actor, at_ms, entry)",
    "CREATE INDEX audit_target ON audit_log (target, at_ms, entry)",
};

// `items` is the length of `marks`; `first` and `count` say which items a chunk has.
constexpr const char* kFourth[] = {
    "CREATE TABLE item_marks (job TEXT NOT NULL, run BIGINT NOT NULL, task TEXT NOT NULL, "
    "task_digest TEXT NOT NULL, items BIGINT NOT NULL, marks TEXT NOT NULL, "
    "PRIMARY KEY (job, run, task))",
    "CREATE TABLE item_blobs (job TEXT NOT NULL, run BIGINT NOT NULL, task TEXT NOT NULL, "
    "chunk BIGINT NOT NULL, first BIGINT NOT NULL, count BIGINT NOT NULL, at_ms BIGINT NOT NULL, "
    "data TEXT NOT NULL, PRIMARY KEY (job, run, task, chunk))",
    "CREATE INDEX item_marks_digest ON item_marks (task_digest, job, run)",
};

constexpr const char* kShares =
    "CREATE TABLE machine_shares (job TEXT NOT NULL, run BIGINT NOT NULL, task TEXT NOT NULL, "
    "chunk BIGINT NOT NULL, machine TEXT NOT NULL, at_ms BIGINT NOT NULL, items BIGINT NOT NULL, "
    "agreed BIGINT NOT NULL, charged BIGINT NOT NULL, "
    "PRIMARY KEY (job, run, task, chunk, machine))";
constexpr const char* kFifth[] = {
    "CREATE TABLE mail_key (id INTEGER PRIMARY KEY, word TEXT NOT NULL)",
    "CREATE INDEX outbox_together ON outbox (digest_key, state)",
    kShares,
    "CREATE INDEX machine_shares_machine ON machine_shares (machine, at_ms)",
    "CREATE TABLE machine_labels (machine TEXT PRIMARY KEY, label TEXT NOT NULL)",
    "CREATE TABLE machine_owners (machine TEXT PRIMARY KEY, owner TEXT NOT NULL)",
    "CREATE INDEX machine_owners_owner ON machine_owners (owner, machine)",
};

// What is drawn with each mail, for its Message-ID: after a restore two may have one name.
constexpr const char* kSixth[] = {"ALTER TABLE outbox ADD COLUMN drawn TEXT NOT NULL DEFAULT '0'"};

// Which machines were here. Of their shares `at_ms` is when the last of the items was there,
// and `first_ms` when the first was.
constexpr const char* kSeventh[] = {
    "CREATE TABLE machine_sightings (machine TEXT PRIMARY KEY, owner TEXT NOT NULL, "
    "numeric_class TEXT NOT NULL, first_ms BIGINT NOT NULL, last_ms BIGINT NOT NULL, "
    "row TEXT NOT NULL)",
    "ALTER TABLE machine_shares ADD COLUMN first_ms BIGINT NOT NULL DEFAULT 0",
};

constexpr const char* kEighth[] = {
    "CREATE TABLE token_uses (token TEXT PRIMARY KEY, used_ms BIGINT NOT NULL)",
};

// Messages of a table before, written as they are now. One that cannot be read would be lost: a
// person is told which it is, and decides. `key` is SQL for the condition that names a row.
template <typename Message>
void move_rows(Connection& connection, const std::string& table, const std::string& key,
               const std::string& column) {
  soci::session& sql = connection.session();
  soci::rowset<soci::row> rows =
      (sql.prepare << "SELECT " + key + ", " + column + " FROM " + table);
  for (const soci::row& row : rows) {
    Message message;
    if (!from_text(row.get<std::string>(1), message)) {
      throw std::runtime_error(
          "a row cannot be read. Restore the database from a backup, or delete the row: " +
          connection.command_for("DELETE FROM " + table + " WHERE " + row.get<std::string>(0)));
    }
    write_row(sql, message);
  }
}

void first(Connection& connection) {
  for (const char* statement : kFirst) connection.session() << statement;
}

void second(Connection& connection) {
  soci::session& sql = connection.session();
  for (const char* statement : kSecond) sql << statement;
  const std::string of_run = "'job = ''' || job || ''' AND run = ' || run";
  move_rows<pb::JobRow>(connection, "job", of_run, "row");
  move_rows<pb::MachineRow>(connection, "machine", "'machine = ''' || machine || ''''", "row");
  move_rows<pb::Reason>(connection, "reason", of_run + " || ' AND number = ' || number", "reason");
  move_rows<pb::TokenRow>(connection, "token", "'token = ''' || token || ''''", "row");
  for (const char* statement : kSecondIsDone) sql << statement;
}

void third(Connection& connection) {
  for (const char* statement : kThird) connection.session() << statement;
}

void fourth(Connection& connection) {
  for (const char* statement : kFourth) connection.session() << statement;
}

void fifth(Connection& connection) {
  for (const char* statement : kFifth) connection.session() << statement;
}

void sixth(Connection& connection) {
  for (const char* statement : kSixth) connection.session() << statement;
}

void seventh(Connection& connection) {
  for (const char* statement : kSeventh) connection.session() << statement;
}

void eighth(Connection& connection) {
  for (const char* statement : kEighth) connection.session() << statement;
}

// Without the second each name would cost a look at all sightings, of which there may be 100,000.
constexpr const char* kNinth[] = {
    "CREATE INDEX join_tokens_owner ON join_tokens (owner)",
    "CREATE INDEX machine_sightings_owner ON machine_sightings (owner)",
};

// A column of names as they were spelt: each becomes its key. It has an index.
void write_keys(soci::session& sql, const std::string& table, const std::string& column) {
  std::vector<std::string> names;
  std::string name;
  soci::statement statement =
      (sql.prepare << "SELECT DISTINCT " + column + " FROM " + table, soci::into(name));
  statement.execute();
  while (statement.fetch()) names.push_back(name);
  for (const std::string& each : names) {
    const std::string key = key_of(each);
    if (key == each) continue;
    sql << "UPDATE " + table + " SET " + column + " = :key WHERE " + column + " = :name",
        soci::use(key), soci::use(each);
  }
}

// Until then who was spelt otherwise than his account was somebody else.
void ninth(Connection& connection) {
  soci::session& sql = connection.session();
  for (const char* statement : kNinth) sql << statement;
  write_keys(sql, "jobs", "researcher");
  for (const char* table : {"join_tokens", "machine_owners", "machine_sightings"}) {
    write_keys(sql, table, "owner");
  }
}

// `data` is the last column of `pages`, so that SQLite reads the others without its overflow pages.
constexpr const char* kTenth[] = {
    "CREATE TABLE pages (owner TEXT NOT NULL, digest TEXT NOT NULL, bytes BIGINT NOT NULL, "
    "used_ms BIGINT NOT NULL, data TEXT NOT NULL, PRIMARY KEY (owner, digest))",
    "CREATE INDEX pages_bytes ON pages (owner, bytes)",
    "CREATE INDEX pages_used ON pages (used_ms)",
    "CREATE TABLE reports (job TEXT NOT NULL, run BIGINT NOT NULL, reporter TEXT NOT NULL, "
    "at_ms BIGINT NOT NULL, report TEXT NOT NULL, PRIMARY KEY (job, run))",
    "CREATE TABLE answers (model_key TEXT NOT NULL, request_digest TEXT NOT NULL, "
    "owner TEXT NOT NULL, job TEXT NOT NULL, run INTEGER NOT NULL, result TEXT NOT NULL, "
    "at_ms BIGINT NOT NULL, PRIMARY KEY (model_key, request_digest, owner))",
};

void tenth(Connection& connection) {
  for (const char* statement : kTenth) connection.session() << statement;
}

constexpr const char* kEleventh[] = {
    "CREATE TABLE private_jobs (private_job TEXT PRIMARY KEY, owner_hex TEXT NOT NULL)",
    ("CREATE TABLE invitations (invitation TEXT PRIMARY KEY, token_hash TEXT NOT NULL UNIQUE, "
     "email TEXT NOT NULL, email_key TEXT NOT NULL UNIQUE, role TEXT NOT NULL, "
     "created_ms BIGINT NOT NULL, expires_ms BIGINT NOT NULL)"),
    "CREATE TABLE mailer (id INTEGER PRIMARY KEY, seen_ms BIGINT NOT NULL)",
};

void eleventh(Connection& connection) {
  for (const char* statement : kEleventh) connection.session() << statement;
}

constexpr const char* kTwelfth[] = {
    "CREATE TABLE distrusted_machines (machine TEXT PRIMARY KEY)",
    "INSERT INTO distrusted_machines SELECT machine FROM machines WHERE quarantined = 1",
    ("CREATE TABLE run_voters (job TEXT NOT NULL, run BIGINT NOT NULL, machine TEXT NOT NULL, "
     "revoked BIGINT NOT NULL, recounted BIGINT NOT NULL, PRIMARY KEY (job, run, machine))"),
    "INSERT INTO run_voters SELECT DISTINCT job, run, machine, 0, 0 FROM machine_shares",
    "UPDATE run_voters SET revoked = 1 WHERE machine IN (SELECT machine FROM distrusted_machines)",
    "CREATE INDEX run_voters_machine ON run_voters (machine, revoked)",
    "CREATE INDEX run_voters_revoked ON run_voters (revoked, recounted)",
};

void twelfth(Connection& connection) {
  for (const char* statement : kTwelfth) connection.session() << statement;
}

void thirteenth(Connection& connection) {
  migrate_to_binary(connection);
  connection.session() << "CREATE TABLE abridged_jobs (job TEXT NOT NULL, run BIGINT NOT NULL, "
                          "row TEXT NOT NULL, PRIMARY KEY (job, run))";
}

constexpr const char* kFourteenth[] = {
    ("CREATE TABLE submitters (job TEXT NOT NULL, run BIGINT NOT NULL, researcher TEXT NOT NULL, "
     "name TEXT NOT NULL, PRIMARY KEY (job, run, researcher))"),
    "CREATE INDEX submitters_researcher ON submitters (researcher)",
    ("CREATE TABLE removed_runs (job TEXT NOT NULL, run BIGINT NOT NULL, epoch BIGINT NOT NULL, "
     "researcher TEXT NOT NULL, accepted_ms BIGINT NOT NULL, items BIGINT NOT NULL, "
     "PRIMARY KEY (job, run))"),
    "CREATE TABLE withdrawals (id INTEGER PRIMARY KEY, number BIGINT NOT NULL)",
};

void fourteenth(Connection& connection) {
  for (const char* statement : kFourteenth) connection.session() << statement;
}

constexpr const char* kFifteenth[] = {
    ("CREATE TABLE gradings (job TEXT NOT NULL, run BIGINT NOT NULL, grading TEXT NOT NULL, "
     "owner TEXT NOT NULL, scorer_hex TEXT NOT NULL, leads BIGINT NOT NULL, at_ms BIGINT NOT NULL, "
     "row TEXT NOT NULL, PRIMARY KEY (job, run, grading))"),
    ("CREATE TABLE grades (job TEXT NOT NULL, run BIGINT NOT NULL, grading TEXT NOT NULL, "
     "task TEXT NOT NULL, first_item BIGINT NOT NULL, data TEXT NOT NULL, "
     "PRIMARY KEY (job, run, grading, task, first_item))"),
    ("CREATE TABLE judge_jobs (job TEXT NOT NULL, run BIGINT NOT NULL, judge_job TEXT NOT NULL, "
     "owner TEXT NOT NULL, unused BIGINT NOT NULL, PRIMARY KEY (job, run, judge_job))"),
};

void fifteenth(Connection& connection) {
  for (const char* statement : kFifteenth) connection.session() << statement;
}

void sixteenth(Connection& connection) { migrate_to_experiments(connection.session()); }

void seventeenth(Connection& connection) {
  create_open_votes(connection.session());
  convert_unfinished_answers(connection.session());
}

void eighteenth(Connection& connection) { migrate_to_lab_runs(connection.session()); }

using Migration = void (*)(Connection&);
constexpr Migration kMigrations[] = {first,     second,      third,      fourth,     fifth,
                                     sixth,     seventh,     eighth,     ninth,      tenth,
                                     eleventh,  twelfth,     thirteenth, fourteenth, fifteenth,
                                     sixteenth, seventeenth, eighteenth};
static_assert(std::size(kMigrations) == kSchema);

Status bring_up(Connection& connection, const std::function<Status()>& then) {
  Transaction transaction(connection, Transaction::Kind::kMigration);
  MUSTER_TRY_STATUS(migrate(connection, kSchema));
  MUSTER_TRY_STATUS(then());
  MUSTER_TRY_STATUS(connection.still_there());
  transaction.commit();
  return {};
}

}  // namespace

Status migrate(Connection& connection, long long version) {
  soci::session& sql = connection.session();
  for (const char* statement : kVersion) sql << statement;
  long long there = 0;
  sql << "SELECT version FROM schema_version", soci::into(there);
  if (there > kSchema) {
    return fail(Code::kUnsupported, connection.name() + " was written by a newer muster (schema " +
                                        std::to_string(there) + "; this version supports up to " +
                                        std::to_string(kSchema) +
                                        "); run the newer version or upgrade this one");
  }
  for (; there < version; ++there) {
    kMigrations[there](connection);
    sql << "UPDATE schema_version SET version = version + 1";
  }
  return {};
}

long long stored_schema(Connection& connection) {
  try {
    long long version = 0;
    connection.session() << "SELECT version FROM schema_version", soci::into(version);
    return version;
  } catch (const std::exception&) {
    return 0;
  }
}

Status bring_up_to_date(Connection& connection, const std::function<Status()>& then) {
  try {
    return bring_up(connection, then);
  } catch (const std::exception& error) {
    return fail(connection.passes(error) ? Code::kUnavailable : Code::kDisk,
                connection.name() +
                    ": the schema migration failed and was rolled back: " + reason_of(error));
  }
}

}  // namespace muster::io
