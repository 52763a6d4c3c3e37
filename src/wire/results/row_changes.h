#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "wire/pb.h"

// After its first update, Watch sends only the changes to a running job's row
// (JobUpdate.is_change). A change's partial result may be absent. Otherwise it has
// the tasks that changed, and all groups if one of them did.
namespace muster::wire {

// Finds what changed between consecutive versions of a partial result.
class ScoreChanges {
 public:
  // None if a change cannot express the difference, because a score was removed.
  std::optional<pb::JobResult> next(pb::JobResult partial);

 private:
  std::map<std::string, size_t> task_hashes_;
  std::string groups_;  // Serialized.
};

// Brings the row of the earlier updates up to date. Applying an update twice does no harm.
void apply_update(const pb::JobUpdate& update, pb::JobRow& row);

}  // namespace muster::wire
