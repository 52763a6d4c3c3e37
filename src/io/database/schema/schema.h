#pragma once

#include <cstddef>
#include <functional>

#include "base/result.h"
#include "io/database/connection/connection.h"

namespace muster::io {

// The tables as this program knows them, after so many migrations:
//
//   pool                 one row: which server has it, and the storage view
//   identity, clock      one row each: what the pool is, and the time that it has counted
//   jobs, results        a run each; what came out of it, a row a task and metric
//   abridged_jobs        shorter copies of the rows of runs with many tasks
//   private_jobs         the jobs that only their owner and operators see (private_jobs.h)
//   lab_runs             the runs that the website hides from visitors (private_jobs.h)
//   submitters           who has asked for each run, and under which name (submitter_rows.h)
//   experiments, experiment_runs
//                        commands, and the runs that each made or reused (experiment_tables.h)
//   removed_runs         the numbers of removed runs, and what they count towards a quota
//   withdrawals          one row: how often runs were removed or hidden (revise_job.h)
//   machines, reasons    what is held against machines; why something waited or did not count
//   item_marks, item_blobs
//                        what became of the items of a run: a character each, in parts of a task;
//                        their answers and votes in rows of 256, packed (item_rows.h)
//   texts, run_texts     long generated texts, and the runs that use them (packed_chunk.h)
//   machine_shares       who answered how many of them, in rows of the same 256
//   pages, reports       the requests of jobs, and the metrics that clients reported (page_rows.h)
//   gradings, grades, judge_jobs
//                        verdicts that clients added to runs, and their judges (grading_rows.h)
//   answers              which chunks have the answers that later jobs reuse (answer_rows.h)
//   open_votes           the votes that open items have so far (open_vote_rows.h)
//   run_voters, distrusted_machines
//                        whose votes each run relies on, and which are revoked (voter_rows.h)
//   machine_sightings    which machines were here: since when, until when
//   machine_owners       whose machines were that answered anything
//   machine_labels       what machines are called by their owners: the website's
//   join_tokens          who is let in
//   token_uses           when a program asked the website by one of them last: the website's
//   users, sessions, email_tokens, notification_prefs, audit_log
//                        who people are, who is signed in, who did what: the website's
//   invitations          links that create an account (invitations.h)
//   mailer               one row: when a mailer was last running (mailer_presence.h)
//   outbox, mail_key     what is to be told by mail (roles/mailer), and what its links are made
//   under authority            the pool's certificate, and its key under seal
//
// What the server itself keeps of a thing is `row`, a message in hexadecimal. The columns beside it
// are for those who ask the database: written in the same statement, and never read back. Whose
// something is (`researcher`, `owner`) they say by his key (name_key.h), however he was spelt.
constexpr long long kSchema = 18;

constexpr size_t kMarksPerPart = 1024;  // In a row of item_marks.

// Its tables, and by what the rows of each are told apart.
struct Table {
  const char* name;
  const char* key;
};
constexpr Table kTables[] = {{"pool", "id"},
                             {"identity", "id"},
                             {"clock", "id"},
                             {"authority", "id"},
                             {"jobs", "job, run"},
                             {"abridged_jobs", "job, run"},
                             {"private_jobs", "private_job"},
                             {"lab_runs", "lab_job, lab_run"},
                             {"submitters", "job, run, researcher"},
                             {"experiments", "experiment"},
                             {"experiment_runs", "experiment, entry, part"},
                             {"removed_runs", "job, run"},
                             {"withdrawals", "id"},
                             {"results", "job, run, task, metric"},
                             {"machines", "machine"},
                             {"reasons", "job, run, number"},
                             {"item_marks", "job, run, task, part"},
                             {"texts", "digest"},
                             {"run_texts", "digest, job, run"},
                             {"item_blobs", "job, run, task, chunk"},
                             {"machine_shares", "job, run, task, chunk, machine"},
                             {"pages", "owner, digest"},
                             {"reports", "job, run"},
                             {"gradings", "job, run, grading"},
                             {"grades", "job, run, grading, task, first_item"},
                             {"judge_jobs", "job, run, judge_job"},
                             {"answers", "model_key, request_digest, owner"},
                             {"open_votes", "model_key, request_digest, job, run, segment, kind"},
                             {"run_voters", "job, run, machine"},
                             {"distrusted_machines", "machine"},
                             {"machine_sightings", "machine"},
                             {"machine_owners", "machine"},
                             {"machine_labels", "machine"},
                             {"join_tokens", "token"},
                             {"token_uses", "token"},
                             {"users", "user_id"},
                             {"notification_prefs", "user_id, kind"},
                             {"outbox", "message_id"},
                             {"mail_key", "id"},
                             {"audit_log", "entry"}};

// What no backup has: whoever was signed in does so again, and a link in a mail is asked for again.
constexpr const char* kPassingTables[] = {"sessions", "email_tokens", "invitations", "mailer"};

// Creates what is missing, all of it or nothing. Forward only. kUnsupported: it was made by a newer
// muster. kDisk: a migration failed, and has changed nothing. `then` is a part of it: where that
// fails, nothing is changed either.
Status bring_up_to_date(
    Connection& connection, const std::function<Status()>& then = [] { return Status(); });

// The same as a part of its caller's transaction, up to a schema: as far as `version`, unless it is
// there already. Throws what SOCI does, too.
Status migrate(Connection& connection, long long version);

// The database's schema version, or 0 if it has none. Call it outside a transaction.
long long stored_schema(Connection& connection);

}  // namespace muster::io
