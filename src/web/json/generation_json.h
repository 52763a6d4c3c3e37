#pragma once

#include <optional>
#include <string>

#include "base/json.h"
#include "web/json/item_json.h"

namespace muster::web {

// The generated text up to the first stop string. None if the item is not settled or is private.
std::optional<std::string> generated_text(const ItemView& item);

// What the main metric's filter takes from that text, or the text itself without a main metric.
std::optional<std::string> extracted_answer(const ItemView& item);

// The text, its settings, and what each filter extracted. Null if the item is not settled.
Json generation_json(const ItemView& item);

}  // namespace muster::web
