#pragma once

#include <map>
#include <string>
#include <vector>

#include "roles/coordinator/state/items.h"
#include "wire/results/notes.h"

namespace muster::roles::coordinator {

// In a command's own pool, each owner is a host or a single worker. A host may check itself if
// there is no other, but its votes are reported and reused as one.
inline bool are_owners_hosts(const pb::JobRequest& request) { return !request.setup().empty(); }

// The command that computes the metrics of the `selected` tasks, or else of all. Each of their
// items is answered (Items::is_answered).
Evaluate evaluation_of(const pb::JobRow& row, std::shared_ptr<const FrozenTasks> tasks,
                       const Items& items, const std::vector<size_t>& selected = {});

// One task of job_result().
pb::TaskResult task_result(const pb::JobRow& row, const Items& items, size_t index,
                           const wire::Notes& notes);

// The same for JobRow.unchecked. It lacks the notes, whose counts cover only settled items.
pb::TaskResult unchecked_result(const pb::JobRow& row, const Items& items, size_t index);

// What a job whose items are all settled or failed comes to, without its metrics: for each task of
// how many votes it is and of which classes. An open job may also have unanswered items. Pure.
//
//   seconds  the job took under this coordinator
//   notes    of the job (model_note.h); each task has them behind its own, but only tasks that
//            generate text have the part about generated texts
pb::JobResult job_result(const pb::JobRow& row, const Items& items, double seconds,
                         const wire::Notes& notes);

// Adds the metrics, notes and groups of an Evaluated event, which has the same tasks (checked).
void add_metrics(const pb::JobResult& evaluated, pb::JobResult& result);

// For each machine that one owner alone has outvoted, the first such item and the difference.
std::map<std::string, std::string> contested_votes(const Items& items);

}  // namespace muster::roles::coordinator
