#pragma once

#include <soci/soci.h>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::io {

// Merges a client's scores into its finished upload, so that every view reads them like the pool's.
// kDataLoss: they are malformed or do not fit the run. kUnsupported: the pool has scored that task.
Status store_reported_scores(soci::session& sql, const pb::JobRow& run,
                             const pb::PutReport& report);

}  // namespace muster::io
