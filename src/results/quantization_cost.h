#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "eval/statistics/interval.h"
#include "results/run_comparison.h"
#include "wire/pb.h"
#include "wire/results/leading_metric.h"

// What each quantized model of a sweep loses against the sweep's first model, the baseline.
namespace muster::results {

// A GGUF file, or a model whose config.json names a quantization method.
bool is_quantized(const pb::ModelPin& model);

struct ComparedModel {
  std::string name;
  pb::JobRow run;                             // Done, with all tasks of the model.
  std::vector<TaskComparison> comparisons{};  // The baseline is run A. Empty for the baseline.
};

struct QuantizationCost {
  struct Row {
    std::string model, job, dtype;
    uint64_t bytes = 0;
    double score = 0;
    // Both are in the unit of the score. The baseline has neither, nor has a model that cannot be
    // paired with it.
    std::optional<double> difference{};
    std::optional<eval::Interval> interval{};    // At 95%.
    std::optional<eval::PairedCounts> counts{};  // Only if each document is right or wrong.

    // The share of documents that went from right to wrong, or from wrong to right.
    [[nodiscard]] std::optional<double> flipped() const;
  };
  struct Task {
    std::string name, metric;
    bool lower_is_better = false;
    std::vector<Row> rows{};  // The baseline, and then at least one model, the largest first.
  };

  std::vector<Task> tasks;
  // What differs besides the weights, and why a model has no difference. Not yet printable().
  std::vector<std::string> warnings;

  // docs/reference/result-files.md describes the format.
  [[nodiscard]] Json json() const;
};

// Has an entry for each of the baseline's outermost tasks and groups, by its leading metric.
QuantizationCost quantization_cost(const ComparedModel& baseline, std::vector<ComparedModel> others,
                                   wire::Lead lead);

}  // namespace muster::results
