#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/layout.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// Item::columns for each row, or nothing if no column is kept. Layout::named columns are always
// kept. With `keeps_all`, so are those without a meaning, except for the largest beyond the limits,
// which a note names.
//
// kDataLoss: the named columns exceed a limit, or one of their cells is unreadable.
Result<std::vector<Json>> read_own_columns(const Table& table, const std::vector<const Row*>& rows,
                                           const Layout& layout, bool keeps_all,
                                           std::vector<std::string>& notes);

}  // namespace muster::eval::files
