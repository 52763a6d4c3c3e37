#include "cli/output/machine_json.h"

#include "wire/role_flag.h"

namespace muster::cli {

Json machine_json(const pb::Machine& machine) {
  Json charges = Json::array();
  for (const auto& charge : machine.charges()) {
    charges.push_back({{"job", charge.job()},
                       {"run", charge.run()},
                       {"item", charge.item()},
                       {"difference", charge.difference()}});
  }
  const pb::Abilities& abilities = machine.abilities();
  Json engines = Json::array();
  for (const std::string& engine : abilities.engines()) engines.push_back(engine);
  return {
      {"machine", machine.machine()},
      {"role", std::string(wire::to_word(machine.role_flag()))},
      {"state", machine.state()},
      {"owner", machine.owner()},
      {"version", machine.version()},
      {"token", machine.token()},
      {"reason", machine.reason()},
      {"quarantined", machine.quarantined()},
      {"paused", machine.paused()},
      {"paused_until_ms", machine.paused_until_ms() > 0 ? Json(machine.paused_until_ms()) : Json()},
      {"trusted", machine.trusted()},
      {"charges", std::move(charges)},
      {"storage_address", machine.storage_address()},
      {"engines", std::move(engines)},
      {"memory_bytes", abilities.memory_bytes()},
      {"gpu_memory_bytes", abilities.gpu_memory_bytes()},
      {"notice", abilities.notice()},
      {"host", machine.hardware().host()}};
}

}  // namespace muster::cli
