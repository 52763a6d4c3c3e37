#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "client/response_file.h"
#include "eval/answers/reading.h"
#include "host/imports/imported_run.h"

// Reads answers from elsewhere as a run (docs/reference/comparisons.md#answers-from-elsewhere).
namespace muster::client {

using host::ImportedRun;

// Whether the path is a file, or a folder that has samples files and is no model.
bool has_importable_answers(const std::string& path);

// `path` is a samples file, a table of responses, or a folder that --output_path has named or
// created. Of several samples files of one task, the latest counts. `scorer` is as in
// host::import_run(). `on_note` receives what the reader has assumed. Errors name the file.
Result<ImportedRun> read_imported_run(const std::string& path, ResponseFormat format,
                                      std::optional<eval::answers::Scorer> scorer,
                                      const std::function<void(const std::string&)>& on_note);

// Stores the run under this name among the kept runs, whole or not at all, and returns its row.
using KeepImportedRun =
    std::function<Result<pb::JobRow>(const ImportedRun& run, const std::string& name)>;

}  // namespace muster::client
