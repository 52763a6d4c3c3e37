#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "io/database/connection/address.h"
#include "io/database/kept/run_store.h"

namespace muster::apps {

// The hidden flags with which a local command gives its server the user's kept runs
// (cli/local/kept_runs.h).
struct KeptRunFlags {
  std::string file;
  bool is_required = false;  // The server exists only to serve them.

  // Null without a file. Unless the store is required, a problem with it is only a warning on
  // stderr, and the result may be null then too. `folder` and `own` are the server's.
  [[nodiscard]] Result<std::unique_ptr<io::RunStore>> open(const Path& folder,
                                                           const io::DatabaseAddress& own) const;
};
void add_kept_run_flags(CLI::App& command, KeptRunFlags& flags);

}  // namespace muster::apps
