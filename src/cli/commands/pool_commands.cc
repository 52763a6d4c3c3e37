// status, jobs, cancel, why, pardon: one question to the pool each.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>

#include "base/disk/state_owner.h"
#include "base/json.h"
#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/experiments/stored_experiments.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/server_address.h"
#include "cli/local/kept_runs.h"
#include "cli/local/worker_status.h"
#include "cli/output/job_list.h"
#include "cli/output/left_out.h"
#include "cli/output/machine_cells.h"
#include "cli/output/machine_json.h"
#include "cli/output/table.h"
#include "cli/output/terminal.h"
#include "cli/output/times.h"
#include "cli/runs/found_runs.h"
#include "cli/runs/named_runs.h"
#include "cli/runs/run_lookup.h"
#include "cli/summary/experiment_list.h"
#include "client/gradings.h"
#include "client/pool_client.h"
#include "wire/bounds.h"
#include "wire/job_state.h"
#include "wire/results/grades.h"
#include "wire/results/result_table.h"
#include "wire/results/task_notes.h"
#include "wire/role_flag.h"
#include "wire/runs/storage_words.h"
#include "wire/runs/troubles.h"
#include "wire/runs/waiting_words.h"

namespace muster::cli {
namespace {

constexpr size_t kMostLine = 1000;  // Bytes of an explanation.

struct QuestionOptions {
  ServerAddress server;
  bool json = false, all = false;
  std::string job, machine, grading;
  std::vector<std::string> jobs;
};

std::vector<std::string> storage_notices_of(const pb::PoolStatus& status) {
  return wire::storage_notices(wire::connected_view(status), status.copy(),
                               int64_t{1000} * std::time(nullptr));
}

Json status_json(const pb::PoolStatus& status) {
  Json machines = Json::array(), jobs = Json::array();
  for (const auto& machine : status.machines()) machines.push_back(machine_json(machine));
  for (const auto& row : status.jobs()) jobs.push_back(listed_job_json(row));
  return {{"version", status.version()},
          {"view", status.view().number()},
          {"copies", wire::connected_view(status).members_size()},
          {"copies_wanted", status.copies_wanted()},
          {"storage_notices", storage_notices_of(status)},
          {"machines", std::move(machines)},
          {"jobs", std::move(jobs)},
          {"left_out", status.left_out()}};
}

// Removes the machines that are not connected. Returns a line for each of the first that are
// refused or were lost in the last day, and one for an outage in that time.
std::string take_troubles(pb::PoolStatus& status) {
  constexpr size_t kMaxLostLines = 10;
  const int64_t now_ms = int64_t{1000} * std::time(nullptr);
  std::string lines;
  if (wire::is_recent_crash(status.outage(), now_ms)) {
    lines = "the server ended unexpectedly, and was down for " +
            wire::time_span_text(status.outage().to_ms() - status.outage().from_ms()) + " until " +
            local_time(status.outage().to_ms()) + "\n";
  }
  size_t lost = 0, refused = 0;
  for (const pb::Machine& machine : status.machines()) {
    if (machine.is_refused() && ++refused <= kMaxLostLines)
      lines +=
          printable("machine " + wire::machine_with_host(machine) + " is " + machine.reason()) +
          "\n";
    if (!wire::is_recently_lost(machine, now_ms) || ++lost > kMaxLostLines) continue;
    lines += printable("machine " + wire::machine_with_host(machine)) + " is gone since " +
             local_time(machine.last_seen_ms()) + "\n";
  }
  if (lost > kMaxLostLines) lines += std::to_string(lost - kMaxLostLines) + " more are gone\n";
  if (refused > kMaxLostLines)
    lines += std::to_string(refused - kMaxLostLines) + " more are refused\n";
  const auto is_offline = [](const pb::Machine& machine) {
    return machine.role_flag() == pb::ROLE_FLAG_UNSPECIFIED;
  };
  auto& machines = *status.mutable_machines();
  machines.erase(std::remove_if(machines.begin(), machines.end(), is_offline), machines.end());
  return lines;
}

Status show_pool_status(const QuestionOptions& options) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  client::PoolClient pool(server);
  MUSTER_TRY(auto status, pool.status(/*all=*/!options.json));
  if (options.json) {
    std::printf("%s\n", status_json(status).dump(-1, ' ', true).c_str());
    return {};
  }
  std::printf("muster %s, storage copies %d of %u\n", printable(status.version()).c_str(),
              wire::connected_view(status).members_size(), status.copies_wanted());
  for (const std::string& notice : storage_notices_of(status))
    std::printf("%s\n", printable(notice).c_str());
  std::printf("\n");
  const std::string troubles = take_troubles(status);
  Table table({{"Machine"},
               {"Role"},
               {"State"},
               {"Owner"},
               {"Version", Table::Align::kLeft, /*is_optional=*/true},
               {"Reason"},
               {"Engines", Table::Align::kLeft, /*is_optional=*/true},
               {"Memory", Table::Align::kRight, /*is_optional=*/true}});
  for (const auto& machine : status.machines()) {
    table.add_row({machine.machine(), std::string(wire::to_word(machine.role_flag())),
                   machine.state(), machine.owner(), machine.version(), machine.reason(),
                   engines_cell(machine), memory_cell(machine)});
  }
  std::printf("%s",
              (is_interactive() ? table.text_within(stdout_columns()) : table.text()).c_str());
  for (const auto& machine : status.machines()) {
    const std::string notice = printable(machine.abilities().notice(), wire::kMaxTextBytes);
    if (!notice.empty())
      std::printf("\n%s: %s\n", printable(machine.machine()).c_str(), notice.c_str());
  }
  if (!troubles.empty()) std::printf("\n%s", troubles.c_str());
  if (status.jobs_size() > 0)
    std::printf("\n%s", jobs_table(status.jobs(), stdout_columns()).c_str());
  note_left_out(status.left_out());
  return {};
}

// Whether the user names no pool, or the worker's pool without having a login or a token for it.
bool is_only_a_lender(const ServerAddress& server, const WorkerStatus& own) {
  if (!server.names_pool()) return true;
  const auto access = server.access_of_person();
  return access && access->address == own.server && !access->insecure && !access->login &&
         !access->find_token();
}

// A lender usually has no login, so the worker's own status comes first and may be all.
Status show_status(const QuestionOptions& options) {
  const auto own = options.json ? std::nullopt : read_worker_status(default_state_dir("worker"));
  if (!own || own->is_supervised) return show_pool_status(options);
  const bool asks_pool = !is_only_a_lender(options.server, *own);
  if (own->is_running || !asks_pool) {
    std::printf("%s%s", worker_status_text(*own).c_str(), asks_pool ? "\n" : "");
    std::fflush(stdout);
  }
  if (asks_pool) return show_pool_status(options);
  return own->is_connected ? Status() : fail(Code::kUnavailable, "");
}

Json gradings_json(const pb::JobRow& row, const wire::Gradings& gradings) {
  Json list = Json::array();
  for (const pb::Grading& grading : gradings) {
    pb::JobRow graded = row;
    wire::apply_grading(grading, graded);
    Json& entry = list.emplace_back(wire::grading_json(grading.info()));
    entry["id"] = grading.info().id();
    entry["leads"] = grading.leads();
    entry["rubric"] = grading.rubric();
    entry["scores"] = main_scores_json(graded);
  }
  return list;
}

Status print_experiments(client::PoolClient& pool, const pb::JobList& list) {
  const auto experiments = recent_experiments(pool);  // Without them, each run has a line.
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  ScreenText screen = ScreenText::for_stdout();
  const size_t older = add_experiment_list(experiments.value_or(std::vector<pb::Experiment>()),
                                           list, now / std::chrono::milliseconds(1), screen);
  screen.add_paragraph(older + list.left_out() > 0
                           ? "--all lists every job with its id, also the older ones."
                           : "--all lists every job with its id.",
                       Ink::kDim);
  std::fputs(screen.text().c_str(), stdout);
  return {};
}

Status show_jobs(const QuestionOptions& options) {
  MUSTER_TRY(const auto source, RunSource::open(options.server));
  client::PoolClient pool(source.access());
  MUSTER_TRY(auto list, options.all ? pool.list_all() : pool.list());
  const std::vector<pb::JobRow> stored(list.rows().begin(), list.rows().end());
  MUSTER_TRY(const auto gradings, client::list_gradings(pool, stored));
  for (size_t i = 0; i < stored.size(); ++i) {
    pb::JobRow& row = *list.mutable_rows(static_cast<int>(i));
    if (const pb::Grading* chosen =
            wire::choose_grading(gradings[i], options.grading).value_or(nullptr))
      wire::apply_grading(*chosen, row);
    if (!options.json) continue;
    Json json = listed_job_json(row);
    if (!gradings[i].empty()) json["gradings"] = gradings_json(stored[i], gradings[i]);
    std::printf("%s\n", json.dump(-1, ' ', true).c_str());
  }
  if (!options.all && !options.json && is_interactive()) return print_experiments(pool, list);
  if (!options.json) std::printf("%s", jobs_table(list.rows(), stdout_columns()).c_str());
  std::fflush(stdout);
  note_left_out(list.left_out());
  return {};
}

Status cancel_job(client::PoolClient& pool, const std::string& job, bool json) {
  pb::CancelJob asked;
  asked.set_job(job);
  MUSTER_TRY_STATUS(pool.cancel(asked));
  if (json) {
    std::printf("%s\n", Json{{"job", job}, {"state", "cancelled"}}.dump().c_str());
  } else {
    std::printf("job %s is cancelled\n", printable(job).c_str());
  }
  return {};
}

// The name of a sweep stands for its running jobs, if it has any.
Result<std::vector<std::string>> jobs_to_cancel(client::PoolClient& pool,
                                                const std::vector<std::string>& texts) {
  const auto has_ended = [](const pb::JobRow& row) { return wire::is_over(row.state()); };
  std::vector<std::string> jobs;
  for (const std::string& text : texts) {
    MUSTER_TRY(auto rows, find_named_jobs(pool, text));
    if (rows.empty()) jobs.push_back(text);
    if (!std::ranges::all_of(rows, has_ended)) std::erase_if(rows, has_ended);
    for (const pb::JobRow& row : rows) {
      MUSTER_TRY_STATUS(check_is_latest_run(pool, row.job(), row.run()));
      jobs.push_back(row.job());
    }
  }
  return jobs;
}

// A job that cannot be cancelled, for example because it has finished, does not stop the others.
Status cancel_jobs(const QuestionOptions& options) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  client::PoolClient pool(server);
  MUSTER_TRY(const auto jobs, jobs_to_cancel(pool, options.jobs));
  Status last_failure;
  for (const std::string& job : jobs) {
    Status cancelled = cancel_job(pool, job, options.json);
    if (cancelled) continue;
    if (jobs.size() == 1 || cancelled.error().code == Code::kUnavailable) return cancelled;
    pool.on_news(cancelled.error().in(job).message);
    last_failure = fail(cancelled.error().code, "");
  }
  return last_failure;
}

