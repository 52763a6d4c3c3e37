#include "io/database/schema/private_jobs.h"

#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/name_key.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"

namespace muster::io {
namespace {

void add_lab_run(soci::session& sql, const std::string& job, long long run) {
  sql << "INSERT INTO lab_runs (lab_job, lab_run) VALUES (:job, :run) ON CONFLICT DO NOTHING",
      soci::use(job), soci::use(run);
}

}  // namespace

void note_visibility(soci::session& sql, const pb::JobRow& run) {
  if (wire::is_hidden_from_visitors(run)) {
    add_lab_run(sql, run.job(), run.run());
  } else if (wire::is_lab_run(run)) {
    sql << "DELETE FROM lab_runs WHERE lab_job = :job AND lab_run = " << run.run(),
        soci::use(run.job());
  }
  if (!run.request().is_private()) return;
  const std::string owner = to_hex(key_of(run.researcher()));
  sql << "INSERT INTO private_jobs (private_job, owner_hex) VALUES (:job, :owner) "
         "ON CONFLICT (private_job) DO NOTHING",
      soci::use(run.job()), soci::use(owner);
}

std::string visible_to(const wire::JobViewer& viewer) {
  if (viewer.sees_all) return "1 = 1";
  const std::string owner = to_hex(key_of(viewer.name));  // Hexadecimal is safe in a statement.
  std::string condition = "NOT EXISTS (SELECT 1 FROM private_jobs WHERE private_job = job" +
                          (owner.empty() ? "" : " AND owner_hex <> '" + owner + "'") + ")";
  if (!viewer.is_visitor) return condition;
  return condition +
         " AND NOT EXISTS (SELECT 1 FROM lab_runs WHERE lab_job = job AND lab_run = run)";
}

void migrate_to_lab_runs(soci::session& sql) {
  constexpr int kRowsPerQuery = 100;  // PostgreSQL's client holds a whole result in memory.
  sql << "CREATE TABLE lab_runs (lab_job TEXT NOT NULL, lab_run BIGINT NOT NULL, "
         "PRIMARY KEY (lab_job, lab_run))";
  std::pair<std::string, long long> last;
  for (size_t count = kRowsPerQuery; count == kRowsPerQuery;) {
    std::vector<std::string> jobs(kRowsPerQuery + 1), texts(jobs.size());
    std::vector<long long> runs(jobs.size());
    sql << "SELECT job, run, " << abridged_row_of("jobs") << " FROM jobs WHERE (job, run) > (:job, "
        << last.second << ") ORDER BY job, run LIMIT " << kRowsPerQuery,
        soci::use(last.first), soci::into(jobs), soci::into(runs), soci::into(texts);
    count = sql.got_data() ? jobs.size() : 0;
    for (size_t i = 0; i < count; ++i) {
      pb::JobRow row;
      if (!from_text(texts[i], row) || wire::is_hidden_from_visitors(row))
        add_lab_run(sql, jobs[i], runs[i]);
      last = {jobs[i], runs[i]};
    }
  }
}

}  // namespace muster::io
