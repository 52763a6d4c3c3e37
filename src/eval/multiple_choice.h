#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace muster::eval {

// The strings of a list field; kDataLoss when it is anything else.
Result<std::vector<std::string>> string_list(const Json& row, const char* key);

}  // namespace muster::eval