Status pardon_machine(const QuestionOptions& options) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  client::PoolClient pool(server);
  MUSTER_TRY(const auto reply, pool.pardon(options.machine));
  if (options.json) {
    std::printf("%s\n", Json{{"machine", reply.machine()}, {"state", "pardoned"}}.dump().c_str());
  } else {
    std::printf("machine %s is pardoned\n", printable(reply.machine()).c_str());
  }
  return {};
}

Json why_json(const pb::WhyReply& reply) {
  Json reasons = Json::array();
  for (const auto& reason : reply.reasons()) {
    reasons.push_back({{"job", reason.job()},
                       {"run", reason.run()},
                       {"machine", reason.machine()},
                       {"text", reason.text()},
                       {"at_ms", reason.at_ms()},
                       {"times", reason.times()}});
  }
  return {{"what", reply.what()}, {"now", reply.now()}, {"reasons", std::move(reasons)}};
}

Status explain(const QuestionOptions& options) {
  MUSTER_TRY(const auto source, RunSource::open(options.server));
  client::PoolClient pool(source.access());
  PoolRunStore store(pool);
  MUSTER_TRY(std::string what, resolve_job(store, options.job));
  if (what != options.job) {
    MUSTER_TRY(const RunName name, parse_run_name(what));
    MUSTER_TRY_STATUS(check_is_latest_run(pool, name.job, name.run));
    what = name.job;
  }
  MUSTER_TRY(const auto reply, source.with_local_hint(pool.why(what)));
  if (options.json) {
    std::printf("%s\n", why_json(reply).dump(-1, ' ', true).c_str());
    return {};
  }
  std::printf("%s\n", printable(reply.what() + ": " + reply.now(), kMostLine).c_str());
  for (const auto& reason : reply.reasons()) {
    const bool of_a_machine = !reason.machine().empty() && reason.machine() != reply.what();
    std::string line = local_time(reason.at_ms()) + "  ";
    if (reason.job() != reply.what()) line += "job " + reason.job().substr(0, 8) + ": ";
    if (of_a_machine) line += "machine " + reason.machine().substr(0, 8) + ": ";
    line += reason.text();
    if (reason.times() > 1) line += " (" + std::to_string(reason.times()) + " times)";
    std::printf("%s\n", printable(line, kMostLine).c_str());
  }
  // A machine has no row, and a running job has no result.
  if (const auto job = pool.items(reply.what(), 0)) {
    for (const std::string& line : wire::result_details(job->row().result()))
      std::puts(line.c_str());
  }
  return {};
}

