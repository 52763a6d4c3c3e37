#pragma once

#include "base/result.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// Replaces promptfoo's assertions, such as "icontains: Oslo", by the targets that they name. They
// are in the columns __expected, __expected1, ... or assert, or fill most of a column of answers.
// Table::caveats names the assertions that no target can express, without quoting their values.
// It changes nothing if Settings::target_format is kText. Errors are the table's limits.
Status read_assertions(const Settings& settings, Table& table);

}  // namespace muster::eval::files
