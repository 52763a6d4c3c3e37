#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "eval/task_data.h"
#include "roles/text_store.h"
#include "wire/pb.h"

namespace muster::host {

// The documents of a task that have no failed item. A scorer sees only these.
class AnsweredPart {
 public:
  // `responses` has one entry per item, which is empty if the item failed. `task` outlives this.
  AnsweredPart(const eval::TaskData& task, const std::vector<roles::Responses>& responses);

  [[nodiscard]] const eval::TaskData& data() const { return part_; }
  // Where the whole task has each item of data().
  [[nodiscard]] const std::vector<size_t>& indices() const { return indices_; }
  [[nodiscard]] bool has_failures() const { return failed_items_ > 0; }

  // Turns the result of data(), which may be empty, into the task's incomplete result.
  // `accuracies` names the metrics that get a range.
  [[nodiscard]] pb::TaskResult incomplete(pb::TaskResult result, const std::string& cause,
                                          const std::set<std::string>& accuracies) const;
  // Adds a score without values for each item outside data().
  [[nodiscard]] pb::ItemScores for_all_items(const pb::ItemScores& scores) const;

 private:
  const eval::TaskData& task_;
  eval::TaskData part_;
  std::vector<size_t> indices_;
  int64_t failed_items_ = 0;
};

// The names of the accuracies among a scorer's metrics, and of those derived for `rounds` samples.
std::set<std::string> accuracy_names(const pb::TaskResult& scored, uint32_t rounds);

}  // namespace muster::host