using Action = Status (*)(const QuestionOptions&);

CLI::App* add_question(CLI::App& app, Commands& commands, const char* name, const char* what,
                       Action action, const std::shared_ptr<QuestionOptions>& options,
                       const std::string& example = "") {
  auto* command = app.add_subcommand(name, what);
  command->add_flag("--json", options->json, "Print JSON instead of text");
  const bool reads_runs = action == show_jobs || action == explain;
  (reads_runs ? add_run_source_flags : add_server_flags)(*command, options->server);
  command->footer(std::string("Example:\n  muster ") + name + example);
  commands[name] = [options, action] { return action(*options); };
  return command;
}

}  // namespace

void add_pool_commands(CLI::App& app, Commands& commands) {
  add_question(app, commands, "status",
               "Show the pool's machines and running jobs, and on a lent machine what it does",
               show_status, std::make_shared<QuestionOptions>());
  auto listing = std::make_shared<QuestionOptions>();
  auto* jobs = add_question(app, commands, "jobs",
                            "List the experiments with their results, or in a pipe the jobs",
                            show_jobs, listing);
  jobs->add_flag("--all", listing->all, "List every job with its id, also on a terminal");
  jobs->add_option(
          "--grading", listing->grading,
          "Show this kept grading for the runs that have it (default: that of the run command)")
      ->type_name("NAME");
  auto options = std::make_shared<QuestionOptions>();
  auto* cancel = add_question(app, commands, "cancel", "Cancel one or more jobs", cancel_jobs,
                              options, " 3fa9c2d1");
  cancel->add_option("job", options->jobs, "Names of runs or sweeps, or job ids or their prefixes")
      ->required()
      ->check(id_or_name_check());
  auto what = std::make_shared<QuestionOptions>();
  auto* why =
      add_question(app, commands, "why",
                   "Explain a job's or machine's state, with its delays, refusals and lost votes",
                   explain, what, " 3fa9c2d1");
  why->add_option("id", what->job, "A run's name, or the id of a job or machine or a prefix of it")
      ->required()
      ->check(id_or_name_check());
  auto machine = std::make_shared<QuestionOptions>();
  auto* pardon = add_question(app, commands, "pardon",
                              "Readmit a machine that was quarantined, drained or removed",
                              pardon_machine, machine, " 8ca2d714");
  pardon->add_option("machine", machine->machine, "The machine's id, or a prefix of it")
      ->required()
      ->check(line_of_text(kMostNameBytes));
}

}  // namespace muster::cli
