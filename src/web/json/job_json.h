#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "web/items/task_outline.h"
#include "web/live/marks_history.h"
#include "web/live/pool_now.h"
#include "wire/results/report.h"
#include "wire/visibility.h"

namespace muster::web {

// A list has at most this many scores of an upload, whose submitter chooses their number.
constexpr size_t kMaxListedScores = 32;

// A run in short; `models` of its ModelPin.
Json model_json(const pb::ModelPin& model);
Json job_ref_json(const pb::JobRow& row);
// "waiting", "running", "done", "failed", "cancelled": a run waits when it is said why.
std::string job_state(const pb::JobRow& row);
// A run, as a list shows it. Of one that goes on: as it was at the last look.
Json job_json(const JobNow& job);
// Adds the run's name if it has one for this viewer.
void add_name(const wire::JobViewer& viewer, const pb::JobRow& row, Json& job);
// What is known of a task's items in a run.
struct TaskItems {
  TaskOutline outline;
  std::string digest;  // Of its requests, in hex; empty: nothing is kept of its items.
  std::string marks;   // wire/results/item_marks.h
  struct Subject {
    std::string name;
    int64_t first = 0, count = 0;
  };
  std::vector<Subject> subjects;  // In the order of the items; empty: not known.
};
// With what the list leaves out. `items`: one per task, in order. `runs`: all of the job, the
// latest first. `report` and the ranks are null, and `is_readable` is false. `viewer` decides
// whether the system prompt is shown.
Json job_detail_json(const JobNow& job, const std::vector<TaskItems>& items,
                     const std::vector<pb::JobRow>& runs, int64_t reasons, const std::string& event,
                     const wire::JobViewer& viewer = {});
// The metrics that the submitter of an upload reported.
Json report_json(const wire::Report& report, int64_t at_ms);
// The command line that asks for the same. Empty for an upload, unless `muster run` built it
// from lm-eval's tasks.
std::string command_of(const pb::JobRow& row);

// What pages are told of a run, and of what it scored.
Json job_event(const JobNow& job);
Json marks_event(const pb::JobRow& row, const MarksHistory::Change& change);
Json result_event(uint64_t revision, const pb::JobRow& row);

// A running job's latest score of each task, provisional or not. Only for the readers that
// wire/results/unchecked_scores.h names.
Json unchecked_json(const pb::JobRow& row);

}  // namespace muster::web
