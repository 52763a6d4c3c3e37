#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pages/pages.h"
#include "wire/pb.h"

// The items that a run was asked. Most runs store them as pages. A run that needs only the bundle
// stores none, so its items are rebuilt and checked against the digest that the run recorded.
namespace muster::wire {

// One task of a run with its first `count` items, wherever they come from.
//
//   digest  TaskResult.task_digest, for which `count` must be the task's whole length; if it is
//           empty, only stored items are returned
//   read    gives the run's pages, of which only those that hold the items are read
//
// Errors are those of `read` and unpack_items(). kUnsupported: this program cannot rebuild them.
Result<eval::TaskData> read_run_items(const pb::JobRow& run, const std::string& task, size_t count,
                                      std::string_view digest, const PageReader& read);

// A whole task as this program builds it without any data set.
struct RebuiltTask {
  eval::TaskData data;
  std::vector<Digest> digests;  // Of each item's requests.

  // TaskResult.task_digest of a run of the first `count` items; count <= digests.size().
  [[nodiscard]] Digest digest_of_first(size_t count) const;
};

// Builds the task once and keeps it until the process ends. Thread-safe. kUnsupported: the task
// needs a data set, or the bundle is not installed.
Result<const RebuiltTask*> rebuild_task(const std::string& task);

// The same, but also kUnsupported unless the first `count` items have this digest.
Result<const RebuiltTask*> rebuild_task(const std::string& task, size_t count,
                                        std::string_view digest);

}  // namespace muster::wire
