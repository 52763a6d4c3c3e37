#include "roles/coordinator/voting/list_votes.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/token_lists.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

// Rounding alone moves a short text's few positions further than a long text's average, so every
// text counts as having this many more that are equal.
constexpr double kEqualPositions = 9;

double position_distance(const TokenList& a, const TokenList& b, uint32_t offset) {
  const double margin_a = a.margin, margin_b = b.margin;
  // Other top tokens need a near tie in both votes, or else one machine could claim it.
  double largest =
      (a.top_token == b.top_token ? std::abs(margin_a - margin_b) : margin_a + margin_b) / 2;
  largest = std::max(largest, std::abs(double{a.threshold} - b.threshold));
  for_each_listed(a, b, [&](uint32_t id, const ListedToken* in_a, const ListedToken* in_b) {
    if (in_a != nullptr && in_b != nullptr) {
      largest = std::max(largest, std::abs(double{in_a->logprob} - in_b->logprob));
      return;
    }
    // The list that lacks the token says that its key is at most the threshold.
    const double key = (in_a != nullptr ? in_a : in_b)->logprob + list_noise(offset, id);
    largest = std::max(largest, key - (in_a != nullptr ? b : a).threshold);
  });
  return largest;
}

}  // namespace

double list_distance(std::string_view a, std::string_view b) {
  if (a == b) return 0;
  const auto of_a = decode_token_lists(a), of_b = decode_token_lists(b);
  if (!of_a || !of_b || of_a->tokens != of_b->tokens || of_a->lists.size() != of_b->lists.size())
    return HUGE_VAL;
  const std::vector<uint32_t> offsets = of_a->noise_offsets();
  double squares = 0;
  for (size_t i = 0; i < offsets.size(); ++i) {
    const double distance = position_distance(of_a->lists[i], of_b->lists[i], offsets[i]);
    squares += distance * distance;
  }
  return std::sqrt(squares / (static_cast<double>(offsets.size()) + kEqualPositions));
}

double allowed_list_distance(double tolerance) {
  // The tolerance is measured on one token per position, and the distance is the largest of 35.
  constexpr double kWidening = 1.5;
  return std::max(kWidening * tolerance, wire::TextCheck::kMinNatsPerToken);
}

}  // namespace muster::roles::coordinator
