#include "results/comparison/task_insights.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <limits>
#include <numbers>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "eval/metric.h"
#include "eval/statistics/wilson_interval.h"
#include "results/comparison/question_tests.h"
#include "results/item_scores.h"

namespace muster::results {
namespace {

// Whether the runs have the same prompts, choices and targets, in the same order.
bool have_same_texts(const ComparedTask& a, const ComparedTask& b) {
  return !a.result.task_digest().empty() && a.result.task_digest() == b.result.task_digest() &&
         !a.result.documents_digest().empty() &&
         a.result.documents_digest() == b.result.documents_digest() &&
         a.documents() == b.documents();
}

Result<std::vector<double>> bits_of_documents(const ComparedTask& side,
                                              const Result<TaskQuestions>& questions, size_t count,
                                              const CompareSources& sources) {
  if (!questions) return fail(questions.error());
  if (!sources.answers || side.has_samples())
    return fail(Code::kFailed, "the log-likelihoods of the right answers cannot be read");
  wire::ItemCursor answers(side.result.task(), sources.answers(side.run, side.result));
  std::vector<double> bits(count, std::numeric_limits<double>::quiet_NaN());
  for (size_t i = 0; i < count; ++i) {
    const std::optional<RightChoice>& right = questions->documents[i].right;
    if (!right || right->bytes == 0 || side.has_failed(i)) continue;
    MUSTER_TRY(const pb::ItemResult* answer, answers.at(i, right->choices));
    bits[i] = -answer->responses(static_cast<int>(right->index)).loglikelihood() /
              std::numbers::ln2 / right->bytes;
  }
  return bits;
}

// The same pairs, without a metric.
TaskComparison pairs_only(const TaskComparison& one) {
  return {.items_a = one.items_a,
          .items_b = one.items_b,
          .common = one.common,
          .pairs = one.pairs,
          .further_a = one.further_a,
          .further_b = one.further_b,
          .questions = one.questions,
          .keeps_row_weights = one.keeps_row_weights,
          .names = one.names};
}

// Names go with percent, and letters with four decimals.
std::string noted_score(double value, const TaskComparison& of) {
  if (of.is_share && !of.names.are_letters()) return fmt::format("{:.1f}%", 100 * value);
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), std::abs(value) < 100 ? "%.4f" : "%.6g", value);
  return text.data();
}

void find_chance_level(const TaskQuestions& of_a, TaskComparison& out) {
  if (!out.is_share || !out.metric.starts_with("acc")) return;
  std::vector<double> chances;
  for (size_t i = 0; std::cmp_less(i, out.common); ++i) {
    const std::optional<RightChoice>& right = of_a.documents[out.pair(i).a].right;
    if (!right) return;
    chances.push_back(1.0 / right->choices);
  }
  out.chance = eval::mean(chances);
}

Result<TaskComparison> compare_other_metric(const ComparedTask& a, const ComparedTask& b,
                                            const pb::Metric& of_a, const CompareSources& sources,
                                            const TaskComparison& paired) {
  const pb::Metric* of_b = counterpart_in(b.result, of_a.name());
  if (of_b == nullptr) return fail(Code::kNotFound, "B lacks the metric");
  TaskComparison other = pairs_only(paired);
  describe_metric(a.result, &of_a, of_b, other);
  if (other.common == other.items_a) other.score_a = of_a.value();
  if (other.common == other.items_b) other.score_b = of_b->value();
  MUSTER_TRY(const auto in_a,
             a.values(of_a.name(), documents_needed(other, &DocumentPair::a), sources));
  MUSTER_TRY(const auto in_b,
             b.values(of_a.name(), documents_needed(other, &DocumentPair::b), sources));
  other.values_a = values_by_pair(other, in_a, &DocumentPair::a);
  other.values_b = values_by_pair(other, in_b, &DocumentPair::b);
  average_by_question(other);
  MUSTER_TRY_STATUS(test_questions(other, /*may_resample=*/false));
  return other;
}

// pass@k and maj@K follow from the same samples as their average, and two runs' muster_acc need
// the same scorer.
bool is_other_metric(const pb::Metric& metric, const TaskComparison& compared) {
  const std::string& name = metric.name();
  return name != compared.metric && !metric.traits().is_of_scorer() &&
         without_average(name).find('@') == std::string::npos;
}

// The caller's own reader would make a missing value an error of the whole comparison.
CompareSources with_optional_values(CompareSources sources) {
  sources.values = [answers = sources.answers](const RunItems& run, const pb::TaskResult& task,
                                               uint32_t index, size_t count) {
    return read_document_values(answers(run, task), task, index, count);
  };
  return sources;
}

