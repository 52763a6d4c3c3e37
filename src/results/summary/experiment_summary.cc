#include "results/summary/experiment_summary.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/printable.h"
#include "eval/metric.h"
#include "results/comparison/overall_difference.h"
#include "results/main_scores.h"
#include "results/score_interval.h"
#include "results/summary/summary_notes.h"
#include "wire/results/metric_traits.h"

namespace muster::results {
namespace {

constexpr double kFarHigherLoss = 1.5;

Trend trend_of(const TaskComparison& one, double level) {
  if (one.result->p_value >= level || one.a_wrote_nothing) return Trend::kUnclear;
  if (one.direction_is_unknown) return Trend::kMixed;
  return one.is_better() ? Trend::kBetter : Trend::kWorse;
}

Trend trend_of_mean(const eval::Comparison& test, double level) {
  if (test.p_value >= level) return Trend::kUnclear;
  return test.difference > 0 ? Trend::kBetter : Trend::kWorse;
}

// `values` are losses, or log-likelihoods, whose sign cancels in the ratio.
void measure_loss(const eval::PairedValues& values, const eval::Comparison& test,
                  ScoreChange& change) {
  const double before = values.mean_of(values.a);
  if (before == 0) return;
  change.loss_ratio = 1 + test.difference / before;
  change.has_far_higher_loss =
      test.interval &&
      1 + std::min(test.interval->low / before, test.interval->high / before) >= kFarHigherLoss;
}

class Summarizer {
 public:
  Summarizer(std::span<const ModelResult> models, std::span<const PairedTasks> pairs)
      : models_(models), pairs_(pairs) {
    for (std::string& name : short_names(models)) {
      const ModelResult& model = models[summary_.models.size()];
      summary_.models.push_back(
          {std::move(name), model.unfinished_state(), std::nullopt, model.variant});
    }
  }

  ExperimentSummary run(wire::Lead lead, bool only_paired) {
    for (size_t model = 0; model < models_.size(); ++model) {
      if (!only_paired) add_own_scores(model, lead);
      if (only_paired && model > 0) add_paired_tasks(model);
    }
    for (SummaryScore& row : summary_.tasks) adopt_paired_scores(row);
    add_mean();
    for (size_t model = 1; model < models_.size(); ++model) test_model(model);
    summary_.warnings = summary_warnings(models_, pairs_, summary_);
    summary_.variations = summary_variations(pairs_, summary_);
    for (SummaryScore& row : summary_.tasks) {
      row.task = printable(row.task);
      row.metric = printable(row.metric);
    }
    return std::move(summary_);
  }

 private:
  SummaryScore& row_of(const std::string& task) {
    const auto found = std::ranges::find(summary_.tasks, task, &SummaryScore::task);
    if (found != summary_.tasks.end()) return *found;
    return summary_.tasks.emplace_back(SummaryScore{
        .task = task, .metric = "", .cells = std::vector<SummaryScore::Cell>(models_.size())});
  }

  // Null unless both models have the task. `name` is the member that holds the task's name.
  [[nodiscard]] const TaskComparison* compared(
      size_t model, const std::string& task,
      std::string TaskComparison::*name = &TaskComparison::task) const {
    if (model == 0 || !pairs_[model - 1]) return nullptr;
    const std::vector<TaskComparison>& all = *pairs_[model - 1];
    const auto found = std::ranges::find(all, task, name);
    return found != all.end() ? &*found : nullptr;
  }

  // Null unless the task has both scores.
  [[nodiscard]] const TaskComparison* paired(size_t model, const std::string& task) const {
    const TaskComparison* one = compared(model, task);
    return one != nullptr && one->score_a && one->score_b ? one : nullptr;
  }

  void add_own_scores(size_t model, wire::Lead lead) {
    for (const RunItems& part : models_[model].parts) {
      for (const MainScore& score : leading_scores(part.row, lead)) {
        if (score.task.provisional() || score.task.listed_tokens() > 0) continue;
        const TaskComparison* renamed =
            compared(model, score.task.task(), &TaskComparison::task_of_b);
        SummaryScore& row = row_of(renamed != nullptr ? renamed->task : score.task.task());
        if (row.metric.empty()) {
          row.metric = score.metric.name();
          row.is_share = true;
        }
        if (row.metric != score.metric.name()) continue;
        row.cells[model].score = score.metric.value();
        row.is_share = row.is_share && wire::is_share_score(score.task, score.metric);
        if (const auto own = interval_of(score.task, score.metric); own && models_.size() == 1)
          row.cells[model].interval = own->wide;
      }
    }
  }

  void add_paired_tasks(size_t model) {
    if (!pairs_[model - 1]) return;
    for (const TaskComparison* one :
         outermost_comparisons(models_.front().parts, *pairs_[model - 1]))
      row_of(one->task);
  }

  // Two models show the scores of their common questions, so that the change is their difference.
  void adopt_paired_scores(SummaryScore& row) const {
    const TaskComparison* one = models_.size() == 2 ? paired(1, row.task) : nullptr;
    if (one == nullptr) return;
    if (row.metric != one->metric)
      row.is_share =
          one->result && one->is_share && !one->lower_is_better && !one->direction_is_unknown;
    row.metric = one->metric;
    row.cells = {{one->score_a}, {one->score_b}};
  }

