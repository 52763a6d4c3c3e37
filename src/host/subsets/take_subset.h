#pragma once

#include <vector>

#include "eval/task_data.h"
#include "wire/pb.h"

// Applies --subset. Every source first builds all of its items, and only these functions select.
// So each prompt is that of the full run, whose few-shot examples depend on all earlier documents,
// and built-in tasks get the same questions as lm-eval's.
namespace muster::host {

// Keeps the request's `subset` questions of each requested group, and of each task outside of one.
// It removes the tasks that get none. Without a subset, nothing changes.
void take_subset(const pb::JobRequest& request, std::vector<eval::TaskData>& tasks);

// The same for a user's files, whose names do not affect the choice.
void take_file_subset(const pb::JobRequest& request, std::vector<eval::TaskData>& files);

// The items of one file that this would keep of `questions`.
eval::ItemList file_subset_of(eval::TaskData file, size_t questions);

}  // namespace muster::host
