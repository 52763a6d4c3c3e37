#include "client/ended_run.h"

#include <algorithm>
#include <string_view>

#include "client/gradings.h"
#include "client/outage.h"
#include "wire/results/merge_scores.h"
#include "wire/route.h"

namespace muster::client {

EndedRun::EndedRun(PoolClient& pool, const pb::JobRow& row)
    : pool_(&pool),
      job_(row.job()),
      run_(row.run()),
      has_all_answers_(wire::has_all_answers(row)) {}

Result<EndedRun> EndedRun::open(PoolClient& pool, const pb::JobRow& row) {
  EndedRun run(pool, row);
  const bool is_done = row.state() == pb::JOB_STATE_DONE;
  if (is_done) run.tasks_.assign(row.result().tasks().begin(), row.result().tasks().end());
  if (run.has_all_answers_) return run;
  MUSTER_TRY(const pb::ItemsReply stored,
             through_outage(pool, [&] { return pool.items(row.job(), row.run()); }));
  std::map<std::string_view, const pb::TaskResult*> scored;
  for (const pb::TaskResult& task : row.partial().tasks()) scored[task.task()] = &task;
  for (const pb::TaskMarks& marks : stored.tasks()) {
    run.marks_[marks.task()] = marks.marks();
    if (is_done) continue;
    pb::TaskResult& task = run.tasks_.emplace_back();
    if (const auto found = scored.find(marks.task()); found != scored.end()) task = *found->second;
    task.set_task(marks.task());
    task.set_items(std::ssize(marks.marks()));
    task.set_task_digest(marks.task_digest());
  }
  return run;
}

wire::ItemCursor EndedRun::answers(const std::string& task, const pb::ItemScores* scores) const {
  const auto result = std::ranges::find(tasks_, task, &pb::TaskResult::task);
  const std::string grading = result == tasks_.end() ? "" : result->grading().id();
  const auto read = [pool = pool_, job = job_, run = run_, name = task, scores,
                     grading](uint32_t item) -> Result<pb::ItemChunk> {
    auto chunk = through_outage(*pool, [&] { return pool->answers(job, run, name, item); });
    if (chunk) MUSTER_TRY_STATUS(add_kept_grades(*pool, job, run, grading, *chunk));
    if (chunk && scores != nullptr) wire::merge_scores(*scores, *chunk);
    return chunk;
  };
  if (has_all_answers_) return {task, read};
  const auto marks = marks_.find(task);
  return {task, read, marks == marks_.end() ? std::string() : marks->second};
}

}  // namespace muster::client
