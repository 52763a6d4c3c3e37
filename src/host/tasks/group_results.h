#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::host {

// A task of the job.
struct GroupMember {
  const pb::TaskResult* result = nullptr;  // Its name and its metrics.
  int64_t items = 0, documents = 0;
};

// The named groups and the groups within them, each once and before its children. As in lm-eval, a
// metric is the mean over the group's tasks weighted by their items, with the pooled standard
// error. A metric that one of the tasks lacks is omitted. The first metric is the main one.
//
// kUnsupported if a group is unknown or the job lacks one of its tasks.
Result<std::vector<pb::GroupResult>> group_results(const std::vector<std::string>& names,
                                                   const std::vector<GroupMember>& members);

// One such metric, or nothing if a task lacks it.
std::optional<pb::Metric> pooled_metric(const std::string& name,
                                        const std::vector<GroupMember>& leaves,
                                        bool weight_by_size);

}  // namespace muster::host
