#pragma once

#include <string>

namespace muster::results {

// Text as a CSV field (RFC 4180). Text that a spreadsheet would run as a formula gets a leading '.
std::string csv_cell(const std::string& text);

}  // namespace muster::results
