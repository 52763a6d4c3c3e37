#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "results/comparison/rules_editions.h"
#include "results/summary/experiment_summary.h"
#include "results/task_columns.h"

// Regrades and pairs models, for the commands and the website alike.
namespace muster::results {

// How the answers of runs are read. Audiences and limits are the concern of these functions.
struct AnswerReader {
  // As regrade_other_editions().
  std::function<Result<Regrading>(RunItems& run)> regrade;
  // As compare_runs(), with the groups and Insight::kBits. `a` is always the first model.
  std::function<PairedTasks(const ModelResult& a, const ModelResult& b, const SideNames& names)>
      compare{};
  // As read_model_columns() without names.
  std::function<Result<TaskColumns>(const ModelResult& model)> read_parts{};
};

// If different editions of the rules have scored the models, it scores them by the current one, in
// memory. It does the same if files lack their floors. It returns the printable sentences that
// say so. Errors are those of the reader.
Result<std::vector<std::string>> align_rules_editions(std::span<ModelResult> models,
                                                      const AnswerReader& reader);

// Aligns the editions, and pairs each model with the first. Errors become warnings.
// `columns` are the first model's, as for add_value_rows().
ExperimentSummary pair_and_summarize(std::span<ModelResult> models, const AnswerReader& reader,
                                     wire::Lead lead, TaskColumns columns = {});

}  // namespace muster::results
