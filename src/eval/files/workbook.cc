#include "eval/files/workbook.h"

#include <algorithm>

#include "eval/files/csv.h"
#include "eval/files/layout.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

using SheetList = std::vector<const Sheet*>;

std::string quote_sheets(const SheetList& sheets) {
  std::vector<std::string> names;
  names.reserve(sheets.size());
  for (const Sheet* sheet : sheets) names.push_back(sheet->name);
  return quote_all(names);
}

// Excel ignores the letter case of a sheet's name.
Result<const Sheet*> named_sheet(const SheetList& sheets, const std::string& name) {
  for (const Sheet* sheet : sheets) {
    if (lower(strip(sheet->name)) == lower(strip(name))) return sheet;
  }
  return bad_file("no sheet is called " + quote(name) + "; the workbook has " +
                  quote_sheets(sheets));
}

// If no sheet has the needed columns, the closest one gives the most useful error.
Result<const Sheet*> fitting_sheet(const SheetList& sheets, const HeaderScore& score,
                                   const Settings& settings) {
  SheetList complete;
  const Sheet* closest = nullptr;
  int closest_score = -1;
  for (const Sheet* sheet : sheets) {
    const auto header = find_header(sheet->csv, score, settings, /*is_sheet=*/true);
    const HeaderFit fit = header ? header->fit : HeaderFit();
    if (fit.is_complete) complete.push_back(sheet);
    if (fit.score > closest_score) closest = sheet;
    closest_score = std::max(closest_score, fit.score);
  }
  if (closest == nullptr) return bad_file("the workbook has no visible sheet with values");
  if (complete.size() < 2) return complete.empty() ? closest : complete.front();
  return bad_file("each of the sheets " + quote_sheets(complete) +
                  " could be the table; choose one with --sheet");
}

}  // namespace

// A ZIP archive stores the names of its members as plain text.
bool is_workbook(std::string_view bytes) {
  return bytes.starts_with("PK\x03\x04") && bytes.find("xl/workbook") != std::string_view::npos;
}

Result<Table> table_of_sheets(const std::vector<Sheet>& sheets, const Settings& settings) {
  SheetList candidates;
  for (const Sheet& sheet : sheets) {
    if (!settings.sheet.empty() || (!sheet.is_hidden && !sheet.csv.empty())) {
      candidates.push_back(&sheet);
    }
  }
  const HeaderScore score = header_score(settings);
  MUSTER_TRY(const Sheet* sheet, settings.sheet.empty() ? fitting_sheet(candidates, score, settings)
                                                        : named_sheet(candidates, settings.sheet));
  auto table = find_header(sheet->csv, score, settings, /*is_sheet=*/true)
                   .and_then([&](const Header& header) {
                     return read_csv({.text = sheet->csv}, header, score, settings.keep_spaces);
                   });
  if (!table) return fail(table.error().in("sheet " + quote(sheet->name)));
  std::erase(candidates, sheet);
  if (settings.sheet.empty() && !candidates.empty()) {
    table->notes.push_back("read the sheet " + quote(sheet->name) + ", and not " +
                           quote_sheets(candidates));
  }
  table->notes.insert(table->notes.end(), sheet->notes.begin(), sheet->notes.end());
  return table;
}

}  // namespace muster::eval::files
