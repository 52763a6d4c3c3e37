#include "roles/coordinator/voting/tolerance.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <vector>

#include "roles/coordinator/voting/votes.h"

namespace muster::roles::coordinator {
namespace {

double lower_median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[(values.size() - 1) / 2];
}

}  // namespace

double tolerance_of(std::span<const Vote* const> votes) {
  const auto is_above_minimum = [](const Vote* vote) { return vote->tolerance > kMinTolerance; };
  if (std::none_of(votes.begin(), votes.end(), is_above_minimum)) return kMinTolerance;
  std::vector<double> measurements;
  std::map<std::string_view, double> by_owner;
  for (const Vote* vote : votes) {
    const double measured = std::max(kMinTolerance, vote->tolerance);
    measurements.push_back(measured);
    double& smallest = by_owner.try_emplace(vote->owner, measured).first->second;
    smallest = std::min(smallest, measured);
  }
  // Of two owners the smaller value would count, and one machine could lower it.
  if (by_owner.size() < 3) return lower_median(std::move(measurements));
  measurements.clear();
  for (const auto& [owner, smallest] : by_owner) measurements.push_back(smallest);
  return lower_median(std::move(measurements));
}

}  // namespace muster::roles::coordinator
