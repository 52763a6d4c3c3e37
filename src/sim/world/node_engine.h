#pragma once

#include <deque>
#include <string>

#include "host/ports.h"
#include "sim/world/world.h"

namespace muster::sim {

// The engine of a node: the stand-in model in virtual time, with the node's EngineTraits. It
// scores one item at a time. A crash ends the child; where that costs a load, the next item waits.
class NodeEngine final : public host::Engine {
 public:
  // `world` and `node` outlive the object.
  NodeEngine(World& world, Node& node) : world_(world), node_(node) {}

  void load(pb::Role owner, const roles::LoadModel& load) override;
  void unload(const pb::ModelPin& model) override {
    if (model.commit() == model_.commit()) model_.Clear();
  }
  void score(pb::Role owner, const roles::ScoreItems& score) override;
  void stop_scoring(const roles::StopScoring& stop) override;

 private:
  void score_next();
  void begin_child();
  [[nodiscard]] bool is_another_model(const std::string& context) const;
  [[nodiscard]] std::string model_digest() const;
  Result<roles::Scores> outcome(const roles::ScoreItem& item);
  [[nodiscard]] pb::Response generated(const Question& question, const pb::ItemRequests& item,
                                       uint64_t draw) const;
  void while_scoring(Duration delay, roles::Event event);
  void later(Duration delay, pb::Role owner, roles::Event event);

  World& world_;
  Node& node_;
  pb::Role owner_ = pb::ROLE_WORKER;
  std::deque<roles::ScoreItem> waiting_;
  uint64_t scoring_ = 0;  // The id of the item in progress; 0: there is none.
  pb::ModelPin model_;    // The one that was loaded last.
  Instant ready_at_{};    // When the child that was begun last has the model.
};

}  // namespace muster::sim
