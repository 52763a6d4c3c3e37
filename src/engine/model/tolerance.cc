#include "engine/model/tolerance.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

namespace muster::engine {
namespace {

constexpr double kMinTolerance = 1e-4;
constexpr size_t kRowsPerBlock = 64;  // Of logits that exist at once.
// From the root mean square error of one token to a bound for all requests of a job.
constexpr double kSafetyFactor = 6;

// A 16-bit product is accumulated in float32 and rounded once. A float32 product is rounded at each
// step of its sum, which adds up to several units.
double unit_roundoff(std::string_view dtype) {
  if (dtype == "bfloat16") return 0x1p-8;
  if (dtype == "float16") return 0x1p-11;
  return 4 * 0x1p-24;
}

// The log-probability of each token after the first.
std::vector<double> log_probabilities(const CpuForward& forward, const TokenTree& tree) {
  const at::Tensor hidden = forward.hidden_states(tree, [] {});
  std::vector<int64_t> rows(static_cast<size_t>(tree.rows() - 1));
  std::iota(rows.begin(), rows.end(), 0);
  std::vector<double> values;
  for (size_t begin = 0; begin < rows.size(); begin += kRowsPerBlock) {
    const auto block = std::span(rows).subspan(begin, std::min(kRowsPerBlock, rows.size() - begin));
    const at::Tensor logits = forward.logits(hidden, block);
    const int64_t vocabulary = logits.size(1);
    for (const int64_t row : block) {
      const float* all = logits.const_data_ptr<float>() + (row - block.front()) * vocabulary;
      values.push_back(static_cast<double>(all[tree.tokens()[row + 1]]) -
                       static_cast<double>(log_sum_exp(all, vocabulary).value));
    }
  }
  return values;
}

}  // namespace

double measure_tolerance(const Decoder& decoder, std::span<const TokenId> probe,
                         std::string_view dtype) {
  TokenTree tree;
  tree.add(probe);
  tree.finish();
  const auto precise = log_probabilities(decoder.forward(), tree);
  const auto noisy = log_probabilities(decoder.forward().with_noise({unit_roundoff(dtype)}), tree);
  double squares = 0;
  for (size_t i = 0; i < precise.size(); ++i) squares += std::pow(precise[i] - noisy[i], 2);
  const double tolerance = kSafetyFactor * std::sqrt(squares / static_cast<double>(precise.size()));
  return std::isfinite(tolerance) ? std::max(kMinTolerance, tolerance) : kMinTolerance;
}

}  // namespace muster::engine
