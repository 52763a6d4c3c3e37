#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "base/memory/shared_bytes.h"
#include "eval/item_facts.h"
#include "eval/item_list.h"
#include "wire/pb.h"

namespace muster::wire {

// What is known of an item and its answer without reading either text.
struct AnswerOutline {
  const eval::ItemFacts* facts = nullptr;
  // The item's first response, which may lack its text and tokens. Null: it has no answer.
  const pb::Response* response = nullptr;
  bool is_ended_by_limit = false;
  uint32_t prompt_cut_to = 0;  // The model's context length, if a prompt was cut to fit it.

  [[nodiscard]] bool generates() const { return facts->max_tokens > 0; }
};

// A view of one task's answers, whoever gave them. Texts are read on demand, because a coordinator
// keeps them on disk. Each function takes an index into `items`.
struct TaskAnswers {
  std::vector<AnswerOutline> items;
  std::function<eval::Generation(size_t)> asked;  // The settings of the item's first request.
  // These two need an item with an answer, and give its first response.
  std::function<SharedBytes(size_t)> text;
  std::function<pb::Response(size_t)> whole;
};

// For answers in memory. `answers` has one entry per item, and what it points to must outlive the
// view. It calls ItemList::facts().
TaskAnswers view_of_answers(const eval::ItemList& items,
                            const std::vector<const pb::ItemResult*>& answers);

}  // namespace muster::wire
