#include "client/job_request.h"

#include <algorithm>

#include "base/cause.h"
#include "client/directory_pin.h"
#include "client/folder_hint.h"
#include "client/model_shorthand.h"
#include "eval/model_name.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "wire/bounds.h"
#include "wire/model/capabilities.h"
#include "wire/model/model_label.h"
#include "wire/model/model_needs.h"
#include "wire/route.h"
#include "wire/runs/redundancy.h"
#include "wire/task_options.h"

namespace muster::client {
namespace {

// `revision` applies unless the text has its own.
Result<eval::ModelName> hub_name(const std::string& typed, const std::string& revision) {
  const bool has_own = revision.empty() || typed.find('@') != std::string::npos;
  const std::string text = has_own ? typed : typed + "@" + revision;
  if (auto name = eval::parse_model_name(text)) return name;
  if (const std::string name = model_in_hub_url(typed); !name.empty()) {
    return fail(Code::kUnsupported,
                "'" + typed + "' is the URL of a folder or file; write " + name +
                    ", with subfolder= or gguf_file= in --model_args if the model is there");
  }
  return fail(Code::kUnsupported,
              "'" + text + "' is neither a directory nor a name like EleutherAI/pythia-14m" +
                  neighbour_folders_hint(typed));
}

// "runs/a/" and "./runs/a" are the same subfolder as "runs/a".
std::string tidy_relative_path(std::string path) {
  while (path.starts_with("./")) path.erase(0, 2);
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path == "." ? "" : path;
}

// Pins a directory; the pool pins a repository. As in lm-eval, the model's revision applies to the
// tokenizer and the adapter too.
Result<PinnedPart> resolve_part(const std::string& typed, const std::string& revision,
                                const pb::ModelOptions& options, host::FileSet set) {
  if (looks_like_path(typed)) return pin_part_directory(typed, options, set);
  MUSTER_TRY(const eval::ModelName name, hub_name(without_hub_url(typed), revision));
  PinnedPart named;
  named.part.set_name(name.name);
  named.part.set_revision(name.revision);
  return named;
}

// Returns whether a directory among the parts has pickled weights.
Result<bool> resolve_parts(const std::string& revision, pb::ModelOptions& options) {
  bool has_pickle = false;
  for (const host::FileSet set : {host::FileSet::kTokenizer, host::FileSet::kAdapter}) {
    const bool is_adapter = set == host::FileSet::kAdapter;
    if (!(is_adapter ? options.has_adapter() : options.has_tokenizer())) continue;
    pb::ModelPart& part = is_adapter ? *options.mutable_adapter() : *options.mutable_tokenizer();
    const auto resolved = resolve_part(part.name(), revision, options, set);
    if (!resolved) return fail(resolved.error().in(is_adapter ? "peft" : "tokenizer"));
    part = resolved->part;
    has_pickle |= resolved->has_pickle;
  }
  return has_pickle;
}

Status set_hub_model(const RunOptions& run, pb::ModelOptions& options, pb::JobRequest& request) {
  MUSTER_TRY(const eval::ModelName name, hub_name(run.model, run.revision));
  if (!run.revision.empty() && name.revision != run.revision) {
    return fail(Code::kInvalidArgument,
                run.model + " and revision=" + run.revision + " disagree; give one revision");
  }
  request.set_model(run.revision.empty() ? run.model : name.name + "@" + name.revision);
  request.set_typed_name(name.name);
  MUSTER_TRY_STATUS(resolve_parts(name.revision, options));
  return {};
}

Status set_directory_model(const RunOptions& run, pb::ModelOptions& options,
                           pb::JobRequest& request) {
  MUSTER_TRY(const bool has_pickled_part, resolve_parts(run.revision, options));
  pb::ModelPin& pin = *request.mutable_directory_pin();
  MUSTER_TRY(pin, pin_model_directory(run.model, options));
  if (has_pickled_part) pin.set_has_pickle(true);
  if (wire::has_options(options)) {
    *pin.mutable_options() = options;
    pin.mutable_options()->clear_dtype();
  }
  request.set_model(pin.name());  // Its path, which may be long, is in the pin.
  request.set_typed_name(wire::checkpoint_path(run.model));
  return {};
}

Status set_model_and_options(const RunOptions& typed, pb::JobRequest& request) {
  MUSTER_TRY(const RunOptions run, expand_model_shorthand(typed));
  pb::ModelOptions options = run.model_options;
  options.set_subfolder(tidy_relative_path(options.subfolder()));
  options.set_gguf_file(tidy_relative_path(options.gguf_file()));
  MUSTER_TRY_STATUS(host::file_choice(options));
  MUSTER_TRY_STATUS(looks_like_path(run.model) ? set_directory_model(run, options, request)
                                               : set_hub_model(run, options, request));
  if (wire::has_options(options) || !options.dtype().empty())
    *request.mutable_options() = std::move(options);
  return {};
}

// Whether pb::JobRequest.default_fewshot changes the task.
bool has_unbundled_default(const eval::Task& task) {
  return task.is_bundled && task.default_fewshot > 0;
}

Status set_selected_tasks(const RunOptions& run, pb::JobRequest& request) {
  if (run.lm_eval) {
    request.mutable_lm_eval()->mutable_selection()->Assign(run.tasks.begin(), run.tasks.end());
    for (const std::string& word : run.tasks) request.add_tasks(wire::fit_text(word, 64));
    return {};
  }
  MUSTER_TRY(const eval::Selection selection, eval::select_tasks(run.tasks));
  const eval::TaskOptions options = wire::task_options(request);
  for (const std::string& name : selection.tasks) {
    MUSTER_TRY(const eval::Task* task, eval::find_task(name));
    MUSTER_TRY_STATUS(eval::resolve_fewshot(*task, options));
    if (!options.fewshot_of(name) && has_unbundled_default(*task))
      request.set_default_fewshot(true);
    request.add_tasks(name);
  }
  for (const std::string& name : selection.groups) request.add_groups(name);
  return {};
}

bool prevents_default_examples(const Error& refusal, const pb::JobRequest& fallback) {
  if (refusal.code == Code::kFailed) return false;  // The job was accepted.
  switch (refusal.cause) {
    case Cause::kNoDefaultExamples:
      return true;
    case Cause::kNoCoordinator:
      return wire::route_of(fallback).is_built_in() && !wire::needs_data(fallback) &&
             fallback.has_directory_pin();
    default:
      return false;
  }
}

}  // namespace

std::optional<pb::JobRequest> without_default_examples(const pb::JobRequest& request,
                                                       const Error& refusal) {
  if (!request.default_fewshot()) return std::nullopt;
  pb::JobRequest fallback = request;
  fallback.clear_default_fewshot();
  if (!prevents_default_examples(refusal, fallback)) return std::nullopt;
  return fallback;
}

pb::JobRequest job_options_of(const RunOptions& run) {
  pb::JobRequest request = run.options;
  if (run.limit) request.set_limit(*run.limit);
  if (run.num_fewshot) request.set_num_fewshot(static_cast<int32_t>(*run.num_fewshot));
  if (!run.lm_eval) request.clear_lm_eval();  // Its seeds are for other tasks of the command.
  return request;
}

Result<pb::JobRequest> make_request(const RunOptions& options) {
  pb::JobRequest request = job_options_of(options);
  MUSTER_TRY_STATUS(set_selected_tasks(options, request));
  MUSTER_TRY_STATUS(set_model_and_options(options, request));
  if (!options.redundancy.empty()) wire::set_redundancy(options.redundancy, request);
  request.set_quorum_wait_ms(static_cast<uint32_t>(options.quorum_wait_seconds * 1000));
  request.set_username(options.username);
  request.set_force(options.force);
  request.set_is_private(options.is_private);
  return request;
}

}  // namespace muster::client
