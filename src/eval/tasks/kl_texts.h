#pragma once

#include <span>
#include <string_view>

namespace muster::eval {

// The default texts of the task kl_divergence: prose, code, mathematics and several languages, in
// turns, so that --limit keeps the mix. A language model wrote them for this project. Stored runs
// can be compared only on texts that have not changed.
std::span<const std::string_view> default_divergence_texts();

}  // namespace muster::eval
