#include "results/comparison/overall_difference.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <set>
#include <string_view>
#include <utility>

#include "results/comparison/comparison_words.h"
#include "wire/results/result_outline.h"

namespace muster::results {

std::vector<const TaskComparison*> outermost_comparisons(std::span<const RunItems> a,
                                                         const std::vector<TaskComparison>& all) {
  std::vector<const TaskComparison*> outermost;
  std::set<std::string_view> covered;
  const auto is_covered = [&](const pb::TaskResult* task) {
    return covered.contains(task->task());
  };
  for (const RunItems& part : a) {
    // A group precedes the groups and tasks within it.
    for (const wire::OutlineEntry& entry : wire::result_outline(part.row.result())) {
      const std::string& name = entry.group ? entry.group->group() : entry.tasks.front()->task();
      const auto found = std::ranges::find(all, name, &TaskComparison::task);
      if (found == all.end() || std::ranges::all_of(entry.tasks, is_covered)) continue;
      outermost.push_back(&*found);
      for (const pb::TaskResult* task : entry.tasks) covered.insert(task->task());
    }
  }
  return outermost;
}

namespace {

bool can_be_averaged(const TaskComparison& one) {
  return one.result && one.result->interval && one.is_share && !one.lower_is_better &&
         !one.direction_is_unknown;
}

// Empty unless they have clearly risen, by Bonferroni's correction for this many tests.
std::string rise_of_bits(const TaskComparison& one, size_t tests) {
  if (!one.bits || one.bits->result.difference <= 0 ||
      one.bits->result.p_value * static_cast<double>(tests) >= kSignificance)
    return "";
  std::array<char, 32> rise{};
  std::snprintf(rise.data(), rise.size(), " (%+.3g)", one.bits->result.difference);
  return one.task + rise.data();
}

std::string about_mean(const OverallDifference& overall) {
  if (!overall.result) return "no score lies between 0 and 1, so there is no mean";
  const eval::Comparison& result = *overall.result;
  std::array<char, 64> change{}, interval{};
  std::snprintf(change.data(), change.size(), "%.4f %s than", std::abs(result.difference),
                result.difference > 0 ? "higher" : "lower");
  std::snprintf(interval.data(), interval.size(), " (95%% interval of B - A: %+.4f to %+.4f",
                result.interval->low, result.interval->high);
  const bool is_equal = result.difference == 0;
  return std::string("B scores ") + (is_equal ? "the same as" : change.data()) + " A on " +
         (overall.averaged.size() == 1 ? names_in_words(overall.averaged)
                                       : "the mean of " + std::to_string(overall.averaged.size()) +
                                             " equally weighted tasks") +
         interval.data() + (is_equal ? "" : "; " + p_in_words(result.p_value)) + ")";
}

}  // namespace

std::string OverallDifference::mean_sentence() const {
  std::string text = "Overall, " + about_mean(*this);
  if (!with_more_bits.empty())
    text +=
        "; B needs more bits per byte for the right answers of " + names_in_words(with_more_bits);
  if (result && !not_averaged.empty())
    text += "; the mean leaves out " + names_in_words(not_averaged);
  return text + ".";
}

Json OverallDifference::json(const std::string& verdict) const {
  return {{"sentence", verdict + (verdict.empty() ? "" : " ") + mean_sentence()},
          {"difference", result ? Json(result->difference) : Json()},
          {"low", result ? Json(result->interval->low) : Json()},
          {"high", result ? Json(result->interval->high) : Json()},
          {"p", result ? Json(result->p_value) : Json()},
          {"averaged", averaged},
          {"not_averaged", not_averaged},
          {"worse", worse},
          {"better", better}};
}

std::optional<OverallDifference> overall_difference(
    std::span<const RunItems> a, const std::vector<TaskComparison>& comparisons) {
  if (comparisons.size() < 2 || std::ranges::none_of(comparisons, [](const TaskComparison& one) {
        return one.result.has_value();
      }))
    return std::nullopt;
  OverallDifference overall;
  std::vector<const eval::PairedValues*> values;
  const std::vector<const TaskComparison*> named = outermost_comparisons(a, comparisons);
  for (const TaskComparison* one : named) {
    if (std::string rise = rise_of_bits(*one, named.size());
        !rise.empty() && one->trend != Trend::kWorse)
      overall.with_more_bits.push_back(std::move(rise));
    if (one->trend == Trend::kBetter) overall.better.push_back(one->task);
    if (one->trend == Trend::kWorse) overall.worse.push_back(one->task);
    (can_be_averaged(*one) ? overall.averaged : overall.not_averaged).push_back(one->task);
    if (!can_be_averaged(*one)) continue;
    values.push_back(&one->tested);
    overall.result = one->result;
  }
  if (values.size() > 1) overall.result = eval::compare_over_tasks(values, eval::kCoverage95);
  return overall;
}

}  // namespace muster::results
