// rename, private, publish and rm: the commands that change stored runs.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/experiments/stored_experiments.h"
#include "cli/flags/flag_checks.h"
#include "cli/local/kept_runs.h"
#include "cli/output/invocation.h"
#include "cli/runs/named_runs.h"
#include "cli/runs/run_lookup.h"
#include "client/pool_client.h"
#include "wire/job_state.h"
#include "wire/runs/audience.h"
#include "wire/runs/experiment.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"

namespace muster::cli {
namespace {

struct ChangeOptions {
  ServerAddress server;
  bool json = false;
  std::vector<std::string> runs;
  pb::ChangeJob change;  // Without its job.
};

struct ChangedJob {
  pb::JobRow row;
  pb::ChangeJob change;
  bool shows_run = false;
};

bool has_experiment_in_group(const std::vector<pb::Experiment>& experiments,
                             const std::string& name) {
  return std::ranges::any_of(experiments, [&](const pb::Experiment& one) {
    return wire::is_selected_by(one.name(), name);
  });
}

// A name reaches the runs that carry it. An experiment's other runs carry the names of later
// commands, and only `private` reaches those too.
Result<std::vector<pb::JobRow>> runs_to_change(client::PoolClient& pool, const std::string& text,
                                               const pb::ChangeJob& change) {
  auto carried = find_jobs_to_change(pool, text);
  if (wire::changes_publication(change) || !wire::check_run_name(text) ||
      (!carried && carried.error().code != Code::kNotFound))
    return carried;
  std::vector<pb::JobRow> rows = carried.value_or(std::vector<pb::JobRow>());
  if (change.make_private()) {
    PoolRunStore store(pool);
    MUSTER_TRY(const NamedRuns shown, find_named_runs(store, text));
    rows.insert(rows.end(), shown.rows.begin(), shown.rows.end());
  }
  if (!rows.empty()) return rows;
  MUSTER_TRY(const auto experiments, experiments_named(pool, text));
  if (has_experiment_in_group(experiments, text)) return rows;
  return carried;
}

// Renaming a group replaces only the group's part of each name.
Status add_changes(client::PoolClient& pool, const std::string& text, const pb::ChangeJob& change,
                   std::vector<ChangedJob>& jobs) {
  RunName named{.job = text};
  const bool is_id = wire::looks_like_job_id(text);
  if (is_id) {
    MUSTER_TRY(named, parse_run_name(text));
  }
  if (named.run != 0 && !change.remove() && !wire::changes_publication(change))
    return fail(Code::kInvalidArgument, "this applies to all runs of a job; write " + named.job);
  MUSTER_TRY(const auto rows, runs_to_change(pool, named.job, change));
  for (const pb::JobRow& row : rows) {
    MUSTER_TRY(const pb::JobRow latest, find_latest_run(pool, row.job()));
    if (!change.has_name() && !wire::is_over(latest.state())) {
      return fail(Code::kFailed, job_with_name(latest) +
                                     " is still running; wait for its end, or stop it with " +
                                     quoted_command("cancel " + row.job()));
    }
    if (named.run > row.run())
      return fail(Code::kNotFound, job_with_name(row) + " has no run " + std::to_string(named.run));
    MUSTER_TRY_STATUS(wire::check_publishable(row, change));
    // A name reaches only the runs that carry it, but privacy belongs to the whole job.
    const uint32_t run = is_id || change.make_private() ? named.run : row.run();
    const bool shows_run = run != 0 && (is_id || latest.run() > 1);
    pb::ChangeJob& one = jobs.emplace_back(ChangedJob{row, change, shows_run}).change;
    one.set_job(row.job());
    one.set_run(run);
    const std::string old_name = wire::own_run_name(row);
    if (change.name().empty() || !wire::is_selected_by(old_name, text)) continue;
    one.set_name(change.name() + old_name.substr(text.size()));
    MUSTER_TRY_STATUS(wire::check_run_name(one.name()));
  }
  return {};
}

std::string change_in_words(const ChangedJob& job, const pb::ChangeJobReply& reply) {
  const pb::ChangeJob& change = job.change;
  const std::string run = !job.shows_run ? "" : "run " + std::to_string(change.run()) + " of ";
  const std::string subject = run + job_with_name(job.row);
  if (change.make_private()) return subject + " is private";
  if (change.publish_scores()) return subject + " shows its name and scores to visitors";
  if (change.has_publish())
    return subject + (change.publish() ? " is published" : " is not published");
  if (change.has_name())
    return subject + (change.name().empty() ? " has no name" : " is named " + change.name());
  if (reply.shared_runs() == 0) return subject + " is removed";
  return subject + " is no longer yours; it stays in the pool for another researcher";
}

Json change_json(const pb::ChangeJob& change, const pb::ChangeJobReply& reply) {
  Json json{{"job", change.job()}};
  if (change.has_name()) json["name"] = change.name();
  if (change.make_private()) json["private"] = true;
  if (wire::changes_publication(change)) json["published"] = change.publish();
  if (change.publish_scores()) json["scores_published"] = true;
  if (!change.remove()) return json;
  json["removed_runs"] = reply.changed_runs() - reply.shared_runs();
  json["shared_runs"] = reply.shared_runs();
  return json;
}

// Every argument is looked up first, so that a mistake in one changes nothing.
Result<std::vector<ChangedJob>> plan_changes(client::PoolClient& pool,
                                             const ChangeOptions& options) {
  std::vector<ChangedJob> jobs;
  for (const std::string& text : options.runs)
    MUSTER_TRY_STATUS(add_changes(pool, text, options.change, jobs));
  std::set<std::string> whole;
  std::set<std::pair<std::string, uint32_t>> seen;
  for (const ChangedJob& job : jobs) {
    if (job.change.run() == 0) whole.insert(job.row.job());
  }
  std::erase_if(jobs, [&](const ChangedJob& job) {
    const uint32_t run = job.change.run();
    return (run != 0 && whole.contains(job.row.job())) || !seen.emplace(job.row.job(), run).second;
  });
  return jobs;
}

// A job that cannot be made private does not keep the others public.
Status apply_changes(client::PoolClient& pool, const std::vector<ChangedJob>& jobs, bool json) {
  pb::ChangeJobReply total;
  Status refused;
  std::string still_public;
  for (size_t i = 0; i < jobs.size(); ++i) {
    const ChangedJob& job = jobs[i];
    const bool is_stopped = !refused && refused.error().code != Code::kFailed;
    const Result<pb::ChangeJobReply> reply = is_stopped
                                                 ? Result<pb::ChangeJobReply>(fail(refused.error()))
                                                 : pool.change_job(job.change);
    if (!reply && (!job.change.make_private() || jobs.size() == 1)) return fail(reply.error());
    if (!reply) {
      if (!is_stopped) pool.on_news(reply.error().message);
      refused = fail(reply.error());
      still_public += (still_public.empty() ? "" : ", ") + job_with_name(job.row);
      continue;
    }
    total.set_changed_runs(total.changed_runs() + reply->changed_runs());
    total.set_shared_runs(total.shared_runs() + reply->shared_runs());
    // In JSON, consecutive runs of one job share a line.
    if (json && i + 1 < jobs.size() && jobs[i + 1].row.job() == job.row.job() &&
        jobs[i + 1].change.name() == job.change.name())
      continue;
    const std::string line = json ? change_json(job.change, total).dump(-1, ' ', true)
                                  : printable(change_in_words(job, *reply));
    total.Clear();
    std::printf("%s\n", line.c_str());
    std::fflush(stdout);
  }
  if (refused) return {};
  return fail(refused.error().code, "these stay public: " + still_public);
}

// A note for each experiment that the arguments do not name, but that has one of the runs.
Result<std::vector<std::string>> notes_on_losses(client::PoolClient& pool,
                                                 const std::vector<std::string>& texts,
                                                 const std::vector<ChangedJob>& jobs) {
  std::vector<std::string> notes;
  for (const ChangedJob& job : jobs) {
    MUSTER_TRY(const auto experiments,
               PoolRunStore(pool).experiments_with({job.row.job(), job.change.run()}));
    for (const pb::Experiment& one : experiments) {
      const auto names_it = [&](const std::string& text) {
        return wire::is_selected_by(one.name(), text);
      };
      // The command's own line says enough about an experiment that is only this run.
      const bool is_only_this = one.entries_size() == 1 && one.entries(0).runs_size() == 1 &&
                                one.name() == wire::own_run_name(job.row);
      if (is_only_this || std::ranges::any_of(texts, names_it)) continue;
      const std::string subject = one.name().empty()
                                      ? one.id() + " (" + printable(one.command(), 100) + ")"
                                      : "'" + one.name() + "'";
      notes.push_back("the experiment " + subject + " has lost its run of job " + job.row.job());
    }
  }
  return notes;
}

Status remove_runs(client::PoolClient& pool, const ChangeOptions& options,
                   const std::vector<ChangedJob>& jobs) {
  MUSTER_TRY(const auto notes, notes_on_losses(pool, options.runs, jobs));
  MUSTER_TRY_STATUS(apply_changes(pool, jobs, options.json));
  for (const std::string& note : notes) pool.on_news(note);
  for (const std::string& text : options.runs) {
    if (!wire::check_run_name(text)) continue;
    MUSTER_TRY(auto left, experiments_named(pool, text));
    if (!has_experiment_in_group(left, text)) continue;
    std::set<std::string> kept;
    for (const pb::ExperimentEntry& entry : wire::resolve_name(text, std::move(left), {})) {
      for (const pb::ExperimentRun& run : entry.runs()) {
        if (!wire::is_present(run)) continue;
        // A run that waits for room in the store would return later.
        const auto found = pool.items(run.job(), run.run());
        if (!found && found.error().code == Code::kDisk) return fail(found.error());
        kept.insert(run.job() + "." + std::to_string(run.run()));
      }
    }
    MUSTER_TRY_STATUS(remove_experiments(pool, text));
    std::string note = "the experiment '" + text + "' is removed";
    if (!kept.empty()) note += "; these of its runs now have other names, and stay:";
    for (const std::string& run : kept) note += " " + run;
    pool.on_news(note);
  }
  return {};
}

// The server lets an experiment follow the renaming of an ended run, but not of a running one.
Status rename_runs(client::PoolClient& pool, const ChangeOptions& options,
                   const std::vector<ChangedJob>& jobs) {
  const std::string &text = options.runs.front(), &name = options.change.name();
  const bool has_running = std::ranges::any_of(
      jobs, [](const ChangedJob& job) { return !wire::is_over(job.row.state()); });
  std::string group = wire::looks_like_job_id(text) ? "" : text;
  if (group.empty() && has_running && !wire::own_run_name(jobs.front().row).empty()) {
    const std::string carried = wire::own_run_name(jobs.front().row);
    MUSTER_TRY(const auto named, experiments_named(pool, carried));
    if (named.size() == 1 && named.front().entries_size() == 1) group = carried;
  }
  if (!group.empty()) MUSTER_TRY_STATUS(rename_experiments(pool, group, name));
  MUSTER_TRY_STATUS(apply_changes(pool, jobs, options.json));
  if (jobs.empty())
    pool.on_news("the experiment '" + text + "' is renamed; its runs keep their later names");
  // This tells the experiments that the runs' new names are theirs.
  if (group.empty() || name.empty() || !has_running) return {};
  return rename_experiments(pool, name, name);
}

Status change_jobs(const ChangeOptions& options) {
  MUSTER_TRY(const auto source, RunSource::open(options.server));
  client::PoolClient pool(source.access());
  MUSTER_TRY(const std::vector<ChangedJob> jobs, plan_changes(pool, options));
  if (options.change.remove()) return remove_runs(pool, options, jobs);
  if (options.change.has_name()) return rename_runs(pool, options, jobs);
  return apply_changes(pool, jobs, options.json);
}

CLI::App* add_change_command(CLI::App& app, Commands& commands, const char* name, const char* what,
                             const std::shared_ptr<ChangeOptions>& options, const char* example) {
  auto* command = app.add_subcommand(name, what);
  command->add_flag("--json", options->json, "Print JSON instead of text");
  add_run_source_flags(*command, options->server);
  command->footer(std::string("Example:\n  muster ") + name + " " + example);
  commands[name] = [options] { return change_jobs(*options); };
  return command;
}

void add_rename_command(CLI::App& app, Commands& commands) {
  auto options = std::make_shared<ChangeOptions>();
  auto* command = add_change_command(app, commands, "rename", "Name a run, or rename a sweep",
                                     options, "3fa9c2d1 baseline");
  command
      ->add_option_function<std::string>(
          "run", [options](const std::string& run) { options->runs = {run}; },
          "The run's name, or its job's id or a prefix of it")
      ->required()
      ->check(id_or_name_check());
  options->change.set_name("");
  const auto check_unless_empty = [](const std::string& name) {
    return name.empty() ? std::string() : run_name_check()(name);
  };
  command
      ->add_option_function<std::string>(
          "name", [options](const std::string& name) { options->change.set_name(name); },
          "The new name, or '' for none")
      ->required()
      ->check(CLI::Validator(check_unless_empty, ""));
}

void add_publish_command(CLI::App& app, Commands& commands) {
  auto options = std::make_shared<ChangeOptions>();
  options->change.set_publish(true);
  auto* command =
      add_change_command(app, commands, "publish", "Show finished runs and their texts to everyone",
                         options, "baseline");
  command
      ->add_option("run", options->runs,
                   "Names of runs or sweeps, job ids or their prefixes, or JOB.RUN for one run")
      ->required()
      ->check(id_or_name_check());
  auto* undo = command->add_flag_callback(
      "--undo", [options] { options->change.set_publish(false); },
      "Restore the audience that the runs had before");
  command->add_flag_callback(
      "--scores",
      [options, undo] {
        if (undo->count() == 0) options->change.set_publish_scores(true);
      },
      "Show visitors only the runs' names and scores, without their texts");
}

}  // namespace

void add_change_commands(CLI::App& app, Commands& commands) {
  add_rename_command(app, commands);
  auto hidden = std::make_shared<ChangeOptions>();
  hidden->change.set_make_private(true);
  add_change_command(app, commands, "private", "Make finished runs private", hidden, "baseline")
      ->add_option("run", hidden->runs, "Names of runs or sweeps, or job ids or their prefixes")
      ->required()
      ->check(id_or_name_check());
  add_publish_command(app, commands);
  auto removed = std::make_shared<ChangeOptions>();
  removed->change.set_remove(true);
  add_change_command(app, commands, "rm", "Remove finished runs, and erase their texts", removed,
                     "baseline 8ca2d714")
      ->add_option("run", removed->runs,
                   "Names of runs or sweeps, job ids or their prefixes, or JOB.RUN for one run")
      ->required()
      ->check(id_or_name_check());
}

}  // namespace muster::cli
