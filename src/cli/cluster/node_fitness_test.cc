#include "cli/cluster/node_fitness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/model/capabilities.h"

namespace muster::cli {
namespace {

using testing::ElementsAre;
using testing::StartsWith;

NodeState node_with(const std::string& name, const EngineSpec& engine) {
  NodeReport report{"CPU", engine.name, {}, engine.is_native() ? "install torch" : "", "pillow"};
  report.abilities.set_memory_bytes(8'000'000'000);
  wire::add_engine(engine, report.abilities);
  return {.name = name, .is_starting = false, .report = *NodeReport::from_json(report.to_json())};
}

TEST(NodeFitness, ARemedyIsGivenOnlyWhereItWouldHelp) {
  const std::vector<NodeState> nodes = {node_with("bare", kNativeEngine),
                                        node_with("bare", kNativeEngine),
                                        node_with("full", kFallbackEngine),
                                        {.name = "late"}};
  pb::ModelPin model;
  EXPECT_THAT(fitness_for(nodes, model).refusals, ElementsAre());
  model.set_native_obstacle("it is odd");
  const NodeFitness odd = fitness_for(nodes, model);
  EXPECT_TRUE(odd.has_able_node && odd.has_starting_node);
  EXPECT_THAT(odd.refusals,
              ElementsAre("bare: this model needs the transformers engine, but install torch"));
  model.clear_native_obstacle();
  model.set_bytes(100'000'000'000);
  model.set_parameters(50'000'000'000);
  const NodeFitness large = fitness_for(nodes, model);
  EXPECT_FALSE(large.has_able_node);
  EXPECT_THAT(large.refusals,
              ElementsAre(StartsWith("bare: it needs"), StartsWith("full: it needs")));
}

TEST(NodeFitness, OnlyAnotherKindOfNodeChangesTheEngines) {
  const NodeState one = node_with("a", kNativeEngine);
  EXPECT_EQ(engines_of({one}), engines_of({node_with("b", kNativeEngine), one, {.name = "c"}}));
  EXPECT_NE(engines_of({one}), engines_of({one, node_with("b", kFallbackEngine)}));
}

TEST(NodeFitness, ManyNodesAreCounted) {
  std::vector<NodeState> nodes = {node_with("b", kNativeEngine), node_with("a", kNativeEngine),
                                  node_with("a", kNativeEngine)};
  EXPECT_EQ(describe_nodes(nodes), "a, b (CPU)");
  for (const char* name : {"c", "d", "e"}) nodes.push_back(node_with(name, kNativeEngine));
  EXPECT_EQ(describe_nodes(nodes), "5 nodes (CPU)");
}

}  // namespace
}  // namespace muster::cli
