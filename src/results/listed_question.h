#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "eval/item.h"
#include "eval/item_list.h"

// A question in a list of answers. The terminal, the pages and reports all show it this way.
namespace muster::results {

// The words before and after the part of a task's questions that varies, such as a template's.
struct QuestionFrame {
  static constexpr size_t kSampledDocuments = 8;
  std::string before, after;
  bool has_all_turns = false;  // The conversations end alike, so the earlier turns are listed too.
};

// `first` has an item of each of the task's first kSampledDocuments documents. The frame is empty
// unless two of their questions differ.
QuestionFrame question_frame(const std::vector<eval::Item>& first);
// The same for a task whose documents have `samples` items each.
QuestionFrame question_frame(const eval::ItemList& items, size_t samples);

class ListedQuestion {
 public:
  ListedQuestion() = default;
  ListedQuestion(const eval::Item& item, const QuestionFrame& frame);

  // The user's last turn, without a long frame. "…" stands for what is left out. Images that are
  // not in that part come first, as their markers.
  [[nodiscard]] std::string text() const { return within(SIZE_MAX); }
  // The same in about `bytes`, not counting the markers. A text that is still too long loses its
  // middle, and a prompt with examples its beginning.
  [[nodiscard]] std::string within(size_t bytes) const;

 private:
  std::string turn_;
  size_t begin_ = 0, end_ = 0;       // Of the part of `turn_` that varies.
  std::vector<std::string> images_;  // The markers in all of the item's turns.
  bool ends_prompt_ = false;
};

}  // namespace muster::results
