#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>

#include "base/result.h"
#include "results/answer_row.h"
#include "results/ranking/ranking.h"

namespace muster::results {

// Opens a task in the result of the run with this index.
using OpenAnswers = std::function<Result<AnswerSource>(size_t run, const std::string& task)>;

// Adds to `pair` what only the answers of both runs tell: how many generated texts differ, in each
// task that has a row in the ranking. A task lacks that figure if its answers cannot be opened, or
// if their reader declines them with kUnsupported. `runs` must outlive the result.
PairRuns with_answer_figures(std::span<const RankedRun> runs, PairRuns pair, OpenAnswers answers,
                             wire::Lead lead);

}  // namespace muster::results
