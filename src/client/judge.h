#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "client/job_request.h"
#include "client/local_tasks.h"
#include "client/pool_client.h"
#include "eval/task_data.h"
#include "host/judge/judge_model.h"
#include "host/judge/judging.h"
#include "host/judge/rubric.h"

namespace muster::client {

// What --judge_args sets.
struct JudgeOptions {
  std::string revision{};
  pb::ModelOptions model_options{};  // As in RunOptions.
  std::string think_end_token{};     // Empty: it is detected.
  Json template_args = Json::object();
  Json gen_kwargs = Json::object();  // eval::to_generation() accepts them.
};

// A judge model that runs on a pool (docs/reference/answers.md#the-judge). Each batch of chats is
// one private upload, so the pool's votes and reuse apply, and only its submitter can read it.
class Judge {
 public:
  // Uploads the task, submits the request, and returns the run when it has ended.
  using RunJob = std::function<Result<pb::JobRow>(const pb::JobRequest&, eval::TaskData)>;

  // Pins the model if it is a directory. Of `run`, only the settings of votes and reuse apply.
  static Result<Judge> prepare(const std::string& model, JudgeOptions options,
                               const RunOptions& run, LocalLmEval lm_eval);

  // The request of a job with images. kUnsupported if the model reads none.
  [[nodiscard]] Result<pb::JobRequest> request_with_images() const;

  // As host::AskJudge. Replies whose unexpected thinking reached the default limit are asked again
  // in a second job. kFailed: a job was cancelled or gave no answer at all.
  Result<host::JudgeReplies> ask(PoolClient& pool, const RunJob& run_job,
                                 std::vector<host::JudgeChat> chats) const;

 private:
  // What the model's template and tokenizer show, whatever the texts are.
  struct Markers {
    std::vector<std::string> special_tokens{};  // Empty: they are not known.
    std::string prompt{};                       // Of a trivial chat.
    std::string think_end{};                    // Empty: no thinking is expected.
  };

  [[nodiscard]] bool uses_chat_template() const;
  [[nodiscard]] pb::JobRequest template_request() const;
  [[nodiscard]] Result<Markers> find_markers() const;
  [[nodiscard]] Result<eval::TaskData> make_task(std::vector<host::JudgeChat> chats) const;
  void expect_thinking(const std::string& end, eval::Generation& generation) const;
  [[nodiscard]] host::JudgeReplies identify(const pb::ModelPin& model) const;

  pb::JobRequest request_;
  JudgeOptions options_;
  LocalLmEval lm_eval_;
  // Finding them starts Python, so copies share the result.
  std::shared_ptr<std::optional<Markers>> markers_ = std::make_shared<std::optional<Markers>>();
};

}  // namespace muster::client