  void add_mean() {
    const auto shares = std::ranges::count_if(summary_.tasks, &SummaryScore::is_share);
    if (shares < 2) return;
    summary_.mean = SummaryScore{.task = "mean", .metric = "", .is_share = true};
    for (size_t model = 0; model < models_.size(); ++model) {
      std::vector<double> scores;
      for (const SummaryScore& row : summary_.tasks) {
        if (row.is_share && row.cells[model].score) scores.push_back(*row.cells[model].score);
      }
      SummaryScore::Cell& cell = summary_.mean->cells.emplace_back();
      if (std::ssize(scores) == shares) cell.score = eval::mean(scores);
    }
  }

  void note_empty_task(size_t model, const std::string& task) {
    std::vector<std::string>& tasks = summary_.models[model].wrote_nothing;
    if (std::ranges::count(tasks, printable(task)) == 0) tasks.push_back(printable(task));
  }

  // A weighted Bonferroni correction: the models share the 5% equally. Of a model's part, its mean
  // gets half, because a small loss on every task shows only there. Its tasks share the rest.
  void test_model(size_t model) {
    const double level =
        kSignificance / static_cast<double>(pairs_.size()) / (summary_.mean ? 2 : 1);
    std::set<Trend> trends;
    std::vector<const eval::PairedValues*> averaged, above_floor;
    bool is_whole = summary_.models.front().state.empty() && summary_.models[model].state.empty();
    bool has_empty_baseline = false;
    for (SummaryScore& row : summary_.tasks) {
      const TaskComparison* one = paired(model, row.task);
      if (one == nullptr || one->metric != row.metric) {
        is_whole = false;
        if (const TaskComparison* other = compared(model, row.task);
            other != nullptr && other->needs_new_baseline)
          summary_.models[model].with_other_targets.push_back(printable(row.task));
        continue;
      }
      row.cells[model].change =
          score_change(*one, level / static_cast<double>(summary_.tasks.size()));
      if (one->a_wrote_nothing) note_empty_task(0, row.task);
      if (one->b_wrote_nothing) note_empty_task(model, row.task);
      has_empty_baseline |= one->a_wrote_nothing;
      if (!one->result) continue;
      row.is_at_chance |= only_guesses(*one);
      trends.insert(row.cells[model].change->trend);
      if (!row.is_share || !one->is_share || one->tested.a.size() < 2) continue;
      averaged.push_back(&one->tested);
      if (!one->is_at_floor()) above_floor.push_back(&one->tested);
    }
    if (summary_.mean &&
        std::ssize(averaged) == std::ranges::count_if(summary_.tasks, &SummaryScore::is_share)) {
      const eval::Comparison test = eval::compare_over_tasks(averaged, eval::kCoverage95);
      ScoreChange change{test.difference, test.interval};
      if (!has_empty_baseline) change.trend = trend_of_mean(test, level);
      // Tasks at the floor count in the mean, but must not decide it.
      if (change.trend != Trend::kUnclear && above_floor.size() < averaged.size()) {
        change.is_at_floor = above_floor.empty() ||
                             trend_of_mean(eval::compare_over_tasks(above_floor, eval::kCoverage95),
                                           level) != change.trend;
      }
      if (change.is_at_floor) change.trend = Trend::kUnclear;
      trends.insert(change.trend);
      summary_.mean->cells[model].change = change;
    }
    if (!is_whole || has_empty_baseline || trends.empty()) return;
    if (trends.size() > 1) trends.erase(Trend::kUnclear);
    summary_.models[model].trend = trends.size() > 1 ? Trend::kMixed : *trends.begin();
  }

  std::span<const ModelResult> models_;
  std::span<const PairedTasks> pairs_;
  ExperimentSummary summary_;
};

}  // namespace

bool ExperimentSummary::has_losses() const {
  return models.size() == 2 && std::ranges::any_of(tasks, [](const SummaryScore& row) {
           return row.cells[1].change && row.cells[1].change->loss_ratio;
         });
}

ScoreChange score_change(const TaskComparison& one, double level) {
  ScoreChange change{.difference = *one.score_b - *one.score_a};
  if (!one.result) return change;
  change.trend = trend_of(one, level);
  change.is_at_floor = change.trend != Trend::kUnclear && one.is_at_floor();
  if (change.is_at_floor) change.trend = Trend::kUnclear;
  if (const auto& interval = one.result->interval) {
    const double first = in_score_units(interval->low, one, *one.score_a),
                 second = in_score_units(interval->high, one, *one.score_a);
    change.interval = eval::Interval{std::min(first, second), std::max(first, second)};
  }
  if (one.bits) measure_loss(one.bits->values, one.bits->result, change);
  if (one.loglikelihoods)
    measure_loss(one.loglikelihoods->values, one.loglikelihoods->result, change);
  if (one.by_loglikelihood) measure_loss(one.tested, *one.result, change);
  return change;
}

ExperimentSummary summarize(std::span<const ModelResult> models, std::span<const PairedTasks> pairs,
                            wire::Lead lead, bool only_paired) {
  MUSTER_CHECK(pairs.size() + 1 == models.size());
  return Summarizer(models, pairs).run(lead, only_paired);
}

void adopt_trends(const ExperimentSummary& summary, std::span<TaskComparison> comparisons) {
  for (TaskComparison& one : comparisons) {
    const auto row = std::ranges::find(summary.tasks, printable(one.task), &SummaryScore::task);
    if (one.result && !one.a_wrote_nothing && row != summary.tasks.end() && row->cells[1].change)
      one.trend = row->cells[1].change->trend;
  }
}

}  // namespace muster::results
