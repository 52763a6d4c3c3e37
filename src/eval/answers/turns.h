#pragma once

#include <string_view>

namespace muster::eval::answers {

// The response up to where the model invents a further turn of the chat. The format's special
// tokens may have been removed. A response may begin with a copy of its prompt, whose turns end
// nothing.
std::string_view own_turn(std::string_view question, std::string_view response);

}  // namespace muster::eval::answers
