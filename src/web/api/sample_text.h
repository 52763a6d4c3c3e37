#pragma once

#include "io/database/jobs/archive.h"
#include "web/api/run_task.h"
#include "web/http/reply.h"

namespace muster::web {

// lm-eval's samples file of a task whose text can be shown, in a run that has ended. A file below
// 1 MiB is the reply's `body`. A larger one is streamed, and holds one page of requests and one
// chunk of answers at a time. `archive` outlives the reply.
// kNotFound if the first pages are no longer stored.
Result<Reply> samples_reply(io::Archive& archive, const pb::JobRow& run, const RunTask& task);

}  // namespace muster::web
