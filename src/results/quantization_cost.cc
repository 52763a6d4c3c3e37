#include "results/quantization_cost.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <utility>

#include "base/result.h"
#include "eval/metric.h"
#include "results/main_scores.h"
#include "results/setup_differences.h"

namespace muster::results {
namespace {

QuantizationCost::Row unpaired_row(const ComparedModel& model, double score) {
  return {.model = model.name,
          .job = model.run.job(),
          .dtype = model.run.model().dtype(),
          .bytes = model.run.model().bytes(),
          .score = score};
}

// Converts a difference of the documents' mean value into one of the score. Bits per byte, and the
// logarithm of a perplexity, are proportional to the mean log-likelihood.
double in_unit_of_score(double difference, const TaskComparison& comparison, double baseline) {
  if (!comparison.by_loglikelihood) return difference;
  const double ratio = 1 + difference / eval::mean(comparison.values_a);
  const bool is_perplexity = comparison.metric.find("perplexity") != std::string::npos;
  return (is_perplexity ? std::pow(baseline, ratio) : baseline * ratio) - baseline;
}

Status add_paired_difference(const MainScore& baseline, const ComparedModel& model,
                             QuantizationCost::Row& row) {
  const Error no_mean{Code::kUnsupported, "the score is not a mean of stored per-document values"};
  const auto found =
      std::ranges::find(model.comparisons, baseline.task.task(), &TaskComparison::task);
  if (found == model.comparisons.end()) return fail(no_mean);
  if (!found->same_items) return fail(Code::kFailed, "the items differ");
  if (!found->result) return fail(Code::kFailed, found->obstacle);
  const double base = baseline.metric.value(), difference = row.score - base;
  const auto convert = [&](double value) { return in_unit_of_score(value, *found, base); };
  // The interval must be about the two scores that it is shown with.
  const double error = std::abs(convert(found->result->difference) - difference);
  if (!std::isfinite(error) || error > 1e-6 * std::max(1.0, std::abs(row.score)))
    return fail(no_mean);
  row.difference = difference;
  row.counts = found->result->counts;
  if (const auto& interval = found->result->interval) {
    const double one = convert(interval->low), other = convert(interval->high);
    if (std::isfinite(one - other)) row.interval = {std::min(one, other), std::max(one, other)};
  }
  return {};
}

std::string first_model_names(const std::vector<std::string>& names) {
  constexpr size_t kMaxNames = 4;
  std::string text = names.front();
  for (size_t i = 1; i < std::min(names.size(), kMaxNames); ++i) text += ", " + names[i];
  if (names.size() > kMaxNames)
    text += " and " + std::to_string(names.size() - kMaxNames) + " more";
  return text;
}

Json cost_row_json(const QuantizationCost::Row& row) {
  return {{"model", row.model},
          {"job", row.job},
          {"dtype", row.dtype},
          {"bytes", row.bytes},
          {"score", row.score},
          {"difference", row.difference ? Json(*row.difference) : Json()},
          {"low", row.interval ? Json(row.interval->low) : Json()},
          {"high", row.interval ? Json(row.interval->high) : Json()},
          {"flipped", row.counts ? Json(*row.flipped()) : Json()}};
}

}  // namespace

bool is_quantized(const pb::ModelPin& model) {
  return !model.options().gguf_file().empty() || !model.quantization().empty();
}

std::optional<double> QuantizationCost::Row::flipped() const {
  if (!counts) return std::nullopt;
  return static_cast<double>(counts->only_a + counts->only_b) /
         static_cast<double>(counts->items());
}

Json QuantizationCost::json() const {
  Json out{{"tasks", Json::array()}, {"warnings", warnings}};
  for (const Task& task : tasks) {
    Json entry{
        {"task", task.name}, {"metric", task.metric}, {"higher_is_better", !task.lower_is_better}};
    for (const Row& row : task.rows) entry["models"].push_back(cost_row_json(row));
    out["tasks"].push_back(std::move(entry));
  }
  return out;
}

QuantizationCost quantization_cost(const ComparedModel& baseline, std::vector<ComparedModel> others,
                                   wire::Lead lead) {
  std::ranges::stable_sort(others, std::greater<>(),
                           [](const ComparedModel& model) { return model.run.model().bytes(); });
  std::map<std::string, std::vector<std::string>> models_by_warning;
  const auto warn = [&](const ComparedModel& model, const std::string& text) {
    models_by_warning[text].push_back(model.name);
  };
  QuantizationCost cost;
  const std::vector<MainScore> bases = leading_scores(baseline.run, lead);
  for (const MainScore& base : bases) {
    cost.tasks.push_back({.name = base.task.task(),
                          .metric = base.metric.name(),
                          .lower_is_better = base.metric.traits().lower_is_better(),
                          .rows = {unpaired_row(baseline, base.metric.value())}});
  }
  for (const ComparedModel& model : others) {
    if (const std::string differences = setup_differences(baseline.run, model.run);
        !differences.empty()) {
      warn(model, "not only the weights differ from " + baseline.name + ", but also " +
                      differences + ". That can look like a loss from quantization");
    }
    for (const MainScore& score : leading_scores(model.run, lead)) {
      for (size_t i = 0; i < bases.size(); ++i) {
        QuantizationCost::Task& task = cost.tasks[i];
        if (task.name != score.task.task() || task.metric != score.metric.name()) continue;
        task.rows.push_back(unpaired_row(model, score.metric.value()));
        const Status paired = add_paired_difference(bases[i], model, task.rows.back());
        if (!paired) warn(model, task.name + " was not compared: " + paired.error().message);
      }
    }
  }
  std::erase_if(cost.tasks, [](const auto& task) { return task.rows.size() < 2; });
  for (const auto& [text, names] : models_by_warning)
    cost.warnings.push_back(first_model_names(names) + ": " + text);
  return cost;
}

}  // namespace muster::results
