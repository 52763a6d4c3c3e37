#include "io/database/jobs/voter_rows.h"

#include "io/database/connection/execute_once.h"
#include "io/database/schema/rows.h"
#include "roles/distrust.h"

namespace muster::io {

std::vector<std::string> supporters_of(const pb::ItemResult& item) {
  const auto& earlier = item.reused_from().voters();
  std::vector<std::string> machines(earlier.begin(), earlier.end());
  for (const pb::ItemVote& vote : item.votes()) {
    if (vote.agrees() && !vote.late()) machines.push_back(vote.machine());
  }
  return machines;
}

namespace {

template <typename Save>
void insert_voters(soci::session& sql, const Save& save, const std::set<std::string>& machines) {
  if (machines.empty()) return;
  soci::statement statement(sql);
  statement.exchange(soci::use(save.job));
  std::string values;
  size_t count = 0;
  for (const std::string& machine : machines) {
    statement.exchange(soci::use(machine));
    values.append(values.empty() ? "(:m" : ", (:m").append(std::to_string(++count)) += ')';
  }
  execute_once(statement,
               "INSERT INTO run_voters (job, run, machine, revoked, recounted) SELECT :job, " +
                   std::to_string(save.run) +
                   ", column1, (SELECT COUNT(*) FROM distrusted_machines WHERE machine = column1), "
                   "0 FROM (VALUES " +
                   values + ") AS voters WHERE TRUE ON CONFLICT (job, run, machine) DO NOTHING");
}

}  // namespace

void write_voters(soci::session& sql, const roles::SaveItems& save) {
  std::set<std::string> machines;
  for (const pb::ItemResult& item : save.chunk.results()) {
    for (const std::string& machine : supporters_of(item)) machines.insert(machine);
  }
  insert_voters(sql, save, machines);
}

void write_voters(soci::session& sql, const roles::SaveVotes& save) {
  std::set<std::string> machines;
  for (const pb::OpenVotes& part : save.parts) {
    for (const pb::StoredVote& vote : part.votes()) machines.insert(vote.machine());
  }
  insert_voters(sql, save, machines);
}

void write_trust(soci::session& sql, const pb::MachineRow& machine) {
  const std::string& id = machine.machine();
  if (!roles::is_distrusted(machine)) {
    sql << "DELETE FROM distrusted_machines WHERE machine = :machine", soci::use(id);
    return;
  }
  sql << "INSERT INTO distrusted_machines (machine) VALUES (:machine) ON CONFLICT (machine) DO "
         "NOTHING",
      soci::use(id);
  sql << "UPDATE run_voters SET revoked = 1 WHERE machine = :machine AND revoked = 0",
      soci::use(id);
}

std::set<std::string> revoked_voters(soci::session& sql, const std::string& job, uint32_t run) {
  const soci::rowset<std::string> machines =
      (sql.prepare << "SELECT machine FROM run_voters WHERE revoked = 1 AND job = :job AND run = "
                   << run,
       soci::use(job));
  return {machines.begin(), machines.end()};
}

std::optional<RunId> next_run_to_recount(soci::session& sql) {
  std::string job;
  long long run = 0;
  sql << "SELECT job, run FROM run_voters AS v WHERE revoked = 1 AND recounted = 0 AND (SELECT "
         "state FROM jobs WHERE job = v.job AND run = v.run) IN " +
             list_of_what_is_over() + " LIMIT 1",
      soci::into(job), soci::into(run);
  if (!sql.got_data()) return std::nullopt;
  return RunId{job, static_cast<uint32_t>(run)};
}

void set_recounted(soci::session& sql, const RunId& id, bool is_recounted) {
  sql << "UPDATE run_voters SET recounted = " << (is_recounted ? 1 : 0)
      << " WHERE revoked = 1 AND job = :job AND run = " << id.run,
      soci::use(id.job);
}

int64_t recount_revision(soci::session& sql) {
  long long count = 0;
  sql << "SELECT COUNT(*) FROM run_voters WHERE revoked = 1 AND recounted = 1", soci::into(count);
  return count;
}

}  // namespace muster::io
