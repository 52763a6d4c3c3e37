#include "results/comparison/question_tests.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "eval/questions/question_key.h"
#include "results/score_interval.h"
#include "wire/results/metric_traits.h"

namespace muster::results {
namespace {

using PairCounts = DocumentPair::Counts;

// Enough for all resamples of 1,000 questions, which take a tenth of a second.
constexpr int64_t kMaxQuestionDraws = 10'000'000;

bool may_repeat_questions(const ComparedTask& side, Insight insight) {
  const int64_t distinct = side.result.distinct_questions();
  if (distinct > 0) return std::cmp_less(distinct, side.documents());
  return side.is_uploaded() || insight != Insight::kNone;
}

bool has_distinct_questions(const ComparedTask& side) {
  return std::cmp_greater_equal(side.result.distinct_questions(), side.documents());
}

bool repeats_many_questions(const ComparedTask& side) {
  return eval::has_many_repeats(side.result.distinct_questions(),
                                static_cast<int64_t>(side.documents()));
}

// Bits per byte, and the logarithm of a perplexity, are proportional to the mean log-likelihood.
double scaled_score(const std::string& metric, double score, double ratio) {
  return metric.find("perplexity") != std::string::npos ? std::pow(score, ratio) : score * ratio;
}

// The mean of the rows of one run that count.
double mean_of_rows(const TaskComparison& one, const std::vector<double>& values,
                    PairCounts of_other) {
  double sum = 0, count = 0;
  for (size_t i = 0; i < values.size(); ++i) {
    if (one.pair(i).counts == of_other || !std::isfinite(values[i])) continue;
    sum += values[i];
    ++count;
  }
  return sum / count;
}

void score_tested_values(TaskComparison& out) {
  constexpr double kRounding = 1e-9;
  const double mean_a = out.tested.mean_of(out.tested.a), mean_b = out.tested.mean_of(out.tested.b);
  if (out.by_loglikelihood) {
    if (out.score_a && !out.score_b)
      out.score_b = scaled_score(out.metric, *out.score_a, mean_b / mean_a);
    if (out.score_b && !out.score_a)
      out.score_a = scaled_score(out.metric, *out.score_b, mean_a / mean_b);
    return;
  }
  out.is_reweighted |=
      out.questions.count > 0 &&
      (std::abs(mean_a - mean_of_rows(out, out.values_a, PairCounts::kOnlyB)) > kRounding ||
       std::abs(mean_b - mean_of_rows(out, out.values_b, PairCounts::kOnlyA)) > kRounding);
  if (!out.score_a || out.is_reweighted) out.score_a = mean_a;
  if (!out.score_b || out.is_reweighted) out.score_b = mean_b;
}

}  // namespace

Status find_repeated_questions(const ComparedTask& a, const ComparedTask& b,
                               const CompareSources& sources, Insight insight,
                               TaskComparison& out) {
  if (has_distinct_questions(a) && has_distinct_questions(b)) return {};
  if (out.pairs.empty() && !may_repeat_questions(a, insight) && !may_repeat_questions(b, insight))
    return {};
  if (!a.questions(sources) || !b.questions(sources)) {
    if (!repeats_many_questions(a) && !repeats_many_questions(b)) return {};
    return fail(Code::kFailed, "rows repeat a question, so a test needs the texts of both runs");
  }
  const TaskQuestions &of_a = *a.questions(sources), &of_b = *b.questions(sources);
  std::vector<DocumentPair> pairs;
  for (size_t i = 0; i < out.pair_count(); ++i) pairs.push_back(out.pair(i));
  out.questions = group_by_question(of_a, of_b, pairs);
  if (out.questions.count == 0) return {};
  out.further_a = std::ranges::count(pairs, PairCounts::kOnlyA, &DocumentPair::counts);
  out.further_b = std::ranges::count(pairs, PairCounts::kOnlyB, &DocumentPair::counts);
  out.pairs = std::move(pairs);
  out.keeps_row_weights = !of_a.are_rows || !of_b.are_rows || !a.is_uploaded();
  return {};
}

size_t documents_needed(const TaskComparison& paired, size_t DocumentPair::*side) {
  return paired.pairs.empty() ? paired.pair_count()
                              : std::ranges::max(paired.pairs, {}, side).*side + 1;
}

std::vector<double> values_by_pair(const TaskComparison& paired,
                                   const std::vector<double>& documents,
                                   size_t DocumentPair::*side) {
  std::vector<double> values;
  for (size_t i = 0; i < paired.pair_count(); ++i)
    values.push_back(documents.at(paired.pair(i).*side));
  return values;
}

void describe_metric(const pb::TaskResult& task, const pb::Metric* of_a, const pb::Metric* of_b,
                     TaskComparison& out) {
  out.is_share = out.metric.empty();  // Release 1 has only proportions.
  if (of_a == nullptr) return;
  const pb::MetricTraits& traits = of_a->traits();
  out.metric = of_a->name();
  out.by_loglikelihood = traits.lower_is_better() && !traits.is_mean();
  // Samples without their results file do not tell the direction, but the other run may.
  out.lower_is_better =
      traits.lower_is_better() || (of_b != nullptr && of_b->traits().lower_is_better());
  out.direction_is_unknown =
      traits.direction_is_unknown() && (of_b == nullptr || of_b->traits().direction_is_unknown());
  out.is_share =
      wire::traits_of(task.task(), *of_a).is_proportion() || wire::is_share_metric(task, *of_a);
}

int64_t average_by_question(TaskComparison& out, bool skips_unknown) {
  struct Sums {
    double a = 0, b = 0, rows_a = 0, rows_b = 0, pairs = 0;
  };
  const bool has_repeats = out.questions.count > 0;
  std::vector<Sums> questions(has_repeats ? out.questions.count : out.pair_count());
  int64_t skipped = 0;
  for (size_t i = 0; i < out.pair_count(); ++i) {
    const double a = out.values_a[i], b = out.values_b[i];
    if (skips_unknown && !std::isfinite(a + b)) {
      ++skipped;
      continue;
    }
    Sums& sums = questions[has_repeats ? out.questions.of_row[i] : i];
    const PairCounts counts = out.pair(i).counts;
    if (counts == PairCounts::kBoth) ++sums.pairs;
    if (counts != PairCounts::kOnlyB) {
      sums.a += a;
      ++sums.rows_a;
    }
    if (counts != PairCounts::kOnlyA) {
      sums.b += b;
      ++sums.rows_b;
    }
  }
  out.tested = {};
  for (const Sums& sums : questions) {
    if (sums.pairs == 0) continue;
    out.tested.a.push_back(sums.a / sums.rows_a);
    out.tested.b.push_back(sums.b / sums.rows_b);
    if (has_repeats)
      out.tested.weights.push_back(out.keeps_row_weights || out.by_loglikelihood ? sums.pairs : 1);
  }
  return skipped;
}

Status test_questions(TaskComparison& out, bool may_resample) {
  const eval::PairedValues& values = out.tested;
  MUSTER_TRY(out.result,
             values.weights.empty() && may_resample
                 ? eval::compare(values.a, values.b, {}, Rng(1))
                 : eval::compare_questions(
                       values, {.most_draws = may_resample ? kMaxQuestionDraws : 0}, Rng(1)));
  out.is_share = out.is_share && values.are_shares();
  // The counts are of rows wherever those pair one to one.
  if (out.questions.count > 0 && out.further_a + out.further_b == 0)
    out.result->counts = eval::paired_counts(out.values_a, out.values_b);
  score_tested_values(out);
  return {};
}

double in_score_units(double difference, const TaskComparison& comparison, double score_a) {
  if (!comparison.by_loglikelihood) return difference;
  const double ratio = 1 + difference / comparison.tested.mean_of(comparison.tested.a);
  return scaled_score(comparison.metric, score_a, ratio) - score_a;
}

}  // namespace muster::results
