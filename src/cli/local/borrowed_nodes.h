#pragma once

#include <optional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "cli/output/progress.h"
#include "wire/pb.h"

// What a command with --ssh or --ray learns about its nodes. `fleet` is the folder of the process
// that borrows them. If that process gives up, the LocalPool ends the command.
namespace muster::cli {

// Returns when a node has connected and the others have had a moment to follow. It names them on
// stderr, and returns their engines.
std::string wait_for_nodes(const Path& fleet);

// Says once for each node that it cannot run the model, and what would mend it. Fails if no node
// can. Before that, it waits for those that are still starting, and for an able one that was lost.
Status check_nodes_can_run(const Path& fleet, const pb::ModelPin& model);

// The shared weights that are on their way to the nodes, if there are any.
std::optional<Transfer> weights_in_transit(const Path& fleet);

}  // namespace muster::cli
