#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "eval/task_data.h"
#include "wire/pb.h"

// How long a run would take without its --limit or --subset, and without reused answers.
namespace muster::wire {

// What one task of a run has cost. The unit of cost is the caller's.
struct TaskWork {
  const eval::TaskData* task = nullptr;  // It has items, and should keep their facts.
  double cost = 0;                       // Of all its items.
  double computed_cost = 0;              // Of those that were not reused.
  double seconds = 0;                    // Its share of the time in which answers were computed.
};

struct RunWork {
  std::vector<TaskWork> tasks;
  double setup_seconds = 0;  // Building the prompts and loading the model, which do not grow.
  size_t text_slots = 0;     // The texts that could have been generated at once.
  bool had_idle_machines = false;
};

// Sets `full_run_seconds` and `full_run_is_faster`, unless the run was whole or computed too
// little to tell.
void estimate_full_run(const RunWork& work, pb::JobResult& result);

// The same for the jobs of one command. Each must have an estimate, or have computed everything.
void join_full_runs(std::span<const pb::JobRow> runs, pb::JobResult& joined);

// "a full run would take about 12 min on the same machines". Empty if the result does not say.
std::string full_run_words(const pb::JobResult& result);

// Whether the result has fewer documents of some task than there are.
bool covers_only_part(const pb::JobResult& result);

}  // namespace muster::wire
