#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "base/time.h"
#include "wire/pb.h"

// What passes through the pipe to a borrowed node (docs/internals/clusters.md). Each message is a
// line "muster-node KIND TEXT". Other lines, such as a login banner or the worker's log, may lie
// between them.
namespace muster::cli {

// Each side sends a line this often, and takes a longer silence for the other's death.
inline constexpr Duration kNodeHeartbeat = seconds(2), kNodeSilence = seconds(30);

enum class NodeSays : uint8_t {
  // From ssh or Ray, about the pipe.
  kPending,  // There is no node yet. The text is advice, or empty.
  kName,
  kServer,  // The address at which the node reaches the server.
  kFlag,    // One more flag for the worker.
  kCause,   // Why the pipe has failed, if it ends now.
  // From node_script.sh and the guard.
  kSend,   // The node lacks the program.
  kReady,  // The guard waits for its orders.
  kAlive,
  kExit,  // The worker's exit code, after its folder was deleted.
  // From the worker.
  kReport,  // A NodeReport as JSON.
  kStage,
  kWeights,  // The bytes of shared weights that have arrived, and their total.
  // From any of them: the node cannot work. The text has the remedy.
  kRefused,
};

struct NodeMessage {
  NodeSays kind = NodeSays::kAlive;
  std::string text;
};

// It begins and ends with a line break, and has no other.
std::string node_line(const NodeMessage& message);
std::optional<NodeMessage> parse_node_line(std::string_view line);

// What a worker has found on its node.
struct NodeReport {
  std::string device;   // For people: "2 x Tesla T4 (31.2 GB free)".
  std::string engines;  // What decides its answers: the kind of device, and versions of packages.
  pb::Abilities abilities;
  // How to install what it lacks for other models, and for images. Empty if it lacks nothing.
  std::string engine_remedy, images_remedy;

  [[nodiscard]] Json to_json() const;
  static Result<NodeReport> from_json(const Json& json);
};

// What the process that borrows the nodes tells the command about one slot.
struct NodeState {
  std::string name;
  bool is_starting = true;             // Its first attempt may still succeed soon.
  std::optional<NodeReport> report{};  // Set while its worker is connected.
  uint64_t received_bytes = 0, weight_bytes = 0;
};

// The states are a file in the fleet's folder. A missing file has none.
std::string encode_node_states(const std::vector<NodeState>& states);
std::vector<NodeState> read_node_states(const Path& fleet);
inline constexpr const char* kNodeStatesFile = "nodes.json";

}  // namespace muster::cli
