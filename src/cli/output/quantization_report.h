#pragma once

#include <string>

#include "results/quantization_cost.h"

// Shows what quantization costs (docs/guides/quantization.md).
namespace muster::cli {

// The table and the plot for a terminal. Empty if `cost` has no tasks.
std::string quantization_text(const results::QuantizationCost& cost);

// The same as an SVG document, with the warnings.
std::string quantization_svg(const results::QuantizationCost& cost);

}  // namespace muster::cli
