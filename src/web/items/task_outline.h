#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eval/scoring.h"
#include "eval/tasks/task.h"
#include "io/database/jobs/archive.h"
#include "muster/v1/pages.pb.h"
#include "results/answer_row.h"
#include "wire/pages/page_parts.h"
#include "wire/pb.h"

namespace muster::web {

// What is known about a task of a run without reading its items.
struct TaskOutline {
  std::string task, version;
  int64_t shots = 0;
  int64_t items = 0, documents = 0;  // In the run and in the whole split; 0 if not known.
  eval::Scoring scoring;             // Has no metrics if they are not known.
  std::string config;                // JSON, from the manifest; may be empty.
  std::vector<pb::PageRef> pages;    // Empty if the run has none, or they were dropped.
  pb::TaskResult result;             // Empty until scored; see wire::with_item_metrics().
  int64_t samples = 1;               // Items per document; at least 1.
  bool is_gated = false;             // See wire::may_read().
  uint32_t stored_samples = 1;       // Items for each one in `pages`.
};

// The built-in task that the request means by this name. Null for every task of an upload, whose
// names are the submitter's, and for every task that lm-eval builds.
const eval::Task* built_in_task(const pb::JobRequest& request, const std::string& name);

// The number of items that the request asks of a built-in task; 0 for any other task.
int64_t items_asked(const pb::JobRequest& request, const std::string& task);

// The outline that the run's result or the catalog gives. It has no pages.
TaskOutline outline_of(const pb::JobRow& run, const std::string& task);

// The outlines of all tasks, in order, from the run's manifest if that is stored and readable.
// With `only`, just that task's, if the run has it. Errors are those of Archive.
Result<std::vector<TaskOutline>> read_outlines(io::Archive& archive, const pb::JobRow& run,
                                               const std::string& only = "");

// Reads the pages of an owner (wire::page_owner()). kDataLoss: the page is no longer stored.
wire::PageReader stored_pages(io::Archive& archive, std::string owner);

using results::has_right_answers;

// The task's output type, whoever scores it.
inline eval::Output output_type(const eval::Scoring& scoring) {
  return scoring.external.value_or(scoring.output);
}

}  // namespace muster::web
