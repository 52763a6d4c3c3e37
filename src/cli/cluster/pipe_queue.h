#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cli/cluster/batch_queue.h"
#include "cli/cluster/node_pipes.h"
#include "cli/cluster/node_session.h"
#include "cli/cluster/shipped_program.h"

namespace muster::cli {

// Workers on nodes that share nothing with this machine. Each job is a NodeSession, and its id is
// its slot's number. list() also writes the nodes' states for the command (read_node_states()).
class PipeQueue final : public BatchQueue {
 public:
  PipeQueue(NodeSetup setup, std::unique_ptr<NodePipes> pipes,
            std::unique_ptr<ShippedProgram> program);
  ~PipeQueue() override;

  Result<std::string> submit(size_t slot) override;
  Result<std::vector<BatchJob>> list() override;
  Status cancel(const std::vector<std::string>& ids) override;
  // Returns when the nodes have deleted their files, or after a few seconds.
  Status close() override;

 private:
  NodeSetup setup_;
  std::unique_ptr<NodePipes> pipes_;
  std::unique_ptr<ShippedProgram> program_;
  std::map<std::string, std::unique_ptr<NodeSession>> sessions_;  // The latest of each slot.
  std::set<std::string> failed_;  // Slots whose previous session has failed.
  std::string written_states_;
};

}  // namespace muster::cli
