#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/address.h"
#include "cli/cluster/node_pipes.h"

namespace muster::cli {

// Reaches nodes through the Ray cluster that this machine belongs to. One Python child, which runs
// ray_driver.py with the cluster's own Ray, owns an actor for each pipe. The actors end with it.
class RayPipes final : public NodePipes {
 public:
  struct Options {
    size_t workers = 1;
    std::optional<int> gpus, cpus;  // For each worker. The driver chooses those that are not set.
    bool may_use_gpus = true;
    Address server;  // A loopback address stands for this machine's address in the cluster.
  };

  // Returns when the child has joined the cluster. It dies with the calling thread.
  static Result<std::unique_ptr<RayPipes>> connect(const Options& options);

  [[nodiscard]] Result<NodePipe> open(size_t slot) const override;
  [[nodiscard]] std::string unreachable_advice() const override;

 private:
  explicit RayPipes(NodePipe driver) : driver_(std::move(driver)) {}

  NodePipe driver_;  // It gets one end of each new pipe.
};

}  // namespace muster::cli
