#include "wire/model/hidden_paths.h"

#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "base/digest.h"
#include "base/name_key.h"
#include "eval/text.h"
#include "wire/model/model_label.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/runs/submitters.h"
#include "wire/runs/waiting_words.h"

namespace muster::wire {
namespace {

template <typename Pin>
void hide_own_path(Pin& pin) {
  if (!pin.path().empty()) pin.set_path("./" + pin.name());
}

void hide_option_paths(pb::ModelOptions& options) {
  if (options.has_adapter()) hide_own_path(*options.mutable_adapter());
  if (options.has_tokenizer()) hide_own_path(*options.mutable_tokenizer());
}

void hide_pin_paths(pb::ModelPin& model) {
  if (model.has_options()) hide_option_paths(*model.mutable_options());
  hide_own_path(model);
  model.set_typed_name(model.path().empty() ? model.name() : model.path());
}

void hide_result_paths(const pb::JobRow& run, pb::JobResult& result) {
  const auto hide_in_notes = [&](auto& noted) {
    noted.set_note(public_message(noted.note(), run));
    for (pb::Note& note : *noted.mutable_notes()) note.set_text(public_message(note.text(), run));
  };
  const auto hide_in_cause = [&](auto& scored) {
    if (!scored.has_incomplete()) return;
    scored.mutable_incomplete()->set_cause(public_message(scored.incomplete().cause(), run));
  };
  hide_in_notes(result);
  for (pb::TaskResult& task : *result.mutable_tasks()) {
    hide_in_notes(task);
    hide_in_cause(task);
  }
  for (pb::GroupResult& group : *result.mutable_groups()) hide_in_cause(group);
  hide_pin_paths(*result.mutable_model());
}

}  // namespace

bool may_see_paths(const JobViewer& viewer, const pb::JobRow& job) {
  return viewer.sees_all || (!viewer.name.empty() && is_same_name(viewer.name, job.researcher()));
}

std::string without_paths(std::string text, const pb::ModelPin& model) {
  const pb::ModelOptions& options = model.options();
  // In descending order, a path comes before those that it begins with.
  const std::map<std::string, std::string, std::greater<>> names = {
      {model.path(), model.name()},
      {options.adapter().path(), options.adapter().name()},
      {options.tokenizer().path(), options.tokenizer().name()}};
  for (const auto& [path, name] : names) {
    if (path.size() > name.size() + 1) text = eval::replace_all(text, path, "./" + name);
  }
  return text;
}

std::string public_message(std::string text, const pb::JobRow& run) {
  if (has_owner_texts(run) && route_of(run.request()).needs_lm_eval()) {
    // Stored messages have no structure. TaskError in python/muster/tasks quotes after these words.
    for (const std::string_view lead : {" failed: ", " Python objects: "}) {
      if (const size_t at = text.find(lead); at != std::string::npos)
        text.replace(at + lead.size(), std::string::npos, "(private)");
    }
  }
  return without_paths(std::move(text), run.model());
}

void drop_template_files(pb::JobRow& job) {
  if (!job.request().lm_eval().template_files().empty())
    job.mutable_request()->mutable_lm_eval()->clear_template_files();
}

void hide_paths(pb::JobRow& job) {
  drop_template_files(job);
  if (!has_paths(job.model()) && !has_template_in_gguf(job.model())) return;
  job.set_reason(public_message(job.reason(), job));
  if (job.has_result()) hide_result_paths(job, *job.mutable_result());
  if (job.has_partial()) hide_result_paths(job, *job.mutable_partial());
  hide_pin_paths(*job.mutable_model());
  pb::JobRequest& request = *job.mutable_request();
  if (request.has_options()) hide_option_paths(*request.mutable_options());
  request.clear_typed_name();
  if (!job.model().path().empty()) request.set_model(job.model().name());
}

pb::JobRow row_for(const JobViewer& viewer, pb::JobRow job) {
  drop_template_files(job);
  const bool sees_paths = may_see_paths(viewer, job);
  hide_private_options(viewer, job);
  hide_other_submitters(viewer, job);
  hide_jobs_ahead(viewer, job);
  job.clear_history();
  if (sees_paths) return job;
  job.clear_unchecked();
  job.set_researcher(shown_user_name(viewer, job.researcher()));
  const pb::ModelPin whole = job.model();
  hide_paths(job);
  if (whole.path().empty()) return job;
  pb::ModelPin& model = *job.mutable_model();
  const std::string hub_name = shared_hub_name(whole, whole.path());
  model.set_typed_name(hub_name.empty() ? public_model_name(whole) : hub_name);
  model.set_path(hub_name.empty() ? model.typed_name() : whole.path());
  model.set_path_digest(std::string(sha256(checkpoint_path(whole.path())).view()));
  return job;
}

}  // namespace muster::wire
