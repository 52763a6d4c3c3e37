#pragma once

#include <string>
#include <string_view>

#include "base/json.h"
#include "base/result.h"
#include "eval/few_shot.h"

namespace muster::eval {

// HellaSwag's clean-up of a text: outer white space, "[title]", "[...]" marks, double spaces.
std::string clean_hellaswag(std::string_view text);

// A row of the bundle's tinyHellaswag, which has `choices` and `gold` for `endings` and `label`.
Result<Document> read_bundled_hellaswag(const Json& row);

}  // namespace muster::eval
