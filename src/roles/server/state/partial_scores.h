#pragma once

#include "wire/pb.h"

namespace muster::roles::server {

// Adds the tasks and groups to `row.partial`, as wire::add_scores() does.
void add_partial_scores(const pb::JobResult& scores, pb::JobRow& row);

// Replaces `row.partial`. A task on which only the scorer failed keeps its complete earlier score.
void set_final_partial_scores(pb::JobResult scores, pb::JobRow& row);

// Removes the scores that another coordinator may find to be different: the incomplete and
// provisional ones, and those of their groups.
void drop_uncertain_scores(pb::JobRow& row);

}  // namespace muster::roles::server
