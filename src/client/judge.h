#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/job_request.h"
#include "client/local_tasks.h"
#include "client/pool_client.h"
#include "eval/task_data.h"
#include "host/scores/response_set.h"

namespace muster::client {

// Grades responses with a language model (docs/reference/answers.md). Each set of responses is one
// private upload, so the pool's votes and reuse apply, and only its submitter can read it.
class Judge {
 public:
  // Uploads the task, submits the request, and returns the run when it has ended.
  using RunJob = std::function<Result<pb::JobRow>(const pb::JobRequest&, eval::TaskData)>;

  // Pins the model if it is a directory. Of `run`, only the settings of votes and reuse apply.
  static Result<Judge> prepare(const std::string& model, std::string rubric, const RunOptions& run,
                               LocalLmEval lm_eval);

  // A host::Grader. Equal prompts are asked once. kUnsupported: a problem has no target, and there
  // is no rubric. kFailed: the job was cancelled or gave no answer at all.
  Result<host::GradedSet> grade(PoolClient& pool, const RunJob& run_job,
                                const host::ResponseSet& set,
                                std::span<const host::Sample> samples) const;

 private:
  [[nodiscard]] bool uses_chat_template() const;
  [[nodiscard]] pb::JobRequest template_request() const;
  [[nodiscard]] Result<eval::TaskData> make_task(const std::vector<std::string>& prompts) const;
  [[nodiscard]] pb::GradingInfo identify(const pb::ModelPin& model) const;

  pb::JobRequest request_;
  std::string rubric_;
  LocalLmEval lm_eval_;
};

// The error for questions that a judge could only guess about. `where` names them.
Error judge_needs_rubric(const std::string& where);

}  // namespace muster::client
