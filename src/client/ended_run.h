#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "wire/pb.h"
#include "wire/results/item_cursor.h"

namespace muster::client {

// Reads the stored answers of a run that is done, failed or cancelled. It waits for a server that
// restarts meanwhile. `pool` must outlive it and its cursors.
class EndedRun {
 public:
  static Result<EndedRun> open(PoolClient& pool, const pb::JobRow& row);

  // The tasks with stored items, in order. One that was not scored has only its name, its number
  // of items and its digest.
  [[nodiscard]] const std::vector<pb::TaskResult>& tasks() const { return tasks_; }

  // `scores` are added to the items. They must outlive the cursor. Without them, the items have the
  // grading that is overlaid on the row.
  [[nodiscard]] wire::ItemCursor answers(const std::string& task,
                                         const pb::ItemScores* scores = nullptr) const;

 private:
  EndedRun(PoolClient& pool, const pb::JobRow& row);

  PoolClient* pool_;
  std::string job_;
  uint32_t run_;
  bool has_all_answers_;  // An open job may be done without them.
  std::vector<pb::TaskResult> tasks_;
  std::map<std::string, std::string> marks_;  // By task, unless the run has all answers.
};

}  // namespace muster::client
