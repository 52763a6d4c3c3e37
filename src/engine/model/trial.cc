#include "engine/model/trial.h"

#include <cmath>
#include <cstdio>
#include <numeric>
#include <vector>

#include "engine/model/kernels.h"

namespace muster::engine {
namespace {

constexpr int64_t kLength = 24, kShared = 16;  // Tokens of two sequences.
constexpr double kTolerance = 1e-4;            // Nats a token.

// Tokens are low numbers, which vocabularies have for what is frequent.
TokenTree two_branches(int64_t vocabulary) {
  TokenTree tree;
  for (const int64_t branch : {0, 1}) {
    std::vector<TokenId> tokens;
    for (int64_t i = 0; i < kLength; ++i) {
      const int64_t token = 300 + (i * 263 + (i < kShared ? 0 : branch)) % 700;
      tokens.push_back(static_cast<TokenId>(token % vocabulary));
    }
    tree.add(tokens);
  }
  tree.finish();
  return tree;
}

// After each row, of that row's own token: any will do.
std::vector<double> log_probabilities(const Forward& forward, const TokenTree& tree) {
  std::vector<int64_t> rows(static_cast<size_t>(tree.rows()));
  std::iota(rows.begin(), rows.end(), 0);
  const at::Tensor logits = forward.logits(forward.hidden_states(tree, [] {}), rows);
  std::vector<double> values;
  for (const int64_t row : rows) {
    const float* all = logits.const_data_ptr<float>() + row * logits.size(1);
    values.push_back(static_cast<double>(all[tree.tokens()[row]]) -
                     static_cast<double>(log_sum_exp(all, logits.size(1)).value));
  }
  return values;
}

}  // namespace

Status try_against(const Forward& known, const Forward& tried) {
  const TokenTree tree = two_branches(known.weights().head.size(0));
  const auto right = log_probabilities(known, tree), given = log_probabilities(tried, tree);
  double off = 0;
  for (size_t i = 0; i < right.size(); ++i) off += std::fabs(right[i] - given[i]);
  const double allowed = kTolerance * static_cast<double>(1 + right.size());
  if (off <= allowed) return {};  // NaN is not.
  char words[100];
  std::snprintf(words, sizeof words, "it scores %zu tokens %.2g off the CPU, and %.2g is allowed",
                right.size(), off, allowed);
  return fail(Code::kFailed, words);
}

}  // namespace muster::engine
