#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "results/comparison/run_comparison.h"

// Reads one run's part in the comparison of a task. Only this folder uses it.
namespace muster::results {

// The run must outlive it.
struct ComparedTask {
  const RunItems& run;
  const pb::TaskResult& result;
  const pb::TaskMarks& marks;
  mutable std::optional<Result<TaskQuestions>> known_questions{};

  [[nodiscard]] size_t documents() const {
    const int64_t count = result.evaluated_documents();
    return count > 0 ? static_cast<size_t>(count) : marks.marks().size();
  }
  [[nodiscard]] bool has_samples() const { return documents() < marks.marks().size(); }
  [[nodiscard]] bool is_uploaded() const;
  // Whether one of the document's items has failed, so that it has no score.
  [[nodiscard]] bool has_failed(size_t document) const;
  // It reads them at most once. They have an entry for each document.
  [[nodiscard]] const Result<TaskQuestions>& questions(const CompareSources& sources) const;
  // The first `count` documents' values of a metric. The error says why there are none.
  [[nodiscard]] Result<std::vector<double>> values(const std::string& metric, size_t count,
                                                   const CompareSources& sources) const;
};

// None unless one of the jobs has finished the task and kept its items.
std::optional<ComparedTask> compared_task(std::span<const RunItems> parts, const std::string& task);

// "exact_match_avg@8,strict-match" becomes "exact_match,strict-match".
std::string without_average(std::string name);

// The task's metric that estimates the same as `name`, or null. The average over any number of
// samples estimates the same as the value of a single sample.
const pb::Metric* counterpart_in(const pb::TaskResult& task, const std::string& name);

// The name of one of muster's metrics without its scorer. Any other name is unchanged.
std::string without_scorer(const std::string& name);

// As counterpart_in(), whichever of muster's scorers the task has.
const pb::Metric* counterpart_of_any_scorer(const pb::TaskResult& task, const std::string& name);

bool has_no_targets(const pb::TaskResult& task);

}  // namespace muster::results
