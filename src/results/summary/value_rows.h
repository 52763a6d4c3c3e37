#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "results/summary/experiment_summary.h"
#include "results/task_columns.h"

// The summary's rows for the values of --group_by, and for labels, fields and tools.
namespace muster::results {

// Reads these columns and the parts of a model's files. Errors are those of `open` and of
// TaskColumnReader.
Result<TaskColumns> read_model_columns(
    const ModelResult& model, const std::vector<std::string>& names, wire::Lead lead,
    const std::function<Result<AnswerSource>(const RunItems&, const std::string& task)>& open);

// Adds each of the first model's `columns` to the row of its task. `pairs` are those that `summary`
// was made from. `later` has the parts of each further model, or is empty. No trend of a task or a
// model changes.
//
// All values of all tasks and models share a further 5% equally (Bonferroni), so with equal models,
// any of them is called clearly changed in at most 5% of experiments.
void add_value_rows(std::span<const TaskColumn> columns, std::span<const PairedTasks> pairs,
                    std::span<const TaskColumns> later, ExperimentSummary& summary);

}  // namespace muster::results
