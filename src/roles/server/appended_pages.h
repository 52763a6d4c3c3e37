#pragma once

#include <optional>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::roles::server {

// Only the submitter may extend or close an open job, because its pages are the submitter's.
// kPermission otherwise.
[[nodiscard]] Status may_append(const pb::Holder& holder, const pb::JobRow& run);

// The row of a running open job after this call. None: the row already says so, which makes a
// repeated call harmless, also after a restart.
//
//   kInvalidArgument                the page is malformed, or is not the next one
//   kFailed with Cause::kJobClosed  the job is closed, or the page would exceed its limits
[[nodiscard]] Result<std::optional<pb::JobRow>> after_append(const pb::JobRow& run,
                                                             const pb::Append& append);

}  // namespace muster::roles::server
