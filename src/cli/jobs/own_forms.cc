#include "cli/jobs/own_forms.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "cli/local/local_run.h"
#include "client/folder_hint.h"
#include "client/job_request.h"
#include "client/local_tasks.h"
#include "client/template_files.h"
#include "eval/tasks/catalog.h"
#include "eval/tasks/task_group.h"

namespace muster::cli {
namespace {

Result<bool> has_own_template(const RunPlan& plan, const std::string& model) {
  client::RunOptions run = plan.run;
  run.model = model;
  run.tasks.clear();
  run.lm_eval = true;
  MUSTER_TRY(const pb::JobRequest request, client::make_request(run));
  const pb::ModelOptions& options = request.options();
  // With an adapter's template, rendering says how to use it.
  if (run.options.lm_eval().template_args().find(R"("chat_template")") != std::string::npos ||
      client::folder_has_template(options.adapter().path()))
    return true;
  // A tokenizer on the Hub is named for its template, if for anything.
  if (options.has_tokenizer())
    return options.tokenizer().path().empty() ||
           client::folder_has_template(options.tokenizer().path());
  if (request.has_directory_pin()) return request.directory_pin().has_chat_template();
  const auto pin = plan.chat.local.pin(request, plan.chat.local.proxy);
  if (pin) return pin->has_chat_template();
  Error error = client::with_folder_hint(pin.error(), request);
  if (!runs_locally())
    error.message +=
        ". This machine looks the model up to choose its prompts; if only the pool can reach it, "
        "pass --apply_chat_template false";
  return fail(error);
}

// Whether each task that the words select generates text.
Result<std::set<bool>> kinds_of_words(const RunPlan& plan, const std::vector<std::string>& words) {
  std::set<bool> kinds;
  if (const auto selection = eval::select_tasks(words);
      selection && plan.chat.local.include_path.empty()) {
    for (const std::string& name : selection->tasks) {
      MUSTER_TRY(const eval::Task* task, eval::find_task(name));
      kinds.insert(task->scoring.output == eval::Output::kGenerate);
    }
    return kinds;
  }
  pb::JobRequest request;
  request.mutable_lm_eval()->set_metadata(plan.run.options.lm_eval().metadata());
  request.mutable_lm_eval()->mutable_selection()->Assign(words.begin(), words.end());
  MUSTER_TRY(const pb::ResolvedTasks resolved,
             client::resolve_local_tasks(plan.chat.local, request));
  for (const int kind : resolved.kinds()) kinds.insert(kind == pb::REQUEST_KIND_GENERATE);
  return kinds;
}

}  // namespace

ModelForms look_up_forms(const RunPlan& plan) {
  ModelForms forms;
  for (const std::string& model : plan.served ? std::vector<std::string>() : plan.models) {
    const Result<bool> has_template = has_own_template(plan, model);
    if (!has_template) forms.unknown.emplace(model, has_template.error());
    if (has_template.value_or(false)) forms.with_template.insert(model);
  }
  return forms;
}

Result<std::vector<std::string>> take_generating_words(const RunPlan& plan,
                                                       std::vector<std::string>& words) {
  std::vector<std::string> generating;
  if (words.empty()) return generating;
  MUSTER_TRY(const std::set<bool> of_all, kinds_of_words(plan, words));
  if (!of_all.contains(true)) return generating;
  if (of_all.size() == 1) return std::exchange(words, {});
  for (const std::string& word : std::exchange(words, {})) {
    MUSTER_TRY(const std::set<bool> own, kinds_of_words(plan, {word}));
    if (own.size() > 1) {
      return fail(Code::kUnsupported,
                  "--apply_chat_template auto asks only for texts with a template, but " +
                      printable(word) +
                      " also has tasks that need log-likelihoods; name its tasks one by one");
    }
    (own.contains(true) ? generating : words).push_back(word);
  }
  return generating;
}

}  // namespace muster::cli
