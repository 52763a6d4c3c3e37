// Which other runs a comparison would find questions in.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "io/database/jobs/archive.h"
#include "results/comparison/question_pairs.h"

namespace muster::web {

// An upload's task shares nothing with a built-in one, whatever it is called.
bool may_be_compared(const pb::JobRow& a, const pb::JobRow& b);

// The name of a user's task is that of a file, and says nothing about its questions. So uploads are
// paired by their questions: all of one run's, with the first few of each other run.
class SharedQuestions {
 public:
  // Unless `task` is empty, only that task of `run` counts. `archive` outlives the object.
  SharedQuestions(io::Archive& archive, pb::JobRow run, std::string task)
      : archive_(archive), run_(std::move(run)), task_(std::move(task)) {}

  // Without `may_read` for both runs' texts, the tasks must have the same digest. Runs that are not
  // uploads need only a common task.
  bool are_in(const pb::JobRow& other, bool may_read);

  // The number of tasks of other runs that were read.
  [[nodiscard]] size_t reads() const { return reads_; }

 private:
  bool pairs_with(const pb::TaskResult& own, const pb::JobRow& other, const pb::TaskResult& task);

  io::Archive& archive_;
  const pb::JobRow run_;
  const std::string task_;
  std::map<std::string, Result<results::TaskQuestions>> own_questions_;  // By task.
  size_t reads_ = 0;
};

}  // namespace muster::web
