#include "host/imports/stated_settings.h"

#include <string>

#include "base/printable.h"
#include "wire/job_options.h"
#include "wire/results/note_parts.h"

namespace muster::host {
namespace {

// The value as a run's own settings would have it. A value of another type gives null.
Json as_job_option(const wire::JobOption& option, const Json& value) {
  pb::JobRequest request;
  option.set(value, request);
  return option.get(request);
}

// muster lists each setting that is not the default.
Json settings_by_muster(const Json& listed) {
  Json settings{{"prompt", nullptr}};
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.comparison == wire::JobOption::Comparison::kSeparates &&
        settings[option.key].is_null())
      settings[option.key] = as_job_option(option, get_or_null(listed, option.key));
  }
  return settings;
}

Json settings_by_lm_eval(const Json& results) {
  Json settings = Json::object();
  if (results.contains("chat_template")) {
    const bool has_template = !get_string(results, "chat_template").value_or("").empty();
    settings["apply_chat_template"] = has_template ? Json(true) : Json();
  }
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.is_prompt_argument && results.contains(option.key))
      settings[option.key] = as_job_option(option, results[option.key]);
  }
  // Earlier releases wrote the text of the flag, which stays unknown.
  const Json& config = get_or_null(results, "config");
  const Json& generation = get_or_null(config, "gen_kwargs");
  if (config.contains("gen_kwargs") && (generation.is_object() || generation.is_null()))
    settings["gen_kwargs"] = generation.empty() ? Json() : generation;
  return settings;
}

}  // namespace

void add_stated_settings(const Json& results, pb::JobRow& run) {
  constexpr size_t kMaxSettingsBytes = 32'768, kMaxNoteBytes = 4000;
  const Json& own = get_or_null(results, "muster");
  // The results file of an imported run has defaults in the place of what it did not know.
  if (!results.is_object() || own.contains("imported")) return;
  Json settings =
      own.contains("settings") ? settings_by_muster(own["settings"]) : settings_by_lm_eval(results);
  if (results.contains("n-shot")) settings["num_fewshot"] = nullptr;  // Each task has its number.
  const std::string text = settings.dump(-1, ' ', false, Json::error_handler_t::replace);
  if (text.size() <= kMaxSettingsBytes) run.set_imported_settings(text);
  // The file's notes have no levels, so a setting among them would become a warning.
  const wire::Notes notes = wire::without_text(
      compat::notes_in(printable(get_string(own, "note").value_or(""), kMaxNoteBytes)),
      wire::kPlainFileNote);
  wire::add_notes(wire::notes_of_text(wire::join_notes(notes)), *run.mutable_result());
}

}  // namespace muster::host
