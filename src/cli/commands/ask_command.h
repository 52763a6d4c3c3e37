#pragma once

#include "cli/commands/command.h"
#include "client/weights_sharing.h"

namespace muster::cli {

// Adds `muster ask` and `muster report` (docs/reference/ask.md). `download` fetches Hub models for
// --share_weights.
void add_ask_commands(CLI::App& app, Commands& commands, client::HubDownload download);

}  // namespace muster::cli
