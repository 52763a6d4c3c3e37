#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "roles/coordinator/results/item_chunks.h"
#include "roles/coordinator/state/situation.h"
#include "roles/request.h"

namespace muster::roles::coordinator {

// Scores the tasks of a running job, and sends each score once: for JobRow.partial when a task is
// finished, and for JobRow.unchecked when each of its items has an answer.
//
// One batch of tasks is evaluated or sent at a time. The pause between batches grows with the time
// that the last one took and with the number of tasks, because the server rewrites the whole row.
// The job's result never uses these scores: its last evaluation covers every task, so the result
// does not depend on timing. A task that the scorer fails on is left to that evaluation.
class EarlyScores {
 public:
  static constexpr Duration kMinPause = seconds(1);

  // `row` and `chunks` outlive the object.
  EarlyScores(const pb::JobRow& row, ItemChunks& chunks) : row_(row), chunks_(chunks) {}

  // Without this call, nothing is ever scored.
  void begin(Instant now, std::shared_ptr<const FrozenTasks> tasks);
  // `seconds_left` is the job's, if it is known. A job that is about to end gets no unchecked
  // score.
  void evaluate_due(Instant now, const Situation& situation, std::optional<double> seconds_left,
                    Effects& effects);
  void on_evaluated(Instant now, const Evaluated& evaluated);
  void send_due(Instant now, Effects& effects) { request_.send_due(now, effects); }
  void on_committed(const pb::ScoresCommitted& committed);

  // The server has not confirmed the latest scores.
  [[nodiscard]] bool has_news() const { return request_.said() != nullptr; }

 private:
  // The scores of one kind.
  struct Series {
    std::map<size_t, size_t> waiting;  // By task: how many of its first items can be scored.
    ScoredTasks scored;
  };
  [[nodiscard]] Duration pause() const;
  [[nodiscard]] std::vector<size_t> answered_tasks(const Situation& situation);
  [[nodiscard]] Series& series() { return is_batch_unchecked_ ? unchecked_ : finished_; }

  const pb::JobRow& row_;
  ItemChunks& chunks_;
  std::shared_ptr<const FrozenTasks> tasks_;
  Series finished_, unchecked_;
  std::map<std::string, pb::TaskResult> batch_;  // The tasks being evaluated, without metrics.
  bool is_batch_unchecked_ = false, has_hurried_ = false;
  Instant asked_{}, due_{}, next_poll_{};
  uint64_t revision_ = 0;
  Request request_;
};

}  // namespace muster::roles::coordinator
