#pragma once

#include "cli/commands/command.h"
#include "client/imports/imported_files.h"
#include "client/weights_sharing.h"

namespace muster::cli {

// `muster results JOB...`: the table and files of jobs that were submitted earlier.
void add_results_command(CLI::App& app, Commands& commands, client::HubDownload download);
void add_score_command(CLI::App& app, Commands& commands, client::HubDownload download,
                       client::KeepImportedRun keep);

}  // namespace muster::cli
