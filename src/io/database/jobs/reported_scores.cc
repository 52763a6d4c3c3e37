#include "io/database/jobs/reported_scores.h"

#include <algorithm>
#include <map>
#include <string>

#include "base/printable.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/recount.h"
#include "io/database/schema/rows.h"
#include "wire/bounds.h"
#include "wire/results/merge_scores.h"
#include "wire/score_limits.h"

namespace muster::io {
namespace {

using TasksByName = std::map<std::string, pb::TaskResult*>;

Status check_still_sendable(const google::protobuf::Message& message, size_t max_bytes) {
  constexpr size_t kRoomForTheRest = size_t{32} << 10;
  MUSTER_TRY_STATUS(wire::check_bounds(message));
  if (message.ByteSizeLong() + kRoomForTheRest <= max_bytes) return {};
  return fail(Code::kDataLoss, "the reported scores are too large");
}

Result<pb::TaskResult*> reportable_task(const std::string& name, const pb::JobRow& row,
                                        const TasksByName& tasks) {
  const auto found = tasks.find(name);
  if (found == tasks.end())
    return fail(Code::kDataLoss, "job " + row.job() + " has no task '" + printable(name) + "'");
  if (found->second->reported() || found->second->output_type() == "unscored") return found->second;
  return fail(Code::kUnsupported, "the pool has computed the metrics of " + name + " itself");
}

Status store_item_scores(soci::session& sql, const pb::JobRow& row, const TasksByName& tasks,
                         const pb::ItemScores& scores) {
  MUSTER_TRY_STATUS(wire::check_scores(scores));
  MUSTER_TRY(const pb::TaskResult* task, reportable_task(scores.task(), row, tasks));
  const int64_t end = int64_t{scores.first()} + scores.items_size();
  if (end > task->items()) {
    return fail(Code::kDataLoss, "a report has scores for too many items of " + task->task());
  }
  MUSTER_TRY(auto chunks, read_chunks(sql, row.job(), row.run(), task->task(), scores.first(),
                                      static_cast<uint32_t>(end)));
  for (KeptChunk& kept : chunks) {
    auto index = static_cast<int>(int64_t{kept.chunk.first()} - scores.first());
    for (pb::ItemResult& item : *kept.chunk.mutable_results()) {
      if (index >= 0 && index < scores.items_size()) wire::merge_scores(scores.items(index), item);
      ++index;
    }
    MUSTER_TRY_STATUS(check_still_sendable(kept.chunk, wire::kMaxEnvelopeBytes));
    write_items(sql, {row.job(), row.run(), kept.at_ms, kept.chunk, {}});
  }
  return {};
}

Status store_result_scores(soci::session& sql, pb::JobRow& row, const TasksByName& tasks,
                           const pb::PutReport& report) {
  MUSTER_TRY_STATUS(wire::check_scores(report.scores()));
  for (const pb::TaskResult& scores : report.scores().tasks()) {
    MUSTER_TRY(pb::TaskResult * task, reportable_task(scores.task(), row, tasks));
    wire::merge_scores(scores, *task);
    task->set_reported(true);
  }
  if (report.scores().tasks().empty())
    return fail(Code::kDataLoss, "the report has no task of the job");
  *row.mutable_result()->mutable_groups() = report.scores().groups();
  if (const pb::JobRequest& settings = report.settings(); settings.has_lm_eval()) {
    *row.mutable_request()->mutable_lm_eval() = settings.lm_eval();
    row.mutable_request()->set_think_end_token(settings.think_end_token());
    row.mutable_request()->set_gen_kwargs(settings.gen_kwargs());
  }
  MUSTER_TRY_STATUS(check_still_sendable(row, wire::kMaxMessageBytes / 2));
  write_row(sql, row);
  return {};
}

}  // namespace

Status store_reported_scores(soci::session& sql, const pb::JobRow& run,
                             const pb::PutReport& report) {
  int items = report.items().items_size();
  for (const pb::ItemScores& scores : report.more_items()) items += scores.items_size();
  if (items > wire::kMaxReportedItems || report.more_items_size() >= wire::kMaxReportedTasks)
    return fail(Code::kDataLoss, "a report has scores for too many items in one call");
  pb::JobRow row = lock_run(sql, {run.job(), run.run()});
  TasksByName tasks;
  for (pb::TaskResult& task : *row.mutable_result()->mutable_tasks()) tasks[task.task()] = &task;
  if (report.has_items()) MUSTER_TRY_STATUS(store_item_scores(sql, row, tasks, report.items()));
  for (const pb::ItemScores& scores : report.more_items())
    MUSTER_TRY_STATUS(store_item_scores(sql, row, tasks, scores));
  return report.has_scores() ? store_result_scores(sql, row, tasks, report) : Status();
}

}  // namespace muster::io
