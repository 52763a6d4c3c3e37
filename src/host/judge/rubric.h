#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"

// A rubric may name a row's columns in braces, as --prompt does. Other braces are text.
namespace muster::host {

// Whatever the rubric has in single braces, each once.
std::vector<std::string> names_in_rubric(std::string_view rubric);

// Replaces each {name} for which the object `columns` has a cell. {{name}} then gives {name}.
// The names that look like a column's but have no cell are added to `missing`.
std::string fill_rubric(std::string_view rubric, const Json& columns,
                        std::set<std::string>& missing);

}  // namespace muster::host
