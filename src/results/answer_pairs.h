#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "results/run_comparison.h"
#include "wire/results/item_cursor.h"

// The answers of two runs to the same questions, side by side.
namespace muster::results {

struct AnswerPair {
  struct Sample {
    std::string text;   // The generated answer, or the pick as in "B. Paris". Otherwise empty.
    pb::Grade grade{};  // Under the compared metric. Only muster_acc has more than right or wrong.
  };
  struct Side {
    std::vector<Sample> samples;  // At least one.
    std::optional<double> score;  // Absent if the runs have no metric in common.
  };

  int64_t doc_id = 0;
  std::string question, target;  // Those of run A, like `columns`. The target may be empty.
  Json columns;
  Side a, b;

  // Whether the scores differ, or without scores the texts.
  [[nodiscard]] bool has_changed() const;
};

// An item's parts as a person reads them. The question lacks the examples and the chat template.
std::string shown_question(const eval::Item& item);
std::string shown_target(const eval::Scoring& scoring, const eval::Item& item);
AnswerPair::Sample shown_answer(const eval::Item& item, const pb::ItemResult& result,
                                const std::string& metric);

struct AnswerSource {
  eval::TaskData task;
  wire::ItemCursor answers;
};

// Passes each common document of a compared task to `take`, and holds only one at a time. Errors
// are those of the cursors.
Status read_answer_pairs(const TaskComparison& comparison, AnswerSource a, AnswerSource b,
                         const std::function<void(const AnswerPair&)>& take);

Json answer_pair_json(const AnswerPair& pair);

}  // namespace muster::results
