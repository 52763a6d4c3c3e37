#pragma once

#include "base/result.h"
#include "eval/files/csv_header.h"
#include "eval/files/encoding.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// In a workbook's sheet, this begins the reason why a cell has no value. XML cannot contain it.
constexpr char kUnreadableMark = '\x01';

// Reads the rows of CSV or TSV below their header. Empty rows and repeats of the header are
// skipped, and spaces around a cell are removed unless `keep_spaces` is set. Table::notes reports
// each repair, and the rows whose cells may have shifted or merged.
//
// kDataLoss, with the line: a quote is not closed, or a row has more cells than the header.
Result<Table> read_csv(const DecodedText& file, const Header& header, const HeaderScore& score,
                       bool keep_spaces);

}  // namespace muster::eval::files
