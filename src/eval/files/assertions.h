#pragma once

#include "base/result.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// Replaces promptfoo's assertions, such as "icontains: Oslo", by the targets that they name. They
// are in the columns __expected, __expected1, ... or assert, or fill most of a column of answers.
// A row with several, or with one such as "regex", gets the target of eval/values/assertions.h.
// One with an assertion that muster cannot check gets none, and Table::caveats names its type.
// It changes nothing if Settings::target_format is kText. kDataLoss: no row can be checked, or the
// table exceeds a limit.
Status read_assertions(const Settings& settings, Table& table);

}  // namespace muster::eval::files
