#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/time.h"
#include "cli/cluster/batch_queue.h"
#include "cli/cluster/node_messages.h"
#include "cli/cluster/node_pipes.h"
#include "cli/cluster/shipped_program.h"
#include "cli/cluster/worker_slot.h"

namespace muster::cli {

// What all nodes of a fleet have in common.
struct NodeSetup {
  Path folder;                     // It contains the WorkerSlots.
  std::vector<std::string> flags;  // Of `muster worker`, without the server and the state folder.
  std::map<std::string, std::string> variables;
  bool avoids_proxy = false;                     // The nodes reach the server without their proxy.
  std::function<void(const std::string&)> note;  // Any thread calls it.
};

// One attempt to run a slot's worker on a node. A thread of its own opens the pipe, sends the
// program if the node lacks it, and then the slot's key. It writes the log and the stage into the
// slot. When the pipe closes, the node's guard ends the worker and deletes its files.
class NodeSession {
 public:
  // The references outlive the object.
  NodeSession(size_t slot, const NodeSetup& setup, const NodePipes& pipes, ShippedProgram& program);
  // Stops, and waits up to 3 s until the node has deleted its files.
  ~NodeSession();

  // Closes the pipe. It does not block.
  void stop();
  [[nodiscard]] BatchJob job() const;  // Without an id.
  [[nodiscard]] NodeState state() const;

 private:
  void run();
  Status converse(const NodePipe& pipe);
  Status on_line(const std::string& line);
  Status on_message(const NodeMessage& message);
  Status send_program();
  Status send_orders();
  void send(std::string_view bytes) const;
  [[nodiscard]] Status outcome() const;

  const size_t slot_;
  const WorkerSlot files_;
  const NodeSetup& setup_;
  const NodePipes& pipes_;
  ShippedProgram& program_;

  // Only the thread uses these.
  std::vector<std::string> flags_;
  std::string server_, cause_, last_line_, exit_;
  std::optional<NodeReport> report_;
  WorkerStage stage_ = WorkerStage::kSubmitted;
  bool is_pending_ = false, has_shell_ = false, is_ready_ = false, has_orders_ = false;

  std::atomic<bool> is_stopped_ = false;
  mutable std::mutex mutex_;  // The thread changes the members below only while it holds this.
  int socket_ = -1;
  BatchJob job_;
  NodeState state_;

  std::thread thread_;
};

}  // namespace muster::cli
