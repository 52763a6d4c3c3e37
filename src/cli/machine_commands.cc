// machine ls, drain, quarantine, remove: an operator's.
#include <cstdio>
#include <memory>

#include "base/printable.h"
#include "cli/command.h"
#include "cli/flag_checks.h"
#include "cli/left_out.h"
#include "cli/machine_cells.h"
#include "cli/machine_json.h"
#include "cli/server_address.h"
#include "cli/table.h"
#include "client/pool_client.h"
#include "wire/role_flag.h"

namespace muster::cli {
namespace {

struct MachineOptions {
  ServerAddress server;
  bool json = false;
  std::string machine;
};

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
               {"Memory", Table::Align::kRight}});
  for (const auto& machine : status.machines()) {
    table.add_row({machine.machine(), std::string(wire::to_word(machine.role_flag())),
                   machine.state(), machine.owner(), machine.token(), machine.version(),
                   machine.reason(), engines_cell(machine), memory_cell(machine)});
  }
  std::printf("%s", table.text().c_str());
  note_left_out(status.left_out());
  return {};
}

// What is to become of a machine, and how it is told.
struct Removal {
  const char *state, *words;  // Behind "machine 8ca2d714 ".
  void (*mark)(pb::RemoveMachine& asked);
};
constexpr Removal kRemoved{"removed", "is removed; 'muster pardon' allows it to join again",
                           [](pb::RemoveMachine&) {}};
constexpr Removal kDrained{"leaving",
                           "is draining: it gets no new work and is removed once it holds no work "
                           "or data; 'muster pardon' cancels this",
                           [](pb::RemoveMachine& asked) { asked.set_drain(true); }};
constexpr Removal kQuarantined{
    "quarantined", "is quarantined and gets no work; 'muster pardon' ends the quarantine",
    [](pb::RemoveMachine& asked) { asked.set_quarantine(true); }};

Status remove(const MachineOptions& options, const Removal& removal) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  client::PoolClient pool(server);
  pb::RemoveMachine asked;
  asked.set_machine(options.machine);
  removal.mark(asked);
  MUSTER_TRY(const auto reply, pool.remove_machine(asked));
  if (options.json) {
    const Json json{{"machine", reply.machine()}, {"state", removal.state}};
    std::printf("%s\n", json.dump().c_str());
    return {};
  }
  std::printf("machine %s %s\n", printable(reply.machine()).c_str(), removal.words);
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

}  // namespace

void add_machine_commands(CLI::App& app, Commands& commands) {
  auto* machine = app.add_subcommand("machine", "List, drain, quarantine or remove machines");
  machine->require_subcommand(1);
  machine->footer("Example:\n  muster machine ls");
  const auto listing = std::make_shared<MachineOptions>(),
             removing = std::make_shared<MachineOptions>(),
             draining = std::make_shared<MachineOptions>(),
             quarantining = std::make_shared<MachineOptions>();
  auto* listed = machine->add_subcommand(
      "ls", "List the machines that are connected, were seen in the last week, or are banned");
  listed->alias("list");
  listed->add_flag("--json", listing->json, "Print JSON instead of text");
  add_server_flags(*listed, listing->server);
  listed->footer("Example:\n  muster machine ls --json");
  add_removal(*machine, "remove", "Disconnect a machine and ban it from the pool", *removing);
  const auto* quarantined = add_removal(
      *machine, "quarantine", "Stop giving a machine work; it stays connected", *quarantining);
  const auto* drained = add_removal(
      *machine, "drain",
      "Remove a machine after it has finished its work and its data has been copied", *draining);
  commands["machine"] = [=] {
    if (listed->parsed()) return list_machines(*listing);
    if (quarantined->parsed()) return remove(*quarantining, kQuarantined);
    return drained->parsed() ? remove(*draining, kDrained) : remove(*removing, kRemoved);
  };
}

}  // namespace muster::cli
