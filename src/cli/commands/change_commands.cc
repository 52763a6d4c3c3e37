// rename, private, publish and rm: the commands that change stored runs.
#include <cstdio>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/flags/flag_checks.h"
#include "cli/jobs/named_runs.h"
#include "cli/jobs/run_lookup.h"
#include "cli/local/kept_runs.h"
#include "cli/output/invocation.h"
#include "client/pool_client.h"
#include "wire/job_state.h"
#include "wire/runs/audience.h"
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

// Renaming a group replaces only the group's part of each name.
Status add_changes(client::PoolClient& pool, const std::string& text, const pb::ChangeJob& change,
                   std::vector<ChangedJob>& jobs) {
  RunName named{.job = text};
  const bool is_id = wire::looks_like_job_id(text);
  if (is_id) {
    MUSTER_TRY(named, parse_run_name(text));
  }
  if (named.run != 0 && !change.remove() && !change.has_publish())
    return fail(Code::kInvalidArgument, "this applies to all runs of a job; write " + named.job);
  MUSTER_TRY(const auto rows, find_jobs_to_change(pool, named.job));
  for (const pb::JobRow& row : rows) {
    MUSTER_TRY(const pb::JobRow latest, find_latest_run(pool, row.job()));
    if (!change.has_name() && !wire::is_over(latest.state())) {
      return fail(Code::kFailed, job_with_name(latest) +
                                     " is still running; wait for its end, or stop it with " +
                                     quoted_command("cancel " + row.job()));
    }
    if (named.run > row.run())
      return fail(Code::kNotFound, job_with_name(row) + " has no run " + std::to_string(named.run));
    if (change.publish()) MUSTER_TRY_STATUS(wire::check_publishable(row));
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
  if (change.has_publish()) json["published"] = change.publish();
  if (!change.remove()) return json;
  json["removed_runs"] = reply.changed_runs() - reply.shared_runs();
  json["shared_runs"] = reply.shared_runs();
  return json;
}

// Every argument is looked up first, so that a mistake in one changes nothing.
Status change_jobs(const ChangeOptions& options) {
  MUSTER_TRY(const auto source, RunSource::open(options.server));
  client::PoolClient pool(source.access());
  if (options.change.has_publish())
    MUSTER_TRY_STATUS(pool.require_feature(pb::FEATURE_OWNER_TEXTS, "publish runs"));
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
  pb::ChangeJobReply total;
  for (size_t i = 0; i < jobs.size(); ++i) {
    const ChangedJob& job = jobs[i];
    MUSTER_TRY(const auto reply, pool.change_job(job.change));
    total.set_changed_runs(total.changed_runs() + reply.changed_runs());
    total.set_shared_runs(total.shared_runs() + reply.shared_runs());
    // In JSON, consecutive runs of one job share a line.
    if (options.json && i + 1 < jobs.size() && jobs[i + 1].row.job() == job.row.job() &&
        jobs[i + 1].change.name() == job.change.name())
      continue;
    const std::string line = options.json ? change_json(job.change, total).dump(-1, ' ', true)
                                          : printable(change_in_words(job, reply));
    total.Clear();
    std::printf("%s\n", line.c_str());
    std::fflush(stdout);
  }
  return {};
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
      add_change_command(app, commands, "publish", "Let everyone read the texts of finished runs",
                         options, "baseline");
  command
      ->add_option("run", options->runs,
                   "Names of runs or sweeps, job ids or their prefixes, or JOB.RUN for one run")
      ->required()
      ->check(id_or_name_check());
  command->add_flag_callback(
      "--undo", [options] { options->change.set_publish(false); },
      "Restore the audience that the runs had before");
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
