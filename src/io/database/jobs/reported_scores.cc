#include "io/database/jobs/reported_scores.h"

#include <algorithm>

#include "base/printable.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/recount.h"
#include "io/database/schema/rows.h"
#include "wire/bounds.h"
#include "wire/results/merge_scores.h"

namespace muster::io {
namespace {

constexpr int kMaxReportedItems = 256;  // Of one call.

Status check_still_sendable(const google::protobuf::Message& message) {
  constexpr size_t kRoomForTheRest = size_t{32} << 10;
  MUSTER_TRY_STATUS(wire::check_bounds(message));
  if (message.ByteSizeLong() + kRoomForTheRest <= wire::kMaxEnvelopeBytes) return {};
  return fail(Code::kDataLoss, "the reported scores are too large");
}

Result<pb::TaskResult*> reportable_task(const std::string& name, pb::JobRow& row) {
  for (pb::TaskResult& task : *row.mutable_result()->mutable_tasks()) {
    if (task.task() != name) continue;
    if (task.reported() || task.output_type() == "unscored") return &task;
    return fail(Code::kUnsupported, "the pool has computed the metrics of " + name + " itself");
  }
  return fail(Code::kDataLoss, "job " + row.job() + " has no task '" + printable(name) + "'");
}

Status store_item_scores(soci::session& sql, pb::JobRow& row, const pb::ItemScores& scores) {
  MUSTER_TRY_STATUS(wire::check_scores(scores));
  MUSTER_TRY(const pb::TaskResult* task, reportable_task(scores.task(), row));
  const int64_t end = int64_t{scores.first()} + scores.items_size();
  if (scores.items_size() > kMaxReportedItems || end > task->items()) {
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
    MUSTER_TRY_STATUS(check_still_sendable(kept.chunk));
    write_items(sql, {row.job(), row.run(), kept.at_ms, kept.chunk, {}});
  }
  return {};
}

Status store_result_scores(soci::session& sql, pb::JobRow& row, const pb::PutReport& report) {
  MUSTER_TRY_STATUS(wire::check_scores(report.scores()));
  for (const pb::TaskResult& scores : report.scores().tasks()) {
    MUSTER_TRY(pb::TaskResult * task, reportable_task(scores.task(), row));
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
  MUSTER_TRY_STATUS(check_still_sendable(row));
  write_row(sql, row);
  return {};
}

}  // namespace

Status store_reported_scores(soci::session& sql, const pb::JobRow& run,
                             const pb::PutReport& report) {
  pb::JobRow row = lock_run(sql, {run.job(), run.run()});
  if (report.has_items()) MUSTER_TRY_STATUS(store_item_scores(sql, row, report.items()));
  return report.has_scores() ? store_result_scores(sql, row, report) : Status();
}

}  // namespace muster::io
