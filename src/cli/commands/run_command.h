#pragma once

#include "cli/commands/command.h"
#include "client/imports/imported_files.h"
#include "client/local_tasks.h"
#include "client/weights_sharing.h"

namespace muster::cli {

// Adds `muster run`. `download` fetches Hub models for --share_weights.
void add_run_command(CLI::App& app, Commands& commands, client::HubDownload download,
                     client::HubPin pin = {}, client::KeepImportedRun keep = nullptr);

}  // namespace muster::cli
