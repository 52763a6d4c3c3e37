#pragma once

#include "base/result.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// Prepares a table of any format for find_layout(), which then needs to know only plain columns:
//
// - Each path that the settings name, such as "metadata.topic", becomes a column of that name.
// - The columns of other tools' layouts get their Table::meaning(). These apply only where the
//   usual names find nothing. docs/reference/benchmark-files.md lists them.
//
// kDataLoss: no row has a named path, or the new columns exceed a limit.
Result<Table> with_known_columns(Table table, const Settings& settings);

}  // namespace muster::eval::files
