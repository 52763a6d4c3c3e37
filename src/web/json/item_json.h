#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "eval/scoring.h"
#include "results/answer_row.h"
#include "web/items/task_text.h"
#include "wire/pb.h"

namespace muster::web {

// An item of a run, for a page.
struct ItemView {
  int64_t number = 0;                      // Within its task.
  const eval::Scoring* scoring = nullptr;  // Its task's; never null.
  eval::Kind kind = eval::Kind::kLoglikelihood;
  TextStatus text = TextStatus::kShown;
  std::shared_ptr<const Question> question;  // Null unless `text` is kShown.
  const pb::ItemResult* result = nullptr;    // Null until it is settled.
  uint32_t wanted = 2;                       // Votes.
  int64_t settled_at_ms = 0;                 // When the server had it.
  const pb::TaskResult* task = &pb::TaskResult::default_instance();  // Never null.
  int64_t samples = 1;                                               // Items per document.
  std::optional<std::string> failure;                                // Set if the item failed.
  results::AnswerRow row{};                                          // As answer_row_of() gives it.
};

// By the leading metric. An item whose text is not shown still has a verdict, and usually a pick.
results::AnswerRow answer_row_of(const ItemView& item);

struct ItemMetric {
  std::string metric, filter;
  double value = 0;
  bool is_main = false;
};
// Its value under each metric that has one for it. Empty if it has not been scored.
std::vector<ItemMetric> item_metrics(const ItemView& item);

// The keys `question` and, where that would give away the answer, `question_text`.
Json question_lines_json(const ItemView& item);
// How many said the same.
Json vote_count_json(const ItemView& item);
// As a list shows it.
Json item_row_json(const ItemView& item);
// What was asked and answered, without whose item it is. `whole`: the prompt, however long.
Json item_json(const ItemView& item, bool whole);
// As the start page shows it, without whose item it is; it is settled, and its question known.
// Null unless it is a multiple-choice item with one context and one correct choice.
Json settled_item_json(const ItemView& item);
// What a side of a comparison answered; of a settled item.
Json compare_answer_json(const ItemView& item);
using results::choice_label;
// Null unless exactly one choice is known to be correct.
Json gold_label(const ItemView& item);
// What is expected, in a line, where gold_label() does not say it. Null if that is not known.
Json target_line(const ItemView& item);

}  // namespace muster::web
