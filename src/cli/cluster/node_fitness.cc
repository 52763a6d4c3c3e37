#include "cli/cluster/node_fitness.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "wire/model/model_needs.h"
#include "wire/model/processor.h"

namespace muster::cli {
namespace {

// The pool's own advice names an installation of muster, which a borrowed node does not have.
std::string why_node_is_unfit(const NodeReport& node, const pb::ModelPin& model,
                              const Error& error) {
  const bool has_images = wire::needs_of(model).features[pb::FEATURE_PROCESSOR];
  const std::string& remedy = has_images ? node.images_remedy : node.engine_remedy;
  pb::Abilities mended = node.abilities;
  pb::Engine& engine = wire::add_engine(kFallbackEngine, mended);
  for (const char* package : wire::kImagePackages) engine.add_packages(package);
  if (!remedy.empty() && wire::can_run(mended, model)) {
    return fmt::format("{} the transformers engine, but {}",
                       has_images ? "images need" : "this model needs", remedy);
  }
  const bool has_gpu = node.abilities.gpu_memory_bytes() > 0;
  return "it " + error.message + (has_gpu ? "; --device cpu would use its CPU instead" : "");
}

}  // namespace

NodeFitness fitness_for(const std::vector<NodeState>& nodes, const pb::ModelPin& model) {
  NodeFitness fitness;
  for (const NodeState& node : nodes) {
    fitness.has_starting_node |= node.is_starting;
    if (!node.report) continue;
    const Status able = wire::can_run(node.report->abilities, model);
    fitness.has_able_node |= able.has_value();
    if (able) continue;
    std::string line = node.name + ": " + why_node_is_unfit(*node.report, model, able.error());
    if (std::ranges::count(fitness.refusals, line) == 0)
      fitness.refusals.push_back(std::move(line));
  }
  return fitness;
}

std::string engines_of(const std::vector<NodeState>& nodes) {
  std::set<std::string> engines;
  for (const NodeState& node : nodes) {
    if (node.report) engines.insert(node.report->engines);
  }
  return fmt::format("{}", fmt::join(engines, "\n"));
}

std::string describe_nodes(const std::vector<NodeState>& nodes) {
  constexpr size_t kMaxNames = 4;
  std::map<std::string, std::set<std::string>> names_by_device;
  for (const NodeState& node : nodes) {
    if (node.report) names_by_device[node.report->device].insert(node.name);
  }
  std::vector<std::string> groups;
  groups.reserve(names_by_device.size());
  for (const auto& [device, names] : names_by_device) {
    groups.push_back(names.size() > kMaxNames
                         ? fmt::format("{} nodes ({})", names.size(), device)
                         : fmt::format("{} ({})", fmt::join(names, ", "), device));
  }
  return fmt::format("{}", fmt::join(groups, "; "));
}

}  // namespace muster::cli
