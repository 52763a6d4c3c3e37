#include "io/database/schema/experiment_tables.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/lower_case.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"
#include "wire/model/model_label.h"
#include "wire/runs/experiment.h"
#include "wire/runs/submitters.h"

namespace muster::io {
namespace {

// A run's columns are not called `job` and `run`, because kept/copy_run.h would then move its rows.
constexpr const char* kExperimentSchema[] = {
    ("CREATE TABLE experiments (experiment TEXT PRIMARY KEY, researcher TEXT NOT NULL, "
     "name TEXT NOT NULL, started_ms BIGINT NOT NULL, search_text TEXT NOT NULL, "
     "row TEXT NOT NULL)"),
    "CREATE INDEX experiments_started ON experiments (started_ms, experiment)",
    "CREATE INDEX experiments_researcher ON experiments (researcher, started_ms, experiment)",
    ("CREATE TABLE experiment_runs (experiment TEXT NOT NULL, entry BIGINT NOT NULL, "
     "part BIGINT NOT NULL, researcher TEXT NOT NULL, name TEXT NOT NULL, run_job TEXT NOT NULL, "
     "run_number BIGINT NOT NULL, accepted_ms BIGINT NOT NULL, removed BIGINT NOT NULL, "
     "row TEXT NOT NULL, PRIMARY KEY (experiment, entry, part))"),
    "CREATE INDEX experiment_runs_job ON experiment_runs (run_job, run_number)",
    "CREATE INDEX experiment_runs_name ON experiment_runs (researcher, name)",
};

std::string experiment_search_text(const pb::Experiment& experiment) {
  std::string text = experiment.name() + " " + experiment.command();
  std::set<std::string> seen;
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    if (seen.insert(entry.model()).second) text.append(" ").append(entry.model());
  }
  return lower(printable(text, 2 * wire::kMaxCommandBytes));
}

// By researcher, the earliest first, each with only that submitter. A row that cannot be read is
// left out; its name still works if the row is repaired.
std::map<std::string, std::vector<pb::JobRow>> read_named_runs(soci::session& sql) {
  const soci::rowset<std::string> texts =
      (sql.prepare << "SELECT " << abridged_row_of("jobs")
                   << " FROM jobs WHERE (job, run) IN (SELECT job, run FROM submitters WHERE name "
                      "<> '') ORDER BY accepted_ms, job, run");
  std::map<std::string, std::vector<pb::JobRow>> runs;
  for (const std::string& text : texts) {
    pb::JobRow whole;
    if (!from_text(text, whole)) continue;
    for (const pb::Submitter& submitter : whole.submitters()) {
      pb::JobRow& run = runs[key_of(submitter.researcher())].emplace_back();
      run.set_job(whole.job());
      run.set_run(whole.run());
      run.set_accepted_at_ms(whole.accepted_at_ms());
      run.mutable_model()->set_name(wire::model_label(whole.model()));
      *run.add_submitters() = submitter;
    }
  }
  return runs;
}

}  // namespace

void write_experiment(soci::session& sql, const pb::Experiment& experiment) {
  sql << "DELETE FROM experiment_runs WHERE experiment = :id", soci::use(experiment.id());
  for (int i = 0; i < experiment.entries_size(); ++i)
    write_experiment_entry(sql, experiment, i, experiment.entries(i));
  write_experiment_head(sql, experiment);
}

void write_experiment_head(soci::session& sql, const pb::Experiment& experiment) {
  pb::Experiment head = experiment;
  head.clear_entries();
  const std::string text = to_text(head), search = experiment_search_text(experiment);
  sql << "INSERT INTO experiments (experiment, researcher, name, started_ms, search_text, row) "
         "VALUES (:id, :researcher, :name, "
      << head.started_at_ms()
      << ", :search, :text) ON CONFLICT (experiment) DO UPDATE SET name = excluded.name, "
         "started_ms = excluded.started_ms, search_text = excluded.search_text, row = excluded.row",
      soci::use(head.id()), soci::use(head.researcher()), soci::use(head.name()), soci::use(search),
      soci::use(text);
}

void write_experiment_entry(soci::session& sql, const pb::Experiment& experiment, int position,
                            const pb::ExperimentEntry& entry) {
  pb::ExperimentEntry labels = entry;
  labels.clear_runs();
  const std::string text = to_text(labels);
  sql << "DELETE FROM experiment_runs WHERE experiment = :id AND entry = " << position,
      soci::use(experiment.id());
  for (int part = 0; part < entry.runs_size(); ++part) {
    const pb::ExperimentRun& run = entry.runs(part);
    sql << "INSERT INTO experiment_runs (experiment, entry, part, researcher, name, run_job, "
           "run_number, accepted_ms, removed, row) VALUES (:id, "
        << position << ", " << part << ", :researcher, :name, :job, " << run.run() << ", "
        << run.accepted_at_ms() << ", " << (run.is_removed() ? 1 : 0) << ", :text)",
        soci::use(experiment.id()), soci::use(experiment.researcher()), soci::use(run.name()),
        soci::use(run.job()), soci::use(text);
  }
}

void delete_experiment(soci::session& sql, const std::string& id) {
  for (const char* table : {"experiment_runs", "experiments"})
    sql << "DELETE FROM " << table << " WHERE experiment = :id", soci::use(id);
}

void migrate_to_experiments(soci::session& sql) {
  for (const char* statement : kExperimentSchema) sql << statement;
  for (const auto& [researcher, runs] : read_named_runs(sql)) {
    // The names of a group that exceeds the limits stay unrecorded, and resolve as such.
    std::set<std::string> skipped;
    for (pb::Experiment& experiment : wire::experiments_of_names(runs)) {
      const std::string group = experiment.name().substr(0, experiment.name().find('/'));
      if (!wire::check_experiment(experiment)) skipped.insert(group);
      if (skipped.contains(group)) continue;
      experiment.set_id(wire::experiment_id(researcher, experiment.id()));
      experiment.set_researcher(researcher);
      write_experiment(sql, experiment);
    }
  }
}

}  // namespace muster::io