void add_loglikelihoods(const ComparedTask& a, const ComparedTask& b, const CompareSources& sources,
                        TaskComparison& out) {
  const pb::Metric* metric = named_metric(a.result.metrics(), "perplexity");
  if (metric == nullptr || out.by_loglikelihood) return;
  auto other = compare_other_metric(a, b, *metric, sources, out);
  if (other && other->by_loglikelihood) out.loglikelihoods = test_bits(std::move(other->tested), 0);
}

void note_other_metrics(const ComparedTask& a, const ComparedTask& b, const CompareSources& sources,
                        size_t tasks, TaskComparison& out) {
  std::vector<const pb::Metric*> metrics;
  for (const pb::Metric& metric : a.result.metrics()) {
    if (is_other_metric(metric, out)) metrics.push_back(&metric);
  }
  std::string changes;
  for (const pb::Metric* metric : metrics) {
    const auto other = compare_other_metric(a, b, *metric, sources, out);
    // Bonferroni's correction does not depend on which other tasks are examined.
    if (!other || !other->score_a || !other->score_b ||
        other->result->p_value * static_cast<double>(tasks * metrics.size()) >= kSignificance)
      continue;
    if (out.differs_by_holm() && other->by_loglikelihood == out.by_loglikelihood &&
        other->is_better() == out.is_better())
      continue;  // It tells the same.
    changes.append(changes.empty() ? "" : "; ")
        .append(printable(metric->name()) + " from " + noted_score(*other->score_a, *other) +
                " to " + noted_score(*other->score_b, *other));
  }
  if (!changes.empty())
    out.notes.push_back("Another metric, which the verdict ignores, has changed: " + changes + ".");
}

}  // namespace

bool only_guesses(const TaskComparison& comparison) {
  if (!comparison.chance) return false;
  const eval::PairedValues& values = comparison.tested;
  const eval::MeanShare score{std::min(1.0, values.mean_of(values.a)), 0, comparison.result->items};
  return eval::wilson_interval(score, eval::kCoverage95.z).low <= *comparison.chance;
}

bool has_choices(const pb::TaskResult& task) {
  return task.output_type().empty() ||
         task.output_type() == eval::to_string(eval::Output::kMultipleChoice);
}

Status read_right_answer_bits(const ComparedTask& a, const ComparedTask& b,
                              const CompareSources& sources, TaskComparison& out) {
  if (!has_choices(a.result) || !has_choices(b.result))
    return fail(Code::kFailed, "a run has no choices");
  MUSTER_TRY(const auto in_a, bits_of_documents(a, a.questions(sources),
                                                documents_needed(out, &DocumentPair::a), sources));
  // Reading the texts is most of the cost.
  const Result<TaskQuestions>& of_b = (have_same_texts(a, b) ? a : b).questions(sources);
  MUSTER_TRY(const auto in_b,
             bits_of_documents(b, of_b, documents_needed(out, &DocumentPair::b), sources));
  out.values_a = values_by_pair(out, in_a, &DocumentPair::a);
  out.values_b = values_by_pair(out, in_b, &DocumentPair::b);
  return {};
}

std::optional<RightAnswerBits> test_bits(eval::PairedValues values, int64_t left_out) {
  const auto result = eval::compare_questions(values, {.most_draws = 0}, Rng(1));
  if (!result) return std::nullopt;
  return RightAnswerBits{std::move(values), *result, left_out};
}

void add_insights(const ComparedTask& a, const ComparedTask& b, const CompareSources& sources,
                  Insight insight, size_t tasks, TaskComparison& out) {
  if (insight == Insight::kNone || !out.result || out.divergence) return;
  if (TaskComparison by_bits = pairs_only(out);
      out.metric != kBitsMetric && read_right_answer_bits(a, b, sources, by_bits)) {
    const int64_t left_out = average_by_question(by_bits, /*skips_unknown=*/true);
    out.bits = test_bits(std::move(by_bits.tested), left_out);
    find_chance_level(*a.questions(sources), out);
  }
  if (sources.answers) add_loglikelihoods(a, b, with_optional_values(sources), out);
  if (insight != Insight::kNotes) return;
  if (only_guesses(out)) {
    out.notes.push_back(out.names.a + " is not clearly better than guessing (" +
                        noted_score(*out.chance, out) +
                        "), so even a ruined model may score as well or better.");
  }
  if (sources.answers) note_other_metrics(a, b, with_optional_values(sources), tasks, out);
}

}  // namespace muster::results
