// Reads IrtParameters from tinyBenchmarks.pkl. The file is a dictionary with the entries "mmlu" and
// "lb" (the other five scenarios). Each of them has:
//
//   irt_parameters         "A": [1, dimensions, columns], "B": [1, 1 or dimensions, columns]
//   scenarios_position     scenario -> its columns
//   subscenarios_position  scenario -> sub-scenario -> its columns
//   seen_examples          the anchors' columns, scenario after scenario
//   examples_weights       scenario -> the anchors' weights
//   optimal_lambdas        scenario -> IrtParameters::anchor_share
#include <algorithm>
#include <cmath>
#include <map>

#include "eval/irt.h"
#include "eval/pickle.h"

namespace muster::eval {
namespace {

constexpr size_t kMaxIrtDimensions = 64, kMaxIrtColumns = 200'000;
constexpr double kMaxIrtMagnitude = 1e9;

class IrtFileReader {
 public:
  IrtFileReader(const Pickle& pickle, std::string_view scenario)
      : pickle_(pickle), scenario_(scenario), entry_(scenario == "mmlu" ? "mmlu" : "lb") {}

  Result<IrtParameters> read() && {
    MUSTER_TRY_STATUS(read_curves());
    MUSTER_TRY_STATUS(read_balance());
    MUSTER_TRY_STATUS(read_anchors());
    MUSTER_TRY(const auto share, numbers_at({entry_, "optimal_lambdas", scenario_}));
    if (share.values.size() != 1 || share.values[0] < 0 || share.values[0] > 1) {
      return fail(Code::kDataLoss, "optimal_lambdas must be between 0 and 1");
    }
    parameters_.anchor_share = share.values[0];
    return std::move(parameters_);
  }

 private:
  [[nodiscard]] Result<Pickle::Numbers> numbers_at(
      const std::vector<std::string_view>& keys) const {
    MUSTER_TRY(const Pickle::Ref value, pickle_.find(keys));
    auto numbers = pickle_.numbers(value);
    if (!numbers) return fail(numbers.error().in(keys[1]));
    const auto is_moderate = [](double x) { return std::abs(x) <= kMaxIrtMagnitude; };
    if (std::all_of(numbers->values.begin(), numbers->values.end(), is_moderate)) return numbers;
    return fail(Code::kDataLoss, std::string(keys[1]) + " has a number that is out of range");
  }

  Status read_curves() {
    MUSTER_TRY(const auto a, numbers_at({entry_, "irt_parameters", "A"}));
    MUSTER_TRY(const auto b, numbers_at({entry_, "irt_parameters", "B"}));
    if (a.shape.size() != 3 || b.shape.size() != 3 || a.shape[0] != 1 || b.shape[0] != 1 ||
        a.shape[1] < 1 || a.shape[1] > kMaxIrtDimensions || a.shape[2] > kMaxIrtColumns ||
        (b.shape[1] != 1 && b.shape[1] != a.shape[1]) || b.shape[2] != a.shape[2]) {
      return fail(Code::kDataLoss, "irt_parameters has arrays of unexpected shapes");
    }
    parameters_.dimensions = a.shape[1];
    const size_t columns = a.shape[2];
    MUSTER_TRY(const auto positions, numbers_at({entry_, "scenarios_position", scenario_}));
    for (const double position : positions.values) {
      if (position < 0 || position >= static_cast<double>(columns) ||
          !curve_at_.emplace(position, parameters_.curves.size()).second) {
        return fail(Code::kDataLoss, "scenarios_position has an unknown or repeated item");
      }
      const auto column = static_cast<size_t>(position);
      IrtParameters::Curve& curve = parameters_.curves.emplace_back();
      for (size_t d = 0; d < parameters_.dimensions; ++d) {
        curve.discrimination.push_back(a.values[d * columns + column]);
        curve.difficulty.push_back(b.values[(b.shape[1] == 1 ? 0 : d) * columns + column]);
      }
    }
    return {};
  }

  [[nodiscard]] Result<size_t> curve_of(double position) const {
    const auto found = curve_at_.find(position);
    if (found != curve_at_.end()) return found->second;
    return fail(Code::kDataLoss, "an anchor or sub-scenario has an item of another scenario");
  }

  Status read_balance() {
    MUSTER_TRY(const Pickle::Ref table, pickle_.find({entry_, "subscenarios_position", scenario_}));
    MUSTER_TRY(const auto parts, pickle_.entries(table));
    const size_t items = parameters_.curves.size();
    size_t assigned = 0;
    for (const auto& part : parts) {
      MUSTER_TRY(const auto positions, pickle_.numbers(part.second));
      assigned += positions.values.size();
      if (positions.values.empty() || assigned > items) {
        return fail(Code::kDataLoss, "the sub-scenarios do not divide the scenario");
      }
      const double balance =
          static_cast<double>(items) / static_cast<double>(parts.size() * positions.values.size());
      for (const double position : positions.values) {
        MUSTER_TRY(const size_t curve, curve_of(position));
        parameters_.curves[curve].balance = balance;
      }
    }
    return {};
  }

  Status read_anchors() {
    MUSTER_TRY(const Pickle::Ref table, pickle_.find({entry_, "scenarios_position"}));
    MUSTER_TRY(const auto scenarios, pickle_.entries(table));
    size_t first = 0;
    for (size_t i = 0; scenarios[i].first != scenario_; ++i) first += kIrtAnchors;
    MUSTER_TRY(const auto seen, numbers_at({entry_, "seen_examples"}));
    MUSTER_TRY(const auto weights, numbers_at({entry_, "examples_weights", scenario_}));
    if (weights.values.size() != kIrtAnchors || seen.values.size() < first + kIrtAnchors ||
        parameters_.curves.size() <= kIrtAnchors) {
      return fail(Code::kDataLoss, "the scenario must have 100 anchors and further items");
    }
    for (size_t i = 0; i < kIrtAnchors; ++i) {
      MUSTER_TRY(const size_t curve, curve_of(seen.values[first + i]));
      parameters_.anchors.push_back({curve, weights.values[i]});
    }
    return {};
  }

  const Pickle& pickle_;
  std::string_view scenario_, entry_;
  std::map<double, size_t> curve_at_;  // By column.
  IrtParameters parameters_;
};

}  // namespace

Result<std::shared_ptr<const IrtParameters>> read_irt_parameters(std::string_view pickle,
                                                                 const std::string& scenario) {
  auto parameters = Pickle::parse(pickle).and_then(
      [&](const Pickle& parsed) { return IrtFileReader(parsed, scenario).read(); });
  if (!parameters) return fail(parameters.error().in("tinyBenchmarks.pkl"));
  return std::make_shared<const IrtParameters>(*std::move(parameters));
}

}  // namespace muster::eval
