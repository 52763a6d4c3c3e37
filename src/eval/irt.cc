#include "eval/irt.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "base/check.h"

namespace muster::eval {
namespace {

using Ability = std::vector<double>;  // [dimensions]

// tinyBenchmarks clips each term of a logit, and adds to a probability before its logarithm.
constexpr double kLogitTermLimit = 30, kProbabilityFloor = 1e-10;
constexpr int kMaxNewtonSteps = 200, kMaxStepHalvings = 50;
constexpr double kGradientTolerance = 1e-9, kHessianRidge = 1e-10;

double logit_term(const IrtParameters::Curve& curve, const Ability& ability, size_t d) {
  return curve.discrimination[d] * ability[d] - curve.difficulty[d];
}

double chance_of_success(const IrtParameters::Curve& curve, const Ability& ability) {
  double logit = 0;
  for (size_t d = 0; d < ability.size(); ++d) {
    logit += std::clamp(logit_term(curve, ability, d), -kLogitTermLimit, kLogitTermLimit);
  }
  return 1 / (1 + std::exp(-logit));
}

// Solves matrix * x = right by Gaussian elimination. The matrix is positive definite, so it needs
// no pivoting.
Ability solve_definite(std::vector<Ability> matrix, Ability right) {
  const size_t size = right.size();
  for (size_t pivot = 0; pivot < size; ++pivot) {
    for (size_t row = 0; row < size; ++row) {
      if (row == pivot) continue;
      const double factor = matrix[row][pivot] / matrix[pivot][pivot];
      for (size_t k = pivot; k < size; ++k) matrix[row][k] -= factor * matrix[pivot][k];
      right[row] -= factor * right[pivot];
    }
  }
  for (size_t row = 0; row < size; ++row) right[row] /= matrix[row][row];
  return right;
}

// The maximum-likelihood ability for the anchors' values, by Newton's method with step halving.
class AbilityFit {
 public:
  AbilityFit(const IrtParameters& parameters, const std::vector<double>& values)
      : parameters_(parameters), values_(values), ability_(parameters.dimensions) {}

  Ability run() && {
    for (int step = 0; step < kMaxNewtonSteps; ++step) {
      if (!improve()) break;
    }
    return std::move(ability_);
  }

 private:
  [[nodiscard]] const IrtParameters::Curve& curve(size_t anchor) const {
    return parameters_.curves[parameters_.anchors[anchor].curve];
  }

  [[nodiscard]] double loss(const Ability& ability) const {
    double sum = 0;
    for (size_t i = 0; i < values_.size(); ++i) {
      const double p = chance_of_success(curve(i), ability);
      sum -= values_[i] * std::log(p + kProbabilityFloor) +
             (1 - values_[i]) * std::log(1 - p + kProbabilityFloor);
    }
    return sum;
  }

  void add_derivatives(size_t anchor, Ability& gradient, std::vector<Ability>& hessian) const {
    const double p = chance_of_success(curve(anchor), ability_), y = values_[anchor];
    const double variance = p * (1 - p);
    const double residual =
        variance * ((1 - y) / (1 - p + kProbabilityFloor) - y / (p + kProbabilityFloor));
    Ability slope = curve(anchor).discrimination;
    for (size_t d = 0; d < slope.size(); ++d) {
      if (std::abs(logit_term(curve(anchor), ability_, d)) > kLogitTermLimit) slope[d] = 0;
    }
    for (size_t d = 0; d < slope.size(); ++d) {
      gradient[d] += residual * slope[d];
      for (size_t e = 0; e < slope.size(); ++e) hessian[d][e] += variance * slope[d] * slope[e];
    }
  }

  // False when no step lowers the loss.
  bool improve() {
    const size_t size = ability_.size();
    Ability gradient(size);
    std::vector<Ability> hessian(size, Ability(size));
    for (size_t d = 0; d < size; ++d) hessian[d][d] = kHessianRidge;
    for (size_t i = 0; i < values_.size(); ++i) add_derivatives(i, gradient, hessian);
    const auto is_flat = [](double slope) { return std::abs(slope) < kGradientTolerance; };
    if (std::all_of(gradient.begin(), gradient.end(), is_flat)) return false;

    const Ability step = solve_definite(std::move(hessian), std::move(gradient));
    const double before = loss(ability_);
    for (int halvings = 0; halvings < kMaxStepHalvings; ++halvings) {
      Ability next = ability_;
      for (size_t d = 0; d < size; ++d) next[d] -= std::ldexp(step[d], -halvings);
      if (loss(next) < before) {
        ability_ = std::move(next);
        return true;
      }
    }
    return false;
  }

  const IrtParameters& parameters_;
  const std::vector<double>& values_;
  Ability ability_;
};

}  // namespace

double gp_irt(const IrtParameters& parameters, const std::vector<double>& values) {
  const auto& anchors = parameters.anchors;
  MUSTER_CHECK(values.size() == anchors.size());
  // Where two anchors are the same item, tinyBenchmarks uses the later value for both.
  std::map<size_t, double> value_of_curve;
  for (size_t i = 0; i < anchors.size(); ++i) value_of_curve[anchors[i].curve] = values[i];
  std::vector<double> used;
  double weighted_mean = 0, seen_sum = 0;
  for (const IrtParameters::Anchor& anchor : anchors) {
    used.push_back(value_of_curve[anchor.curve]);
    weighted_mean += anchor.weight * used.back();
    seen_sum += parameters.curves[anchor.curve].balance * used.back();
  }

  const Ability ability = AbilityFit(parameters, used).run();
  double unseen_sum = 0;
  for (size_t i = 0; i < parameters.curves.size(); ++i) {
    const IrtParameters::Curve& curve = parameters.curves[i];
    if (!value_of_curve.contains(i))
      unseen_sum += curve.balance * chance_of_success(curve, ability);
  }
  const auto items = static_cast<double>(parameters.curves.size());
  const double unseen_mean = unseen_sum / (items - static_cast<double>(value_of_curve.size()));
  const double seen_share = static_cast<double>(anchors.size()) / items;
  const double p_irt = seen_sum / items + (1 - seen_share) * unseen_mean;
  return parameters.anchor_share * weighted_mean + (1 - parameters.anchor_share) * p_irt;
}

}  // namespace muster::eval
