// A worker's token lists (base/token_lists.h). Whatever is read encodes to the same bytes, and
// gives a finite divergence that is not negative against any other lists of its tokens.
#include "base/token_lists.h"

#include <cmath>

#include "base/check.h"
#include "base/token_lists_for_test.h"
#include "eval/statistics/divergence.h"
#include "target.h"

namespace muster::fuzz::token_lists_target {

void run(std::string_view input) {
  const auto lists = decode_token_lists(input);
  const bool is_valid = are_valid_token_lists(input, lists ? lists->lists.size() : 1);
  MUSTER_CHECK(lists || !is_valid);
  if (!lists) return;
  MUSTER_CHECK(encode_token_lists(*lists) == input);
  static const TokenList honest = ListedModel{.positions = 1}.lists().lists.front();
  TokenLists other = *lists;
  other.lists.assign(other.lists.size(), honest);
  eval::DivergenceEstimator estimator;
  estimator.add(*lists, other);
  estimator.add(other, *lists);
  estimator.add(*lists, *lists);
  const eval::Divergence divergence = estimator.result();
  MUSTER_CHECK(std::isfinite(divergence.mean) && divergence.mean >= 0);
}

std::vector<std::string> seeds() {
  return {encode_token_lists(ListedModel{.positions = 2}.lists()),
          encode_token_lists(ListedModel{.error = 3, .vocabulary = 3, .positions = 3}.lists())};
}

std::vector<std::string> words() {
  return {"\x80\x7f", "\xc0\xff", "\x40\x1c\xc6", "\x40\x1c\x46"};
}

const Registration kRegistration("token_lists", {run, seeds, words});

}  // namespace muster::fuzz::token_lists_target
