#include "io/database/jobs/experiment_rows.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/lower_case.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "io/database/connection/connection.h"
#include "io/database/schema/experiment_tables.h"
#include "io/database/schema/message_text.h"
#include "wire/runs/experiment.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"

namespace muster::io {
namespace {

using Experiments = std::vector<pb::Experiment>;

// Of one researcher's experiments. It bounds their space, since no quota counts a reused run.
constexpr long long kMaxRecordedRuns = 250'000;
constexpr size_t kAllExperiments = std::numeric_limits<int32_t>::max();

// A condition on the table experiments, and the values of its placeholders in order.
struct ExperimentQuery {
  std::string sql = "1 = 1";
  std::vector<std::string> values{};

  void add(const std::string& condition, const std::vector<std::string>& more = {}) {
    sql.append(" AND ").append(condition);
    values.insert(values.end(), more.begin(), more.end());
  }
  // `condition` is on the table experiment_runs.
  void add_has_run(const std::string& condition, const std::vector<std::string>& more) {
    add("experiment IN (SELECT experiment FROM experiment_runs WHERE " + condition + ")", more);
  }
  void add_job(const std::string& job, uint32_t run) {
    add_has_run("run_job = :job AND removed = 0" +
                    (run == 0 ? "" : " AND run_number = " + std::to_string(run)),
                {job});
  }
};

// The column `name` is a name, or is in its group. Both placeholders take that name and a slash.
constexpr const char* kNameIsSelected =
    "SUBSTR(name || '/', 1, LENGTH(CAST(:measured AS TEXT))) = :group_name";

// A job's next run inherits its name, even if no command gives it. That run then stands for the
// recorded one, so that a name follows a repetition without --name.
constexpr const char* kInheritingRun =
    "(SELECT COALESCE(MAX(s.run), 0) FROM submitters AS s WHERE s.job = r.run_job AND s.run > "
    "r.run_number AND s.researcher = r.researcher AND s.name = r.name AND s.name <> '' AND NOT "
    "EXISTS (SELECT 1 FROM experiment_runs AS o WHERE o.run_job = s.job AND o.run_number = s.run "
    "AND o.researcher = s.researcher AND o.name = s.name))";

Status read_experiment_entries(soci::session& sql, pb::Experiment& experiment) {
  std::string name, job, text;
  long long part = 0, number = 0, inheriting = 0, accepted_ms = 0, removed = 0;
  soci::statement rows =
      (sql.prepare << "SELECT part, name, run_job, run_number, " << kInheritingRun
                   << ", accepted_ms, removed, row FROM experiment_runs AS r WHERE experiment = "
                      ":id ORDER BY entry, part",
       soci::use(experiment.id()), soci::into(part), soci::into(name), soci::into(job),
       soci::into(number), soci::into(inheriting), soci::into(accepted_ms), soci::into(removed),
       soci::into(text));
  rows.execute();
  while (rows.fetch()) {
    if ((part == 0 || experiment.entries().empty()) && !from_text(text, *experiment.add_entries()))
      return fail(Code::kDisk, "a row of the table experiment_runs cannot be read");
    pb::ExperimentRun& run = *experiment.mutable_entries()->rbegin()->add_runs();
    run.set_name(name);
    run.set_job(job);
    run.set_run(static_cast<uint32_t>(std::max(number, inheriting)));
    run.set_is_removed(removed != 0 && inheriting == 0);
    run.set_accepted_at_ms(inheriting == 0 ? accepted_ms : 0);
  }
  return {};
}

Result<Experiments> query_experiments(soci::session& sql, const ExperimentQuery& where,
                                      size_t most) {
  Experiments experiments;
  {
    auto query = (sql.prepare << "SELECT row FROM experiments WHERE " << where.sql
                              << " ORDER BY started_ms DESC, experiment DESC LIMIT " << most);
    for (const std::string& value : where.values) query, soci::use(value);
    const soci::rowset<std::string> texts = query;
    for (const std::string& text : texts) {
      if (!from_text(text, experiments.emplace_back()))
        return fail(Code::kDisk, "a row of the table experiments cannot be read");
    }
  }
  for (pb::Experiment& one : experiments) MUSTER_TRY_STATUS(read_experiment_entries(sql, one));
  return experiments;
}

Result<Experiments> experiments_in_group(soci::session& sql, const std::string& researcher,
                                         const std::string& name) {
  MUSTER_TRY_STATUS(wire::check_run_name(name));
  ExperimentQuery where;
  where.add("researcher = :researcher", {researcher});
  where.add(kNameIsSelected, {name + "/", name + "/"});
  return query_experiments(sql, where, kAllExperiments);
}

Status check_room_for_runs(soci::session& sql, const std::string& researcher) {
  long long runs = 0;
  sql << "SELECT COUNT(*) FROM experiment_runs WHERE researcher = :researcher",
      soci::use(researcher), soci::into(runs);
  if (runs < kMaxRecordedRuns) return {};
  return fail(Code::kUnsupported, "your experiments have " + std::to_string(kMaxRecordedRuns) +
                                      " runs, which is the limit; remove some with 'muster rm'");
}

// Replaces or appends the entries of `given`, and writes only those.
Status merge_experiment(soci::session& sql, pb::Experiment stored, const pb::Experiment& given) {
  const int known = stored.entries_size();
  std::vector<int> positions;
  for (const pb::ExperimentEntry& entry : given.entries()) {
    const auto same = std::ranges::find_if(stored.entries(), [&](const auto& one) {
      return one.model() == entry.model() && one.variant() == entry.variant();
    });
    const auto position = static_cast<int>(same - stored.entries().begin());
    *(position == stored.entries_size() ? stored.add_entries() : stored.mutable_entries(position)) =
        entry;
    positions.push_back(position);
  }
  MUSTER_TRY_STATUS(wire::check_experiment(stored));
  stored.set_updated_at_ms(given.updated_at_ms());
  if (stored.entries_size() > known) {
    MUSTER_TRY_STATUS(check_room_for_runs(sql, stored.researcher()));
    stored.set_started_at_ms(given.started_at_ms());
    stored.set_named_at_ms(given.named_at_ms());
  }
  for (const int position : positions)
    write_experiment_entry(sql, stored, position, stored.entries(position));
  write_experiment_head(sql, stored);
  return {};
}

Result<std::string> keep_experiment(soci::session& sql, const std::string& researcher,
                                    const pb::PutExperiment& asked, int64_t now_ms) {
  pb::Experiment given = asked.experiment();
  given.DiscardUnknownFields();
  given.set_id(wire::experiment_id(researcher, asked.key()));
  given.set_researcher(researcher);
  given.set_started_at_ms(now_ms);
  given.set_named_at_ms(now_ms);
  given.set_updated_at_ms(now_ms);
  MUSTER_TRY_STATUS(wire::check_experiment(given));
  const auto has_run = [](const pb::ExperimentEntry& entry) {
    return std::ranges::any_of(entry.runs(), wire::is_present);
  };
  // Only the removal of its last run deletes an experiment without a name.
  if (std::ranges::none_of(given.entries(), has_run))
    return fail(Code::kInvalidArgument, "an experiment needs a submitted run");
  ExperimentQuery where;
  where.add("experiment = :id", {given.id()});
  MUSTER_TRY(Experiments stored, query_experiments(sql, where, asked.restarts() ? 0 : 1));
  if (!stored.empty()) {
    MUSTER_TRY_STATUS(merge_experiment(sql, std::move(stored.front()), given));
    return given.id();
  }
  MUSTER_TRY_STATUS(check_room_for_runs(sql, researcher));
  write_experiment(sql, given);
  return given.id();
}

Status rename_experiments(soci::session& sql, const std::string& researcher,
                          const pb::PutExperiment::Renaming& renaming, int64_t now_ms) {
  const auto renamed = [&](const std::string& name) {
    if (renaming.to().empty()) return std::string();
    if (!wire::is_selected_by(name, renaming.from())) return name;
    return renaming.to() + name.substr(renaming.from().size());
  };
  MUSTER_TRY(Experiments experiments, experiments_in_group(sql, researcher, renaming.from()));
  for (pb::Experiment& experiment : experiments) {
    experiment.set_name(renamed(experiment.name()));
    experiment.set_named_at_ms(now_ms);
    experiment.set_updated_at_ms(now_ms);
    for (pb::ExperimentEntry& entry : *experiment.mutable_entries()) {
      entry.set_name(renamed(entry.name()));
      for (pb::ExperimentRun& run : *entry.mutable_runs()) run.set_name(renamed(run.name()));
    }
    MUSTER_TRY_STATUS(wire::check_experiment(experiment));
    write_experiment(sql, experiment);
  }
  return {};
}

// A run that leaves the group of a larger experiment keeps its name there. Returns whether the
// experiment has the run under the new name.
bool follow_renamed_run(const pb::JobRow& row, const std::string& from, const pb::Submitter& to,
                        pb::Experiment& experiment) {
  const bool is_alone = experiment.entries_size() == 1 && experiment.entries(0).runs_size() == 1;
  const bool follows = is_alone || wire::is_selected_by(to.name(), experiment.name());
  bool has_run = false;
  for (pb::ExperimentEntry& entry : *experiment.mutable_entries()) {
    for (pb::ExperimentRun& run : *entry.mutable_runs()) {
      if (run.job() != row.job() || run.run() != row.run()) continue;
      if (follows && run.name() == from) {
        run.set_name(to.name());
        if (entry.runs_size() == 1) entry.set_name(to.name());
        if (is_alone) experiment.set_name(to.name());
      }
      has_run |= run.name() == to.name();
    }
  }
  if (is_alone) experiment.set_named_at_ms(std::max(experiment.named_at_ms(), to.named_at_ms()));
  experiment.set_updated_at_ms(std::max(experiment.updated_at_ms(), to.named_at_ms()));
  return has_run;
}

}  // namespace

Result<Experiments> read_experiments(soci::session& sql, const ExperimentFilter& filter,
                                     size_t most) {
  const std::string researcher = key_of(filter.viewer.name);
  ExperimentQuery where;
  if (!filter.viewer.sees_all) {
    if (researcher.empty()) return Experiments();
    where.add("researcher = :researcher", {researcher});
  } else if (filter.only_own && researcher.empty()) {
    where.add("researcher = ''");
  } else if (filter.only_own) {
    where.add("researcher IN (:researcher, '', 'local')", {researcher});
  }
  if (!filter.id.empty()) where.add("experiment = :id", {printable(filter.id)});
  if (!filter.text.empty()) {
    where.add("search_text LIKE :text ESCAPE '\\'", {pattern_of(lower(printable(filter.text)))});
  }
  if (!filter.name.empty()) {
    const std::string group = printable(filter.name) + "/";
    if (filter.viewer.sees_all) {
      where.add_has_run(kNameIsSelected, {group, group});
    } else {
      where.add_has_run(std::string("researcher = :named_by AND ") + kNameIsSelected,
                        {researcher, group, group});
    }
  }
  if (!filter.job.empty()) where.add_job(printable(filter.job), filter.run);
  if (filter.after) {
    where.add("(started_ms, experiment) < (" + std::to_string(filter.after->started_at_ms()) +
                  ", :after)",
              {printable(filter.after->id())});
  }
  return query_experiments(sql, where, most);
}

Result<std::string> change_experiments(soci::session& sql, const std::string& researcher,
                                       const pb::PutExperiment& asked, int64_t now_ms) {
  if (asked.has_experiment()) return keep_experiment(sql, researcher, asked, now_ms);
  if (asked.has_renaming()) {
    MUSTER_TRY_STATUS(rename_experiments(sql, researcher, asked.renaming(), now_ms));
    return std::string();
  }
  MUSTER_TRY(const Experiments removed,
             experiments_in_group(sql, researcher, asked.removed_name()));
  for (const pb::Experiment& experiment : removed) delete_experiment(sql, experiment.id());
  return std::string();
}

void remove_from_experiments(soci::session& sql, const pb::JobRow& before,
                             const pb::JobRow* after) {
  const std::string of_run =
      " WHERE run_job = :job AND run_number = " + std::to_string(before.run());
  const std::string mark = "UPDATE experiment_runs SET removed = 1" + of_run;
  bool has_marked = after == nullptr;
  if (after == nullptr) sql << mark, soci::use(before.job());
  for (const pb::Submitter& submitter : wire::submitters_of(before)) {
    if (after == nullptr || wire::is_submitter(submitter.researcher(), *after)) continue;
    const std::string researcher = key_of(submitter.researcher());
    sql << mark << " AND researcher = :researcher", soci::use(before.job()), soci::use(researcher);
    has_marked = true;
  }
  if (!has_marked) return;
  const soci::rowset<std::string> rows =
      (sql.prepare << "SELECT DISTINCT experiment FROM experiment_runs AS r" << of_run
                   << " AND NOT EXISTS (SELECT 1 FROM experiment_runs AS o WHERE o.experiment = "
                      "r.experiment AND o.run_job <> '' AND o.removed = 0)",
       soci::use(before.job()));
  for (const std::string& id : std::vector<std::string>(rows.begin(), rows.end()))
    delete_experiment(sql, id);
}

void rename_in_experiments(soci::session& sql, const pb::JobRow& before, const pb::JobRow& after) {
  const std::vector<pb::Submitter> earlier = wire::submitters_of(before);
  for (const pb::Submitter& to : after.submitters()) {
    const auto from = std::ranges::find_if(earlier, [&](const pb::Submitter& one) {
      return is_same_name(one.researcher(), to.researcher());
    });
    if (from == earlier.end() ||
        (from->name() == to.name() && from->named_at_ms() == to.named_at_ms()))
      continue;
    ExperimentQuery where;
    where.add("researcher = :researcher", {key_of(to.researcher())});
    where.add_job(after.job(), 0);
    // The run's new name works without an experiment, so an unreadable one does not stop it.
    for (pb::Experiment& experiment :
         query_experiments(sql, where, kAllExperiments).value_or(Experiments())) {
      if (follow_renamed_run(after, from->name(), to, experiment))
        write_experiment(sql, experiment);
    }
  }
}

void renumber_in_experiments(soci::session& sql, const pb::JobRow& run) {
  sql << "UPDATE experiment_runs SET removed = 0, run_number = " << run.run()
      << " WHERE run_job = :job AND accepted_ms > 0 AND accepted_ms = " << run.accepted_at_ms(),
      soci::use(run.job());
}

}  // namespace muster::io
