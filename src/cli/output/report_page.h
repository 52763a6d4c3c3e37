#pragma once

#include <string>

#include "base/json.h"
#include "base/result.h"

namespace muster::cli {

// The page that site/vite.report.config.ts builds, with this data in it. kUnsupported: the program
// was built without it.
Result<std::string> report_page(const Json& data);

}  // namespace muster::cli
