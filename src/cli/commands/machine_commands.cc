// machine ls, status, pause, resume, trust, distrust, drain, quarantine, remove.
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <memory>

#include "base/disk/state_owner.h"
#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/flags/duration.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/server_address.h"
#include "cli/local/worker_status.h"
#include "cli/output/left_out.h"
#include "cli/output/machine_cells.h"
#include "cli/output/machine_json.h"
#include "cli/output/table.h"
#include "client/logging_in.h"
#include "client/pool_client.h"
#include "identity/machine_login.h"
#include "wire/role_flag.h"

namespace muster::cli {
namespace {

struct MachineOptions {
  ServerAddress server;
  bool json = false, may_be_own = false;
  std::string machine;    // If empty and `may_be_own`: the worker in `state_dir`.
  std::string state_dir;  // Empty: the default.
  std::string pause_for;  // A duration. Empty: until it is resumed.

  [[nodiscard]] Path worker_folder() const {
    return state_dir.empty() ? default_state_dir("worker") : expanded(state_dir);
  }
};

// The server of this machine's worker, unless the user names one.
ServerAddress own_server(const MachineOptions& options) {
  ServerAddress server = options.server;
  const char* variable = std::getenv("MUSTER_SERVER");
  if (!server.ip.empty() || (variable != nullptr && *variable != '\0')) return server;
  if (const auto status = read_worker_status(options.worker_folder())) server.ip = status->server;
  return server;
}

// A command that names no machine is made with the worker's own certificate.
Result<identity::Access> access_for(const MachineOptions& options) {
  if (!options.machine.empty() || !options.may_be_own) return options.server.access_of_person();
  MUSTER_TRY(auto access, own_server(options).access());
  MUSTER_TRY(const auto login, identity::read_machine_login(options.worker_folder()));
  // The client would save a renewal of its own over the user's login.
  dial::Dialer dialer(access.route());
  const std::atomic<bool> given_up = false;
  MUSTER_TRY(access.login, client::renewed(login, dialer, given_up));
  access.login->server = access.address;
  access.token.reset();
  return access;
}

Status list_machines(const MachineOptions& options) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  client::PoolClient pool(server);
  MUSTER_TRY(const auto status, pool.status(true));
  if (options.json) {
    Json machines = Json::array();
    for (const auto& machine : status.machines()) machines.push_back(machine_json(machine));
    std::printf(
        "%s\n",
        Json{{"machines", machines}, {"left_out", status.left_out()}}.dump(-1, ' ', true).c_str());
    return {};
  }
  Table table({{"Machine"},
               {"Role"},
               {"State"},
               {"Owner"},
               {"Token"},
               {"Version"},
               {"Reason"},
               {"Engines"},
               {"Memory", Table::Align::kRight},
               {"Trusted"},
               {"Host"}});
  for (const auto& machine : status.machines()) {
    table.add_row({machine.machine(), std::string(wire::to_word(machine.role_flag())),
                   machine.state(), machine.owner(), machine.token(), machine.version(),
                   machine.reason(), engines_cell(machine), memory_cell(machine),
                   machine.trusted() ? "yes" : "", machine.hardware().host()});
  }
  std::printf("%s", table.text().c_str());
  note_left_out(status.left_out());
  return {};
}

Status show_own_status(const MachineOptions& options) {
  const auto status = read_worker_status(options.worker_folder());
  if (!status) {
    return fail(Code::kNotFound, "no worker has left a status in " +
                                     options.worker_folder().string() +
                                     "; start 'muster worker', or pass its --state_dir");
  }
  const std::string text = options.json ? worker_status_json(*status).dump(-1, ' ', true) + "\n"
                                        : worker_status_text(*status);
  std::printf("%s", text.c_str());
  return {};
}

// What is to become of a machine, and how it is told.
struct Removal {
  const char *state, *words;  // Behind "machine 8ca2d714 ".
  void (*mark)(pb::RemoveMachine& asked);
};
constexpr Removal kRemoved{"removed",
                           "is removed; to let it join again, use 'muster machine resume' as its "
                           "owner or 'muster pardon' as an operator",
                           [](pb::RemoveMachine&) {}};
constexpr Removal kDrained{"leaving",
                           "is draining: it gets no new work and is removed once it holds no work "
                           "or data; to cancel this, use 'muster machine resume' as its owner or "
                           "'muster pardon' as an operator",
                           [](pb::RemoveMachine& asked) { asked.set_drain(true); }};
constexpr Removal kQuarantined{"quarantined",
                               "is quarantined, gets no work, and its earlier votes no longer "
                               "count; 'muster pardon' gives it work again",
                               [](pb::RemoveMachine& asked) { asked.set_quarantine(true); }};

void print_change(const MachineOptions& options, const std::string& machine, const char* state,
                  const char* words) {
  if (options.json) {
    std::printf("%s\n", Json{{"machine", machine}, {"state", state}}.dump().c_str());
  } else {
    std::printf("machine %s %s\n", printable(machine).c_str(), words);
  }
}

Status pause_machine(const MachineOptions& options) {
  pb::RemoveMachine asked;
  asked.set_machine(options.machine);
  asked.set_pause(true);
  if (const auto time = parse_duration(options.pause_for))
    asked.set_pause_s(static_cast<uint32_t>(time->count()));
  MUSTER_TRY(const auto server, access_for(options));
  MUSTER_TRY(const auto reply, client::PoolClient(server).remove_machine(asked));
  const int64_t until_ms = reply.paused_until_ms();
  if (options.json) {
    const Json json{{"machine", reply.machine()},
                    {"state", "paused"},
                    {"paused_until_ms", until_ms > 0 ? Json(until_ms) : Json()}};
    std::printf("%s\n", json.dump().c_str());
  } else {
    std::printf("machine %s is %s; other machines take over its work\n",
                printable(reply.machine()).c_str(), pause_phrase(until_ms).c_str());
  }
  return {};
}

Status resume_machine(const MachineOptions& options) {
  MUSTER_TRY(const auto server, access_for(options));
  pb::Pardon asked;
  asked.set_machine(options.machine);
  asked.set_resume(true);
  MUSTER_TRY(const auto reply, client::PoolClient(server).pardon(asked));
  print_change(options, reply.machine(), "resumed",
               "is resumed; start its worker if it has stopped");
  return {};
}

Status trust_machine(const MachineOptions& options, bool trusted) {
  MUSTER_TRY(const auto server, access_for(options));
  pb::TrustMachine asked;
  asked.set_machine(options.machine);
  asked.set_trusted(trusted);
  MUSTER_TRY(const auto reply, client::PoolClient(server).trust_machine(asked));
  print_change(options, reply.machine(), trusted ? "trusted" : "untrusted",
               trusted ? "is trusted: any other machine may check its answers"
                       : "is not trusted: its answers need a second owner");
  return {};
}

Status remove(const MachineOptions& options, const Removal& removal) {
  MUSTER_TRY(const auto server, access_for(options));
  client::PoolClient pool(server);
  pb::RemoveMachine asked;
  asked.set_machine(options.machine);
  removal.mark(asked);
  MUSTER_TRY(const auto reply, pool.remove_machine(asked));
  print_change(options, reply.machine(), removal.state, removal.words);
  return {};
}

CLI::App* add_removal(CLI::App& machine, const char* name, const char* what,
                      MachineOptions& options) {
  auto* command = machine.add_subcommand(name, what);
  command->add_option("machine", options.machine, "The machine's id, or a prefix of it")
      ->required()
      ->check(line_of_text(kMostNameBytes));
  command->add_flag("--json", options.json, "Print JSON instead of text");
  add_server_flags(*command, options.server);
  command->footer(std::string("Example:\n  muster machine ") + name + " 8ca2d714");
  return command;
}

void add_state_dir_flag(CLI::App& command, MachineOptions& options) {
  command.add_option("--state_dir", options.state_dir,
                     "The state directory of this machine's worker (default: "
                     "~/.local/state/muster/worker)");
}

// Like add_removal(), for a command that a lender can also run on the machine itself, without a
// login.
CLI::App* add_switch(CLI::App& machine, const char* name, const char* what,
                     MachineOptions& options) {
  auto* command = add_removal(machine, name, what, options);
  options.may_be_own = true;
  command->get_option("machine")->required(false)->description(
      "The machine's id, or a prefix of it (default: the worker on this machine)");
  add_state_dir_flag(*command, options);
  return command;
}

}  // namespace

