// chrF (Popović 2015), the overlap of two texts' character n-grams.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace muster::eval {

// From 0 to 1, against the closest reference. It equals sacreBLEU's sentence_chrf() / 100 with its
// defaults: up to six characters without white space, and twice the weight on recall.
double chrf(std::string_view text, std::span<const std::string> references);

}  // namespace muster::eval
