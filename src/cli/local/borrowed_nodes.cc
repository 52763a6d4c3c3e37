#include "cli/local/borrowed_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <thread>

#include "cli/cluster/node_fitness.h"
#include "cli/cluster/worker_fleet.h"
#include "cli/output/terminal.h"
#include "wire/model/model_needs.h"

namespace muster::cli {
namespace {

constexpr std::chrono::milliseconds kNodeStatesPoll{20};

}  // namespace

std::string wait_for_nodes(const Path& fleet) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds kWaitForOthers{1};
  show_step("starting the workers");
  Clock::time_point enough_at = Clock::time_point::max();
  while (true) {
    const std::vector<NodeState> nodes = read_node_states(fleet);
    if (!engines_of(nodes).empty()) {
      enough_at = std::min(enough_at, Clock::now() + kWaitForOthers);
      const auto starting = std::ranges::count_if(nodes, &NodeState::is_starting);
      if (starting == 0 || Clock::now() >= enough_at) {
        print_message(fmt::format("muster: computing on {}{}", describe_nodes(nodes),
                                  starting == 0 ? "" : fmt::format("; {} more to come", starting)));
        return engines_of(nodes);
      }
    }
    std::this_thread::sleep_for(kNodeStatesPoll);
  }
}

Status check_nodes_can_run(const Path& fleet, const pb::ModelPin& model) {
  using Clock = std::chrono::steady_clock;
  static std::set<std::string> told;
  static std::map<std::string, Clock::time_point> able_until;  // By model.
  Clock::time_point& awaited_until = able_until[wire::load_key(model)];
  NodeFitness fitness = fitness_for(read_node_states(fleet), model);
  while (!fitness.has_able_node && !fitness.refusals.empty() &&
         (fitness.has_starting_node || Clock::now() < awaited_until)) {
    std::this_thread::sleep_for(kNodeStatesPoll);
    fitness = fitness_for(read_node_states(fleet), model);
  }
  if (fitness.has_able_node) awaited_until = Clock::now() + WorkerFleet::kMaxOutage;
  const bool fails = !fitness.has_able_node && !fitness.refusals.empty();
  for (size_t i = 0; i + (fails ? 1 : 0) < fitness.refusals.size(); ++i) {
    if (told.insert(fitness.refusals[i]).second) print_message("muster: " + fitness.refusals[i]);
  }
  if (fails) return fail(Code::kUnsupported, fitness.refusals.back());
  return {};
}

std::optional<Transfer> weights_in_transit(const Path& fleet) {
  Transfer transfer;
  std::set<std::string> names;
  for (const NodeState& node : read_node_states(fleet)) {
    if (node.received_bytes >= node.weight_bytes) continue;
    transfer.done_bytes += node.received_bytes;
    transfer.total_bytes += node.weight_bytes;
    names.insert(node.name);
  }
  if (names.empty()) return std::nullopt;
  transfer.purpose = "sending the weights to " +
                     (names.size() == 1 ? *names.begin() : fmt::format("{} nodes", names.size()));
  return transfer;
}

}  // namespace muster::cli
