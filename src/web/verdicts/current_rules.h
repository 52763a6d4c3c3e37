#pragma once

#include <functional>

#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pb.h"
#include "wire/results/item_cursor.h"

namespace muster::web {

// As client::regrade_without_python(), which the website's layer may not include. It is called on
// several threads. Null: runs of different editions are not compared.
using CurrentRules = std::function<Result<pb::ItemScores>(
    wire::ItemCursor answers, const eval::TaskData& task, pb::JobRow& run)>;

}  // namespace muster::web
