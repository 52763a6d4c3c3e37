#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "base/json.h"

namespace muster::host {

// A warning with each model's score if the rows have a column `model` with several values, and
// otherwise empty. `columns_of` gives a row's eval::Item::columns. A score of NaN is left out.
std::string warning_on_models(size_t rows, const std::function<Json(size_t)>& columns_of,
                              const std::string& metric,
                              const std::function<double(size_t)>& score_of);

}  // namespace muster::host
