#include "results/score_interval.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/lower_case.h"
#include "eval/statistics/coverage.h"
#include "eval/statistics/normal_interval.h"
#include "eval/statistics/wilson_interval.h"
#include "eval/text.h"
#include "wire/results/document_count.h"
#include "wire/results/metric_traits.h"
#include "wire/results/subset_score.h"

namespace muster::results {
namespace {

// A coordinator says how many items there were; of more a double has not all digits.
constexpr int64_t kMostCounted = int64_t{1} << 53;

// Sampling without replacement has this share of the standard error with replacement.
// Source: W. G. Cochran, Sampling Techniques, 3rd ed., 1977, sections 2.6 and 3.2.
double finite_population_factor(const pb::TaskResult& task) {
  if (!wire::is_subset(task)) return 1;
  const auto all = static_cast<double>(task.subset().questions());
  return std::sqrt((all - static_cast<double>(task.subset().drawn())) / (all - 1));
}

}  // namespace

std::optional<ScoreInterval> interval_of(const pb::TaskResult& task, const pb::Metric& metric) {
  const double score = metric.value();
  const bool has_repeats = metric.has_question_stderr();
  const int64_t documents = wire::document_count(task), distinct = task.distinct_questions();
  if (!std::isfinite(score) || (distinct == 1 && documents > 1)) return std::nullopt;
  const bool is_subset = wire::is_subset(task);
  const int64_t questions = is_subset ? task.subset().drawn() : distinct;
  const int64_t count = has_repeats && questions > 0 ? questions : documents;
  const double wide = eval::kCoverage95.z * finite_population_factor(task),
               narrow = eval::kCoverage50.z * finite_population_factor(task);
  const bool is_proportion = wire::traits_of(task.task(), metric).is_proportion();
  const bool may_be_share = count > 0 && count <= kMostCounted && score >= 0 && score <= 1;
  // A group may weight the questions of its subset unequally, which only its error shows.
  if (may_be_share && is_proportion && !has_repeats && !(is_subset && metric.has_stderr())) {
    const int64_t right = std::llround(score * static_cast<double>(count));
    return ScoreInterval{eval::wilson_interval(right, count, wide),
                         eval::wilson_interval(right, count, narrow), true};
  }
  const double error = has_repeats ? metric.question_stderr() : metric.stderr();
  if (!(has_repeats || metric.has_stderr()) || !std::isfinite(error) || error < 0)
    return std::nullopt;
  if (may_be_share && (is_proportion || wire::is_share_metric(task, metric))) {
    const eval::MeanShare share{score, error, count, task.items()};
    return ScoreInterval{eval::wilson_interval(share, wide), eval::wilson_interval(share, narrow),
                         true};
  }
  if (error == 0) return std::nullopt;  // Equal values do not make their mean certain.
  return ScoreInterval{eval::normal_interval(score, error, wide),
                       eval::normal_interval(score, error, narrow), false};
}

}  // namespace muster::results
