#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// One sheet of a workbook, as client/read_workbook.py exports it.
struct Sheet {
  std::string name;
  std::string csv;  // One record per row from row 1, with commas, quoted cells and LF.
  bool is_hidden = false;
  std::vector<std::string> notes;  // On the conversion of its cells.
};

// Whether the bytes are an Excel workbook in the ZIP format.
bool is_workbook(std::string_view bytes);

// Reads Settings::sheet, or else the only visible sheet that has the needed columns.
// kDataLoss: there is no such sheet, or there are several. Otherwise as read_csv().
Result<Table> table_of_sheets(const std::vector<Sheet>& sheets, const Settings& settings);

}  // namespace muster::eval::files
