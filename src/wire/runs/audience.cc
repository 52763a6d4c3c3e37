#include "wire/runs/audience.h"

#include <algorithm>
#include <string>

#include "base/digest.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/name_key.h"
#include "wire/job_options.h"
#include "wire/route.h"
#include "wire/runs/submitters.h"

namespace muster::wire {
namespace {

bool is_gated_reader(const JobViewer& viewer, const pb::PoolRow& pool) {
  const std::string key = muster::key_of(viewer.name);
  return !key.empty() && std::ranges::any_of(pool.gated_readers(), [&](const std::string& reader) {
    return reader == "*" || muster::key_of(reader) == key;
  });
}

bool has_gated_task(const pb::JobResult& scores) {
  return std::ranges::any_of(scores.tasks(), &pb::TaskResult::gated);
}

}  // namespace

bool is_owner(const JobViewer& viewer, const pb::JobRow& run) { return may_change(viewer, run); }

bool has_template_in_directory(const pb::ModelPin& model) {
  const pb::ModelOptions& options = model.options();
  return !(options.has_tokenizer() ? options.tokenizer().path() : model.path()).empty();
}

bool has_template_in_gguf(const pb::ModelPin& model) {
  return !model.options().gguf_file().empty() && !model.options().has_tokenizer();
}

bool has_owner_texts(const pb::JobRow& run) {
  if (route_of(run.request()).is_upload()) return true;
  return !run.is_published() && run.request().lm_eval().apply_chat_template() &&
         (has_template_in_directory(run.model()) || has_template_in_gguf(run.model()) ||
          run.model().has_shared());
}

bool may_have_restricted_texts(const pb::JobRow& run) {
  return !route_of(run.request()).is_built_in() || is_lab_run(run);
}

TextAccess owner_access(const pb::JobRow& run) {
  return route_of(run.request()).is_upload() ? TextAccess::kAll : TextAccess::kUngated;
}

TextAccess text_access(const JobViewer& viewer, const pb::JobRow& run, const pb::PoolRow& pool) {
  if (viewer.sees_all) return TextAccess::kAll;
  if (has_owner_texts(run) && !is_owner(viewer, run)) return TextAccess::kNone;
  if (viewer.is_visitor && is_lab_run(run) && !run.is_published() &&
      !(viewer.has_link && viewer.has_link(run)))
    return TextAccess::kNone;
  return is_gated_reader(viewer, pool) ? TextAccess::kAll : owner_access(run);
}

bool may_see_gradings(const JobViewer& viewer, const pb::JobRow& run) {
  return run.is_published() || is_owner(viewer, run);
}

std::string hidden_prompt(const std::string& prompt) {
  constexpr size_t kTagDigits = 8;
  const bool is_hidden = prompt.starts_with('#') && is_hex(prompt.substr(1), kTagDigits);
  return is_hidden ? prompt : "#" + sha256(prompt).hex().substr(0, kTagDigits);
}

void mark_readable_options(const JobViewer& viewer, pb::JobRow& run) {
  const auto is_given = [&](const JobOption& option) {
    return option.is_private && !option.get(run.request()).is_null();
  };
  run.set_shows_private_options(
      (has_owner_texts(run) || run.has_published_scores()) &&
      text_access(viewer, run, {}) != TextAccess::kNone &&
      (!run.request().prompt_template().empty() || std::ranges::any_of(kJobOptions, is_given)));
}

void hide_private_options(const JobViewer& viewer, pb::JobRow& run) {
  mark_readable_options(viewer, run);
  if (text_access(viewer, run, {}) != TextAccess::kNone) return;
  if (!run.request().prompt_template().empty())
    run.mutable_request()->set_prompt_template(hidden_prompt(run.request().prompt_template()));
  const Json hidden = "(private)";
  std::string values;
  for (const JobOption& option : kJobOptions) {
    const Json value = option.is_private ? option.get(run.request()) : Json();
    if (value.is_null()) continue;
    values += plain_text(value);
    option.set(option.type == JobOption::Type::kObject ? Json{{option.key, hidden}} : hidden,
               *run.mutable_request());
  }
  if (!values.empty()) run.set_options_digest(std::string(sha256(values).view()));
}

Status check_publishable(const pb::JobRow& run, const pb::ChangeJob& change) {
  if (!change.publish() && !change.publish_scores()) return {};
  const auto refuse = [&](const char* reason) {
    return fail(Code::kFailed, "job " + run.job() + " cannot be published, because " + reason);
  };
  if (run.request().is_private()) return refuse("it is private; submit it without --private");
  if (change.publish_scores()) return {};
  if (has_gated_task(run.result()) || has_gated_task(run.partial()))
    return refuse("it has gated data; pass --scores, or submit its other tasks as a separate job");
  if (route_of(run.request()).is_upload()) {
    return refuse(
        "its tasks were uploaded, and the pool cannot tell whether their data may be shown; pass "
        "--scores to publish its name and scores, or share the files of 'muster results "
        "--log_samples'");
  }
  return {};
}

}  // namespace muster::wire
