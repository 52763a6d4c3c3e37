#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "wire/pb.h"

namespace muster::results {

// The lines below a run's table: wire::result_notes(), and the tasks that were left without a
// score.
std::vector<std::string> run_notes(const pb::JobRow& run);

// Those of wire::result_notes() that concern one task or group of the run, including the job's own.
// They name no local path. A group may have a line per task, so a long list is cut and says so.
std::vector<std::string> score_notes(const pb::JobRow& run, const pb::TaskResult& scored);

// Those of score_notes() that change how the score should be read.
std::vector<std::string> score_warnings(const pb::JobRow& run, pb::TaskResult task);

// The notes on the whole job, without the one that says where an import came from.
std::vector<std::string> job_warnings(const pb::JobRow& run);

// What a reader who sees only a run's scores must know: job_warnings(), and the notes of the tasks
// and groups in `names` that change how to read a score. It names no local path.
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
