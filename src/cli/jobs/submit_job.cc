#include "cli/jobs/submit_job.h"

#include <fnmatch.h>

#include <algorithm>
#include <optional>

#include "base/cause.h"
#include "cli/jobs/task_names.h"
#include "cli/local/local_run.h"
#include "cli/output/progress.h"
#include "cli/output/run_note.h"
#include "client/folder_hint.h"
#include "client/job_pages.h"
#include "client/local_tasks.h"
#include "client/template_files.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"
#include "wire/bounds.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

// Empty if a coordinator may be able to build the tasks.
std::string reason_to_build_here(const RunPlan& plan) {
  if (!plan.run.lm_eval) return "";
  if (plan.chat.score_locally) return "--score_locally is given";
  if (!plan.chat.local.include_path.empty()) return "a coordinator does not read --include_path";
  const bool has_metadata = !plan.run.options.lm_eval().metadata().empty();
  return has_metadata ? "a coordinator does not read --metadata" : "";
}

// Adds the chat template to the request if it is a directory's.
Status attach_template(const RunPlan& plan, pb::JobRequest& request) {
  if (!request.lm_eval().apply_chat_template()) return {};
  pb::ModelPin model = request.directory_pin();
  *model.mutable_options() = request.options();
  if (!wire::has_template_in_directory(model)) {
    if (!plan.share || !plan.share->applies_to(request)) return {};
    return fail(Code::kUnsupported, "--share_weights does not send a Hub model's chat template",
                Cause::kNeedsClient);
  }
  MUSTER_TRY(const Json files, client::read_template_files(model, request));
  request.mutable_lm_eval()->set_template_files(files.dump());
  return {};
}

// Without lm-eval, an unknown name may also be a typing error.
Status check_can_build_here(const RunPlan& plan, const std::string& reason) {
  const auto unknown = std::ranges::find_if(plan.run.tasks, [](const std::string& word) {
    return !eval::select_tasks({word}) && !eval::is_chat_task(word);
  });
  const bool has_chat_task = std::ranges::any_of(plan.run.tasks, eval::is_chat_task);
  const std::string need =
      unknown == plan.run.tasks.end()
          ? std::string(has_chat_task ? "these tasks" : "these flags") + " need lm-eval"
          : unknown_task_message(*unknown, Json()) +
                " ('muster ls WORD' searches the tasks). Tasks that are not built in need lm-eval";
  return client::check_has_lm_eval(runs_locally() ? need : need + ", but " + reason);
}

Status submit_built_by_pool(client::PoolClient& pool, const RunPlan& plan, pb::JobRequest pinned,
                            const SubmitRequest& submit) {
  MUSTER_TRY_STATUS(attach_template(plan, pinned));
  MUSTER_TRY(const auto request, client::upload_job_data(pool, pinned, {}, plan.share));
  Status done = submit(request);
  const auto fallback =
      done ? std::nullopt : client::without_default_examples(request, done.error());
  if (!fallback) return done;
  pool.on_news(
      "warning: running tinyHellaswag with 0 few-shot examples instead of lm-eval's 10, so its "
      "score is not lm-eval's. Pass --num_fewshot 0 to hide this warning. Cause: " +
      done.error().message);
  return submit(*fallback);
}

// An upload to this machine usually costs less than a further look-up on the Hub.
Result<pb::JobRequest> upload_own_tasks(client::PoolClient& pool, const RunPlan& plan,
                                        const pb::JobRequest& request,
                                        const std::vector<eval::TaskData>& tasks) {
  return client::upload_job_data(pool, request, tasks, plan.share, !runs_locally());
}

Status submit_files(client::PoolClient& pool, const RunPlan& plan, const pb::JobRequest& pinned,
                    const SubmitRequest& submit) {
  // A large file is copied only if its items change.
  if (!wire::route_of(pinned).uses_lm_eval && pinned.repeats() == 0 &&
      pinned.think_end_token().empty() && !pinned.has_subset()) {
    return upload_own_tasks(pool, plan, pinned, plan.files).and_then(submit);
  }
  client::LocalLmEval local = plan.local_lm_eval();
  local.before_rendering = [&plan](pb::ModelPin model) {
    const auto generates = [](const eval::TaskData& file) {
      return file.scoring.output == eval::Output::kGenerate;
    };
    if (std::ranges::any_of(plan.files, generates)) model.add_features(pb::FEATURE_GENERATION);
    preload_local_model(model);
  };
  MUSTER_TRY(const auto files, client::complete_files(local, pinned, plan.files));
  if (plan.scorer.grading.compares_calls() && !plan.scorer.has_judge())
    MUSTER_TRY_STATUS(client::check_calls_are_readable(files));
  const Status done = upload_own_tasks(pool, plan, pinned, files).and_then(submit);
  if (!done) return fail(client::with_call_reader_hint(done.error(), files));
  return {};
}

