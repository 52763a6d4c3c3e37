#include "apps/doctor/doctor_command.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <utility>

#include "apps/doctor/benchmark.h"
#include "apps/doctor/checks.h"
#include "base/disk/state_owner.h"
#include "base/gpu/visible_cards.h"
#include "base/json.h"
#include "base/printable.h"
#include "cli/flags/pasted.h"
#include "cli/local/worker_status.h"

namespace muster::apps {
namespace {

using doctor::Check;

struct DoctorOptions {
  WorkerOptions worker;
  bool json = false, benchmark = false;
};

const char* outcome_word(const Check& check) {
  constexpr std::array kWords = {"ok", "warning", "failed", "skipped"};
  return kWords.at(static_cast<size_t>(check.outcome));
}

void print_checks_as_json(const std::vector<Check>& checks, bool is_ready) {
  Json list = Json::array();
  for (const Check& check : checks) {
    list.push_back({{"name", check.name},
                    {"status", outcome_word(check)},
                    {"detail", check.detail},
                    {"fix", check.fix.empty() ? Json() : Json(check.fix)}});
  }
  std::printf("%s\n", Json{{"ok", is_ready}, {"checks", std::move(list)}}.dump().c_str());
}

void print_checks(const std::vector<Check>& checks) {
  for (const Check& check : checks) {
    std::printf("%-8s %-8s %s\n", check.name.c_str(), outcome_word(check), check.detail.c_str());
    const char* label = check.outcome == Check::Outcome::kOk ? "note" : "fix";
    if (!check.fix.empty()) std::printf("%17s %s: %s\n", "", label, check.fix.c_str());
  }
}

// Only the server knows of a pause, so this reports what the worker heard last.
void add_pause_check(const Path& state_dir, std::vector<Check>& checks) {
  const auto status = cli::read_worker_status(state_dir);
  if (!status || !status->is_paused) return;
  const std::string pause = cli::pause_phrase(status->paused_until_ms);
  checks.push_back({"pause", Check::Outcome::kWarning,
                    status->is_connected ? "this machine is " + pause
                                         : "when it was last connected, this machine was " + pause,
                    "to lend it again now, run 'muster machine resume'"});
}

Status run_doctor(DoctorOptions options) {
  MUSTER_TRY(options.worker.device, select_device(options.worker.device));
  if (options.benchmark) return doctor::run_benchmark(options.worker, options.json);
  MUSTER_TRY([[maybe_unused]] const bool is_low, options.worker.has_low_priority());
  const std::string& given = options.worker.daemon.state_dir;
  const Path state_dir = given.empty() ? default_state_dir("worker") : expanded(given);
  std::vector<Check> checks = doctor::check_connection(options.worker, state_dir);
  for (Check& check : doctor::check_machine(options.worker, state_dir)) {
    checks.push_back(std::move(check));
  }
  add_pause_check(state_dir, checks);
  for (Check& check : checks) check.detail = printable(cli::without_tokens(check.detail), 1000);
  const auto failed = std::count_if(checks.begin(), checks.end(), [](const Check& check) {
    return check.outcome == Check::Outcome::kFailed;
  });
  options.json ? print_checks_as_json(checks, failed == 0) : print_checks(checks);
  if (failed == 0) return {};
  std::fflush(stdout);
  return fail(Code::kFailed,
              std::to_string(failed) + " of " + std::to_string(checks.size()) + " checks failed");
}

}  // namespace

void add_doctor_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<DoctorOptions>();
  auto* command = app.add_subcommand(
      "doctor", "Check whether 'muster worker' would work with these flags, and name the fixes");
  command->add_flag("--json", options->json, "Print JSON instead of text");
  command->add_flag("--benchmark", options->benchmark,
                    "Instead, measure each engine's speed and check its answers; needs no pool");
  add_worker_flags(*command, options->worker);
  command->get_option("--state_dir")
      ->description("The worker's state directory (default: ~/.local/state/muster/worker)");
  command->footer(
      "The token is not used up. The exit code is 1 if a check failed; warnings do not "
      "count.\n\nExample:\n  MUSTER_TOKEN=muster_... muster doctor --ip pool.example.org");
  commands["doctor"] = [options] { return run_doctor(*options); };
}

}  // namespace muster::apps
