#include "io/database/schema/submitter_rows.h"

#include "base/name_key.h"
#include "base/printable.h"

namespace muster::io {

void write_submitters(soci::session& sql, const pb::JobRow& run) {
  if (run.submitters().empty()) return;
  sql << "DELETE FROM submitters WHERE job = :job AND run = " << run.run(), soci::use(run.job());
  for (const pb::Submitter& submitter : run.submitters()) {
    const std::string researcher = key_of(printable(submitter.researcher()));
    const std::string name = printable(submitter.name());
    sql << "INSERT INTO submitters (job, run, researcher, name) VALUES (:job, " << run.run()
        << ", :researcher, :name) ON CONFLICT DO NOTHING",
        soci::use(run.job()), soci::use(researcher), soci::use(name);
  }
}

RunCondition named_by(const std::string& researcher, const std::string& name) {
  const std::string group = printable(name) + "/";
  return {
      "(job, run) IN (SELECT job, run FROM submitters WHERE researcher = :named_by AND "
      "SUBSTR(name || '/', 1, LENGTH(CAST(:measured AS TEXT))) = :group_name)",
      {key_of(printable(researcher)), group, group}};
}

}  // namespace muster::io
