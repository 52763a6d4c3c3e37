#pragma once

#include <string>

#include "base/result.h"
#include "client/imports/imported_files.h"

namespace muster::apps {

// A client::KeepImportedRun. kUnsupported: the run exceeds the limits of a job. Other errors are
// those of io::RunStore.
Result<pb::JobRow> keep_imported_run(const client::ImportedRun& run, const std::string& name);

}  // namespace muster::apps