void add_machine_commands(CLI::App& app, Commands& commands) {
  auto* machine = app.add_subcommand(
      "machine", "List, pause, resume, trust, drain, quarantine or remove machines");
  machine->require_subcommand(1);
  machine->footer("Example:\n  muster machine ls");
  const auto listing = std::make_shared<MachineOptions>(),
             removing = std::make_shared<MachineOptions>(),
             pausing = std::make_shared<MachineOptions>(),
             resuming = std::make_shared<MachineOptions>(),
             draining = std::make_shared<MachineOptions>(),
             quarantining = std::make_shared<MachineOptions>();
  auto* listed = machine->add_subcommand(
      "ls", "List the machines that are connected, were seen in the last week, or are banned");
  listed->alias("list");
  listed->add_flag("--json", listing->json, "Print JSON instead of text");
  add_server_flags(*listed, listing->server);
  listed->footer("Example:\n  muster machine ls --json");
  const auto own = std::make_shared<MachineOptions>();
  auto* shown = machine->add_subcommand(
      "status", "Show what this machine does, what it has contributed, and its disk use");
  shown->add_flag("--json", own->json, "Print JSON instead of text");
  add_state_dir_flag(*shown, *own);
  shown->footer("Example:\n  muster machine status");
  auto* paused =
      add_switch(*machine, "pause",
                 "Stop a machine's engine and free its memory; its owner may do this", *pausing);
  paused
      ->add_option("--for", pausing->pause_for,
                   "Resume after this time, such as 30m or 2h (default: when you resume it)")
      ->type_name("DURATION")
      ->check(duration());
  paused->footer("Examples:\n  muster machine pause --for 2h\n  muster machine pause 8ca2d714");
  const auto* resumed = add_switch(
      *machine, "resume", "End a pause, or add a machine again that its owner drained or removed",
      *resuming);
  add_removal(*machine, "remove",
              "Disconnect a machine and ban it from the pool. If an operator does this, its "
              "earlier votes no longer count",
              *removing);
  const auto* quarantined = add_removal(
      *machine, "quarantine",
      "Stop giving a machine work, and void its earlier votes; it stays connected", *quarantining);
  const auto* drained = add_removal(
      *machine, "drain",
      "Remove a machine after it has finished its work and its data has been copied", *draining);
  const auto trusting = std::make_shared<MachineOptions>(),
             distrusting = std::make_shared<MachineOptions>();
  const auto* trusted = add_removal(
      *machine, "trust", "Let machines of the same owner check this machine's answers", *trusting);
  const auto* distrusted =
      add_removal(*machine, "distrust",
                  "Require a second owner for this machine's answers, even if its token is trusted",
                  *distrusting);
  commands["machine"] = [=] {
    if (trusted->parsed()) return trust_machine(*trusting, true);
    if (distrusted->parsed()) return trust_machine(*distrusting, false);
    if (listed->parsed()) return list_machines(*listing);
    if (shown->parsed()) return show_own_status(*own);
    if (paused->parsed()) return pause_machine(*pausing);
    if (resumed->parsed()) return resume_machine(*resuming);
    if (quarantined->parsed()) return remove(*quarantining, kQuarantined);
    return drained->parsed() ? remove(*draining, kDrained) : remove(*removing, kRemoved);
  };
}

}  // namespace muster::cli
