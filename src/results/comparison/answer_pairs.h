#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "results/answer_row.h"
#include "results/comparison/run_comparison.h"

// The answers of two runs to the same questions, side by side.
namespace muster::results {

struct AnswerPair {
  struct Side {
    std::vector<AnswerRow> samples;  // At least one, judged by the compared metric.
    std::optional<double> score;     // Absent if the runs have no metric in common.
  };
  Side a, b;
};

// "Changed" means that the scores differ, or without scores the texts. The next two describe B.
enum class PairFilter : uint8_t { kAll, kChanged, kBetter, kWorse, kOtherText };

// Passes the pairs of a compared task to `take`, in their order. It reads each run once,
// and holds B's answers only until their turn comes. Errors are those of the cursors.
Status read_answer_pairs(const TaskComparison& comparison, AnswerSource a, AnswerSource b,
                         PairFilter filter, const std::function<void(const AnswerPair&)>& take);

// "right", "wrong", or as credit_text(). Empty without a score.
std::string outcome_text(const TaskComparison& comparison, const AnswerPair::Side& side);

// Whether the comparison's values are shares, as credit_text() takes it.
bool has_shares(const TaskComparison& comparison);

// The question, the target and the columns are those of run A.
Json answer_pair_json(const AnswerPair& pair);

}  // namespace muster::results
