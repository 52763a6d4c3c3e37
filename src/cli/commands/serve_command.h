#pragma once

#include "cli/commands/command.h"
#include "client/weights_sharing.h"

namespace muster::cli {

// `muster serve` (docs/guides/serve.md).
void add_serve_command(CLI::App& app, Commands& commands, client::HubDownload download);

}  // namespace muster::cli
