#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/child_process.h"
#include "base/file.h"
#include "base/result.h"
#include "cli/cluster/node_messages.h"

namespace muster::cli {

// A connection to the standard streams of `sh` on a node. The shell gets end-of-file when the
// socket is shut down or this process dies.
struct NodePipe {
  Descriptor socket;
  std::optional<ChildProcess> child{};  // It is killed with the object.
  std::vector<NodeMessage> known{};     // What is known before the node speaks, such as its name.
  bool is_here = false;                 // The node is this machine, and needs no copy of muster.
};

// All that ssh or Ray must supply to a PipeQueue. Thread-safe.
class NodePipes {
 public:
  virtual ~NodePipes() = default;
  // Does not wait for the node. A child dies with the calling thread.
  [[nodiscard]] virtual Result<NodePipe> open(size_t slot) const = 0;
  // What a line that is no message says about the pipe, if anything.
  [[nodiscard]] virtual std::optional<NodeMessage> read_own_line(size_t /*slot*/,
                                                                 std::string_view /*line*/) const {
    return std::nullopt;
  }
  // What to do if the node's worker cannot reach the server.
  [[nodiscard]] virtual std::string unreachable_advice() const = 0;
};

struct SocketPair {
  Descriptor ours, theirs;
};
Result<SocketPair> make_socket_pair();

// Starts a child with the pipe as its three standard streams. It has no terminal to ask on.
Result<NodePipe> pipe_to_child(ChildOptions child);

}  // namespace muster::cli