// The template only labels the run, so the job does without one that the server cannot keep.
void attach_prompt(const RunPlan& plan, pb::JobRequest& request) {
  pb::JobRequest alone;
  alone.set_prompt_template(plan.prompt);
  if (!plan.prompt.empty() && wire::check_bounds(alone)) request.set_prompt_template(plan.prompt);
}

// lm-eval's backend `vllm` always passes enable_thinking, by default as None. muster follows `hf`,
// which leaves it undefined. The job itself reports a template that cannot be read.
void note_on_vllm_thinking(const RunPlan& plan, const pb::JobRequest& request) {
  if (!plan.names_vllm || !request.lm_eval().apply_chat_template() || wire::has_chat_task(request))
    return;
  const auto described = client::describe_template(plan.chat.local, request);
  if (!described || get_or_null(*described, "none_disables_thinking") != true) return;
  print_run_note(
      "this model thinks here, but not with lm-eval's --model vllm; for lm-eval's prompts, add "
      "enable_thinking=False to --model_args");
}

Status build_and_submit(client::PoolClient& pool, const RunPlan& plan, pb::JobRequest pinned,
                        const SubmitRequest& submit) {
  if (auto cache = plan.cache) {
    cache->say = pool.on_news;
    MUSTER_TRY_STATUS(client::obtain_model(pinned, *cache));
  }
  if (wire::route_of(pinned).uses_lm_eval) show_step("preparing the tasks with lm-eval");
  note_on_vllm_thinking(plan, pinned);
  attach_prompt(plan, pinned);
  if (!plan.files.empty()) return submit_files(pool, plan, pinned, submit);
  std::string reason = reason_to_build_here(plan);
  if (reason.empty()) {
    Status done = submit_built_by_pool(pool, plan, pinned, submit);
    if (done || done.error().cause != Cause::kNeedsClient) return done;
    reason = done.error().message;
  }
  return submit_built_here(pool, plan, std::move(pinned), reason, submit);
}

// `names` is the result of client::list_local_tasks().
bool matches_listed_name(const std::string& word, const Json& names) {
  for (const char* kind : {"tasks", "groups", "tags"}) {
    for (const Json& name : get_or_null(names, kind)) {
      if (name.is_string() &&
          fnmatch(word.c_str(), name.get<std::string>().c_str(), FNM_NOESCAPE | FNM_CASEFOLD) == 0)
        return true;
    }
  }
  return false;
}

}  // namespace

Status submit_built_here(client::PoolClient& pool, const RunPlan& plan, pb::JobRequest request,
                         const std::string& reason, const SubmitRequest& submit) {
  MUSTER_TRY_STATUS(check_can_build_here(plan, reason));
  MUSTER_TRY(const auto tasks, client::build_local_tasks(plan.chat.local, request));
  if (!runs_locally())
    pool.on_news("lm-eval builds and scores the tasks on this machine, so the run is not ranked: " +
                 reason);
  return upload_own_tasks(pool, plan, request, tasks).and_then(submit);
}

Status submit_job(client::PoolClient& pool, const RunPlan& plan, const pb::JobRequest& pinned,
                  const SubmitRequest& submit) {
  const Status done = build_and_submit(pool, plan, pinned, submit);
  if (!done) return fail(client::with_folder_hint(done.error(), pinned));
  return {};
}

Status check_task_names(client::PoolClient& pool, const RunPlan& plan,
                        const pb::JobRequest& pinned) {
  const bool is_shared = plan.share && plan.share->applies_to(pinned);
  if (!plan.files.empty() || !plan.run.lm_eval || is_shared || plan.cache) return {};
  Status known = pool.check_job(pinned);
  if (known || known.error().cause != Cause::kNeedsClient) return known;
  return check_can_build_here(plan, known.error().message);
}

Status check_task_names_offline(const RunPlan& plan) {
  if (plan.run.tasks.empty() || eval::select_tasks(plan.run.tasks)) return {};
  const auto names = client::list_local_tasks(plan.chat.local);
  for (const std::string& word : plan.run.tasks) {
    const bool is_unknown = names ? !matches_listed_name(word, *names)
                                  : !eval::is_task_pattern(word) && eval::is_misspelled_task(word);
    if (is_unknown && !eval::select_tasks({word}) && !eval::is_chat_task(word))
      return fail(Code::kUnsupported, unknown_task_message(word, names.value_or(Json())));
  }
  return {};
}

}  // namespace muster::cli
