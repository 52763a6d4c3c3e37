#pragma once

#include <string>
#include <utility>
#include <vector>

#include "cli/output/screen_text.h"
#include "results/comparison/answer_pairs.h"

namespace muster::cli {

inline constexpr size_t kMaxShownAnswers = 10;

// The line that ends a terminal's list of `count` answers. Empty if there are some, and it has all.
std::string more_answers_line(size_t count);

// `compare --show` on a terminal. The tasks take turns for its ten places, and an answer has at
// most four rows.
class AnswerList {
 public:
  explicit AnswerList(results::SideNames names) : names_(std::move(names)) {}

  // A task's pairs arrive together. `comparison` must outlive the list.
  void add(const results::TaskComparison& comparison, const results::AnswerPair& pair);

  // It ends with an empty line.
  void add_to(ScreenText& screen) const;

 private:
  struct Task {
    const results::TaskComparison* comparison = nullptr;
    std::vector<results::AnswerPair> first{};
  };

  results::SideNames names_;
  std::vector<Task> tasks_;
  size_t count_ = 0;
};

}  // namespace muster::cli
