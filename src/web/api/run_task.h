#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/database/jobs/archive.h"
#include "web/items/task_outline.h"
#include "web/items/task_text.h"
#include "web/json/item_json.h"
#include "web/json/job_json.h"
#include "wire/runs/audience.h"

namespace muster::web {

// One task of a run: what became of its items, and what they were asked.
struct RunTask {
  TaskOutline outline;
  std::string digest;    // Of its requests; empty: it is not known.
  std::string marks;     // A character an item (wire/results/item_marks.h).
  bool is_kept = false;  // Some of it was said to the server.
  TaskText text;

  [[nodiscard]] const std::string& name() const { return outline.task; }
};

// None: the run has no such task. kUnavailable and others: as Archive.
Result<std::optional<RunTask>> find_run_task(io::Archive& archive, const pb::JobRow& run,
                                             const std::string& task, wire::TextAccess access);

// What is kept of the items of each task of a run, in order. A task's subjects are given
// where TaskText knows them and each one's items follow one another; else it has one, without a
// name. Reads no items' pages.
Result<std::vector<TaskItems>> task_items(io::Archive& archive, const pb::JobRow& run);

// The results of some items of a task, by number; of one that is open none. Reads the chunks that
// have any of them.
struct KeptResult {
  pb::ItemResult result;
  int64_t at_ms = 0;  // When the server had it first; Unix time.
};
Result<std::map<int64_t, KeptResult>> results_of(io::Archive& archive, const pb::JobRow& run,
                                                 const std::string& task,
                                                 const std::vector<int64_t>& numbers);

// Items of a page, and the number at which the next one begins.
struct PickedItems {
  std::vector<int64_t> numbers;
  std::optional<int64_t> next;
};
struct ItemRange {
  int64_t from = 0;
  size_t end = 0, most = 0;
};
// Picks the first `most` items, from `from` on and before `end`, that pass `is_candidate`.
PickedItems pick_items(const ItemRange& range,
                       const std::function<bool(size_t number)>& is_candidate);

// The view of an item, which lives as long as `task` and `results`. Errors are those of Archive.
Result<ItemView> view_of(const pb::JobRow& run, RunTask& task,
                         const std::map<int64_t, KeptResult>& results, int64_t number);

// Whose items they are, and how many.
Json run_task_json(const pb::JobRow& run, const RunTask& task);

// An item that has settled, as the start page shows it. Null: its text is not public, it is not
// kept, or the start page cannot show its kind.
Result<Json> settled_item(io::Archive& archive, const pb::JobRow& run, const std::string& task,
                          int64_t number);

// An answer that others outvoted. Null: what became of the item is not kept, or not yet, or the
// viewer may not see the run.
Result<Json> charge_json(io::Archive& archive, const pb::Charge& charge,
                         const wire::JobViewer& viewer);

}  // namespace muster::web
