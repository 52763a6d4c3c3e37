#pragma once

#include "cli/commands/command.h"
#include "cli/flags/data_flags.h"
#include "client/local_tasks.h"

namespace muster::cli {

// Adds `muster requests`. `open_data` is called only for a task that is not in the bundle.
void add_requests_command(CLI::App& app, Commands& commands, OpenDataSource open_data,
                          client::HubPin pin);

}  // namespace muster::cli
