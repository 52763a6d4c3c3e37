#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "wire/pb.h"
#include "wire/results/task_notes.h"

namespace muster::results {

// The lines below a run's table: wire::result_notes(), and the tasks that were left without a
// score.
wire::ResultNotes run_notes(const pb::JobRow& run,
                            wire::NoteLevel lowest = wire::NoteLevel::kExplanation);

// Those of wire::result_notes() that concern one task or group of the run, including the job's own.
// They name no local path. A group may have a line per task, so a long list is cut and says so.
std::vector<std::string> score_notes(const pb::JobRow& run, const pb::TaskResult& scored);

// The warnings among them.
std::vector<std::string> score_warnings(const pb::JobRow& run, const pb::TaskResult& scored);

// The warnings on the whole job.
std::vector<std::string> job_warnings(const pb::JobRow& run);

// Those, and the warnings on the tasks and groups in `names`. There are none if the run has none of
// `names`. They name no local path.
std::vector<std::string> run_warnings(const pb::JobRow& run, const std::set<std::string>& names);

// The notes of several runs. One that some of them share is given once.
class SharedNotes {
 public:
  void add(const std::string& run, const std::vector<std::string>& notes);

  // "RUN, RUN: NOTE" in the order of arrival. A note that all `runs` have begins with `all`.
  [[nodiscard]] std::vector<std::string> lines(size_t runs = 0, const std::string& all = "") const;

 private:
  std::vector<std::pair<std::string, std::vector<std::string>>> runs_by_note_;
};

}  // namespace muster::results
