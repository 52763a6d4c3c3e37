#pragma once

#include <string>
#include <string_view>

namespace muster::eval::answers {

// Removes a known unit from the start of the text. Returns one name for all its spellings, such as
// "km/h" or "m^2", or "" if there is none.
std::string take_unit(std::string_view& text);
// The unit after a number, or else the currency before it.
std::string unit_around(std::string_view lead, std::string_view tail);
// True also if either is missing. Units are not converted.
bool units_agree(std::string_view a, std::string_view b);

}  // namespace muster::eval::answers
