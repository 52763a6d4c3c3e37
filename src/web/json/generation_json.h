#pragma once

#include <optional>
#include <string>

#include "base/json.h"
#include "web/json/item_json.h"

namespace muster::web {

// The text that is scored: eval::answer_text(). None if the item is not settled or is private.
std::optional<std::string> generated_text(const ItemView& item);

// The thinking before that text. Empty if there is none, and whenever that text is none.
std::string generated_thinking(const ItemView& item);

// What the main metric's filter takes from the text after the thinking, or that text itself if
// no filter is known. None if the item is not settled or is private.
std::optional<std::string> extracted_answer(const ItemView& item);

// The number of tokens and how the text ended, as far as known. The object has no text.
Json ending_json(const ItemView& item);

// The text, its settings, and what each filter extracted. Null if the item is not settled.
Json generation_json(const ItemView& item);

}  // namespace muster::web
