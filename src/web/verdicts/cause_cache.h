#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "io/database/jobs/archive.h"

namespace muster::web {

// The pb::Miss of each item of a task. An item without a grade has MISS_NOT_GRADED.
using ItemCauses = std::vector<uint8_t>;

// The stored marks follow lm-eval's metric, so a scorer's verdicts take a pass over all results of
// a task. This class keeps those of the last few tasks whose runs have ended. Thread-safe.
class CauseCache {
 public:
  // Has `items` entries, by the grading that `run` shows. Errors are those of Archive.
  Result<std::shared_ptr<const ItemCauses>> get(io::Archive& archive, const pb::JobRow& run,
                                                const pb::TaskResult& task, size_t items);

 private:
  std::mutex mutex_;
  std::deque<std::pair<std::string, std::shared_ptr<const ItemCauses>>> entries_;
};

// Makes the flag for a right answer follow `causes`, which has an entry for each mark.
void mark_by_causes(const ItemCauses& causes, std::string& marks);

}  // namespace muster::web
