#pragma once

#include "base/result.h"
#include "wire/pb.h"

namespace muster::roles::server {

// Checks --repeats, the chat options and, for lm-eval on a coordinator, the names of the tasks.
Status check_chat_options(const pb::JobRequest& request);

// The request with the tasks that the coordinator's lm-eval has selected, if it needs them. Nothing
// that a client claims about them remains.
Result<pb::JobRequest> with_resolved_tasks(pb::JobRequest request, const pb::Pinned& found);

}  // namespace muster::roles::server
