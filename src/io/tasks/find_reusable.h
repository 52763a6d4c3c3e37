#pragma once

#include <functional>

#include "base/digest.h"
#include "io/tasks/page_server.h"
#include "roles/reusable_answers.h"

namespace muster::io {

// Asks the server for the stored answers to a run's items; with --force, only for its own.
// `digest_of` returns the request digest of an item, by its index in the job. The items before
// `from` are skipped. kTryLater: the server is busy or unreachable, or the answers do not fit on
// the disk.
Result<roles::ReusableAnswers> find_reusable(const pb::JobRow& row, size_t items,
                                             const std::function<Digest(size_t)>& digest_of,
                                             PageServer& server, size_t from = 0);

}  // namespace muster::io
