#pragma once

#include <string_view>

// Compares the token lists of two votes (docs/internals/kl-divergence.md).
namespace muster::roles::coordinator {

// How far the lists are apart, in nats: the root mean square over the positions of the largest
// difference at each. That covers the log-probabilities, the thresholds and the top tokens.
// Infinite if only one vote has lists, or if they are malformed or of different tokens.
double list_distance(std::string_view a, std::string_view b);

// The largest list_distance() of two honest machines, for a model's tolerance.
double allowed_list_distance(double tolerance);

}  // namespace muster::roles::coordinator
