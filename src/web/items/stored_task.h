#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "io/database/jobs/archive.h"
#include "results/answer_row.h"
#include "results/column_scores.h"
#include "results/comparison/run_comparison.h"

namespace muster::web {

// The chunk of a task's results that contains an item. kNotFound if it is not stored.
Result<pb::ItemChunk> read_chunk(io::Archive& archive, const pb::JobRow& run,
                                 const std::string& task, uint32_t item);

// Each document's cell in one of the user's columns, and its value under a metric.
struct ColumnValues {
  results::ColumnCells cells;
  std::vector<double> scores;
};
// Errors are those of results::read_column() and Archive. kUnsupported: the task is too large.
Result<ColumnValues> read_column_values(io::Archive& archive, const pb::JobRow& run,
                                        const pb::TaskResult& task, const pb::Metric& metric,
                                        const std::string& column);

// The names of the user's columns in a task. Errors are those of Archive.
Result<std::vector<std::string>> read_column_names(io::Archive& archive, const pb::JobRow& run,
                                                   const pb::TaskResult& task);

// The questions of the task's first `items`. Errors are those of Archive. kUnsupported: they are
// too large.
Result<results::TaskQuestions> read_first_questions(io::Archive& archive, const pb::JobRow& run,
                                                    const pb::TaskResult& task, size_t items);

// What one comparison may read beyond the marks: items' values, and the first documents of the
// longer run. Both are limited, so that a request stays short. The task `shown` has limits of its
// own, so that the others cannot use them up. `archive` outlives the result.
//
// Which questions two runs share tells something about their texts, so only the tasks that
// `may_read` accepts are paired by their questions.
results::CompareSources compare_sources(io::Archive& archive, const std::string& shown,
                                        const std::function<bool(const pb::TaskResult&)>& may_read);

// The same for a comparison that ends in a verdict, which also needs the groups and the texts.
results::CompareSources verdict_sources(io::Archive& archive, const std::string& shown,
                                        const std::function<bool(const pb::TaskResult&)>& may_read);

// Opens a task of a run that is done, with its texts, if `may_read` accepts it. All that one such
// function opens shares a limit, and then fails with kUnsupported. `archive` and the run outlive
// the sources.
using StoredAnswers =
    std::function<Result<results::AnswerSource>(const pb::JobRow& run, const std::string& task)>;
StoredAnswers stored_answers(io::Archive& archive,
                             const std::function<bool(const pb::TaskResult&)>& may_read);
// The same without a limit. Pages and answers are read one at a time, and the items wait in a
// temporary file, so memory does not grow with their texts.
StoredAnswers whole_stored_answers(io::Archive& archive,
                                   const std::function<bool(const pb::TaskResult&)>& may_read);

}  // namespace muster::web
