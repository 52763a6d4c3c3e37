#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "eval/files/workbook.h"

namespace muster::client {

// The sheets of an .xlsx file. read_workbook.py, which is compiled into this program, reads them in
// the first Python that has openpyxl, under limits on memory and time. MUSTER_PYTHON names another
// Python. Messages do not name the file.
//
// kUnsupported: no Python has openpyxl. kDataLoss: the file is damaged or exceeds a limit.
Result<std::vector<eval::files::Sheet>> read_workbook_sheets(const std::string& bytes);

}  // namespace muster::client
