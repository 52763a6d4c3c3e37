#pragma once

#include <string>
#include <vector>

#include "cli/output/screen_text.h"
#include "client/scored_responses.h"
#include "results/task_columns.h"
#include "wire/pb.h"

namespace muster::cli {

// What `muster score` shows on a terminal: the first texts of --show, and then the summary's rows.
class ScoredScreen {
 public:
  // `title` differs from the earlier ones.
  void add_task(const std::string& title, const client::ScoredResponses& scored);
  // A text that --show lists.
  void add_text(const client::ScoredResponses& scored, size_t text);

  // `columns` have the titles as their tasks. `lists_texts`: --show was given.
  [[nodiscard]] std::string text(const results::TaskColumns& columns, bool lists_texts) const;

 private:
  std::vector<pb::TaskResult> tasks_;
  std::vector<std::string> leading_;  // The metric of each task.
  std::vector<std::string> notes_;
  std::string listed_;
  size_t text_count_ = 0;
};

}  // namespace muster::cli
