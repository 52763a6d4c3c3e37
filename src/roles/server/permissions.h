#pragma once

#include <string>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::roles::server {

// Authorizes a call by the caller's role. A researcher may make calls about jobs, and an operator
// may make any call. A worker may only download shared weights, which no other role may do, and a
// coordinator may only use pages. Otherwise kPermission, with a message for the caller.
Status may_ask(const pb::Envelope& call);
// Whose a job that he begins is: an operator's is no researcher's (empty).
std::string researcher_of(const pb::Holder& holder);
// As whom the call is to be taken: an operator may ask for a researcher, who may do no more by that
// than if he had asked himself.
pb::Holder acting_holder(const pb::Envelope& call);
// Whether he may end this job: it is his, or he is an operator.
Status may_cancel(const pb::Holder& holder, const pb::JobRow& job);
// Whether the holder may read the job's requests and answers. Those of an upload are only for its
// owner, operators and coordinators. kPermission. io::GatedText guards the text of gated tasks.
Status may_read_items(const pb::Holder& holder, const pb::JobRow& job);

}  // namespace muster::roles::server
