#pragma once

#include <deque>
#include <map>
#include <string>

#include "host/ports.h"
#include "sim/world/world.h"

namespace muster::sim {

// The engine of a node: the stand-in model in virtual time, with the node's EngineTraits. It
// scores one item at a time, or runs a batch of texts, which checks join at once. A crash ends the
// child; where that costs a load, the next item waits.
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
  struct Waiting {
    roles::ScoreItem item;
    uint64_t lease = 0;
  };
  struct Running {
    uint64_t lease = 0;
    bool generates = false, is_check = false, is_stuck = false;
  };

  void score_next();
  [[nodiscard]] bool has_room_for(const Running& next) const;
  [[nodiscard]] size_t running_texts() const { return running_.size() - running_checks_; }
  void start(const roles::ScoreItem& item, Running running);
  [[nodiscard]] Duration time_for(const Running& running, const Result<roles::Scores>& scores);
  void stop(uint64_t id);
  void keep_reporting();
  void report_batch(Process& process);
  void begin_child();
  [[nodiscard]] bool is_another_model(const std::string& context) const;
  [[nodiscard]] std::string model_digest() const;
  Result<roles::Scores> outcome(const roles::ScoreItem& item);
  [[nodiscard]] pb::Response generated(const Question& question, const pb::ItemRequests& item,
                                       uint64_t draw) const;
  void while_scoring(uint64_t id, Duration delay, roles::Event event);
  void later(Duration delay, pb::Role owner, roles::Event event);

  World& world_;
  Node& node_;
  pb::Role owner_ = pb::ROLE_WORKER;
  std::deque<Waiting> waiting_;
  std::map<uint64_t, Running> running_;  // By id.
  size_t running_checks_ = 0;
  uint64_t next_lease_ = 0, generated_tokens_ = 0;
  bool is_reporting_ = false;
  pb::ModelPin model_;  // The one that was loaded last.
  Instant ready_at_{};  // When the child that was begun last has the model.
};

}  // namespace muster::sim
