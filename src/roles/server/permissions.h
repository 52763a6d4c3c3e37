#pragma once

#include <string>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::roles::server {

// Whether a call's holder may ask for what it asks: a researcher for jobs, an operator for all, a
// node for nothing, nor whoever has no role. kPermission, in words for him. The exceptions
// are a download of shared weights, which only a worker may ask for, and a coordinator's pages.
Status may_ask(const pb::Envelope& call);
// Whose a job that he begins is: an operator's is no researcher's (empty).
std::string researcher_of(const pb::Holder& holder);
// As whom the call is to be taken: an operator may ask for a researcher, who may do no more by that
// than if he had asked himself.
pb::Holder acting_holder(const pb::Envelope& call);
// Whether he may end this job: it is his, or he is an operator.
Status may_cancel(const pb::Holder& holder, const pb::JobRow& job);
// Whether the holder may read the job's requests and answers. Those of an upload are only for its
// owner, operators and coordinators. kPermission.
Status may_read_items(const pb::Holder& holder, const pb::JobRow& job);

}  // namespace muster::roles::server
