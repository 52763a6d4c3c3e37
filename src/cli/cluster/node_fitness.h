#pragma once

#include <string>
#include <vector>

#include "cli/cluster/node_messages.h"
#include "wire/pb.h"

// What a command concludes from the states of its borrowed nodes. Pure.
namespace muster::cli {

struct NodeFitness {
  // One line for each connected node that cannot run the model, with its name and the remedy.
  std::vector<std::string> refusals;
  bool has_able_node = false;
  bool has_starting_node = false;
};
NodeFitness fitness_for(const std::vector<NodeState>& nodes, const pb::ModelPin& model);

// The distinct engines of the connected nodes. It is the same for any nodes of one kind, so that a
// run's answers stay reusable when a node is added or lost.
std::string engines_of(const std::vector<NodeState>& nodes);

// "gpu1, gpu2 (2 x Tesla T4); box (CPU)". Many nodes of one kind are counted instead.
std::string describe_nodes(const std::vector<NodeState>& nodes);

}  // namespace muster::cli
