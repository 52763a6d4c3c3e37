#include "results/run_settings.h"

#include <algorithm>
#include <vector>

#include "base/digest.h"
#include "base/printable.h"
#include "eval/tasks/task_sets.h"
#include "eval/text.h"
#include "wire/job_options.h"
#include "wire/results/grades.h"
#include "wire/route.h"
#include "wire/runs/audience.h"

namespace muster::results {
namespace {

using Phrases = std::vector<std::string>;

constexpr const char* kOutdatedKey = "scored_before_0.4";

std::string settings_text(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string short_tag(const std::string& hex) { return "#" + hex.substr(0, 8); }
std::string digest_tag(const std::string& text) { return short_tag(sha256(text).hex()); }

// A private value is wrapped in an array, so that its run shares a ranking with public runs. The
// first element identifies it, and the second is what the reader may see.
bool is_wrapped_setting(const Json& value) { return value.is_array() && value.size() == 2; }

Json unwrapped_settings(Json settings) {
  for (Json& value : settings) {
    if (is_wrapped_setting(value)) value = Json(value.front());
  }
  return settings;
}

Json settings_not_in(const Json& other, Json settings) {
  const Json ours = unwrapped_settings(settings), theirs = unwrapped_settings(other);
  for (const auto& setting : ours.items()) {
    if (theirs.contains(setting.key()) && theirs.at(setting.key()) == setting.value())
      settings.erase(setting.key());
  }
  return settings;
}

// A value that is cut gets a digest, so that different settings never read the same.
std::string brief_value(const Json& value) {
  constexpr size_t kMaxValueBytes = 60;
  const std::string text = settings_text(value);
  const std::string shown = printable(text, kMaxValueBytes);
  return shown == text ? text : shown + " " + digest_tag(text);
}

std::string setting_phrase(const std::string& key, const Json& value) {
  if (is_wrapped_setting(value)) return setting_phrase(key, value.back());
  if (key == kPromptSetting) return "prompt " + brief_value(value);
  if (key == kOutdatedKey) return "scored before muster 0.4";
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (key != option.key || value.is_boolean() != (option.type == wire::JobOption::Type::kSwitch))
      continue;
    const std::string phrase = option.phrase;
    return phrase.find("{}") != std::string::npos
               ? eval::replace_all(phrase, "{}", brief_value(value))
               : eval::replace_all(phrase, "{text}", printable(wire::plain_text(value)));
  }
  return key;
}

Phrases setting_phrases(const Json& settings) {
  Phrases phrases;
  for (const auto& setting : settings.items()) {
    if (!setting.value().is_object()) {
      phrases.push_back(setting_phrase(setting.key(), setting.value()));
      continue;
    }
    for (const auto& argument : setting.value().items()) {
      phrases.push_back(printable(argument.key()) + "=" + brief_value(argument.value()));
    }
  }
  return phrases;
}

std::string join_phrases(const Phrases& phrases, const Phrases& except = {}) {
  constexpr size_t kMaxLineBytes = 1000;
  std::string line;
  for (const std::string& phrase : phrases) {
    if (std::count(except.begin(), except.end(), phrase) == 0)
      line.append(line.empty() ? "" : ", ").append(phrase);
  }
  return printable(line, kMaxLineBytes);
}

}  // namespace

Json run_settings(const pb::JobRequest& request) {
  Json settings = Json::object();
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.comparison != wire::JobOption::Comparison::kSeparates) continue;
    if (Json value = option.get(request); !value.is_null()) settings[option.key] = std::move(value);
  }
  if (!request.prompt_template().empty()) settings[kPromptSetting] = request.prompt_template();
  return settings;
}

Json public_settings(const pb::JobRow& run) {
  Json settings = run_settings(run.request());
  if (settings.contains(kPromptSetting)) {
    const std::string& words = run.request().prompt_template();
    const std::string tag = wire::hidden_prompt(words);
    settings[kPromptSetting] = Json::array({tag, run.shows_private_options() ? words : tag});
  }
  if (!wire::has_owner_texts(run) && !run.has_published_scores()) return settings;
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (!option.is_private || !settings.contains(option.key)) continue;
    Json& value = settings[option.key];
    if (!run.options_digest().empty()) {
      value = short_tag(to_hex(run.options_digest()));
      continue;
    }
    const Json tag = digest_tag(wire::plain_text(value));
    value = Json::array({wire::route_of(run.request()).is_rankable ? value : tag,
                         run.shows_private_options() ? value : tag});
  }
  return settings;
}

Json shown_settings(const pb::JobRow& run) {
  Json settings = public_settings(run);
  for (Json& value : settings) {
    if (is_wrapped_setting(value)) value = Json(value.back());
  }
  return settings;
}

Json stated_settings(const pb::JobRow& run) {
  const std::string& text = run.imported_settings();
  Json settings = parse_json(text, text.size()).value_or(Json());
  if (!settings.is_object()) settings = Json::object();
  if (!run.request().prompt_template().empty())
    settings[kPromptSetting] = run.request().prompt_template();
  return settings;
}

Json score_settings(const pb::JobRow& run, const pb::TaskResult& task) {
  const pb::JobRequest& request = run.request();
  Json settings = public_settings(run);
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (!option.applies_to(task)) settings.erase(option.key);
  }
  if (!task.uploaded()) settings.erase(kPromptSetting);
  if (eval::is_chat_task(task.task())) {
    // The metric's name has the number of samples.
    settings.erase("repeats");
    settings.erase("single_sample");
  }
  // A served run records the marker that it found.
  if (wire::route_of(run).sends_messages()) settings.erase("think_end_token");
  // The corrections changed only the scores of lm-eval's tasks, chat templates and thinking.
  const bool may_differ =
      wire::route_of(request).uses_lm_eval || !request.think_end_token().empty();
  if (may_differ && task.metrics_edition() < wire::kMetricsEdition &&
      wire::has_outdated_metrics(task))
    settings[kOutdatedKey] = true;
  return settings;
}

Json without_form(Json settings) {
  for (const char* key :
       {"apply_chat_template", "fewshot_as_multiturn", "chat_template_args", "lm_eval_version"})
    settings.erase(key);
  return settings;
}

std::string why_not_default(const pb::JobRequest& request, const pb::TaskResult& task) {
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.comparison != wire::JobOption::Comparison::kUnranks || !option.applies_to(task))
      continue;
    const Json value = option.get(request);
    if (!value.is_null() && (!option.fallback || value != *option.fallback)) return option.phrase;
  }
  return "";
}

std::string settings_id(const Json& settings) {
  return settings.empty() ? ""
                          : sha256(settings_text(unwrapped_settings(settings))).hex().substr(0, 16);
}

std::string describe_settings(const Json& settings) {
  return join_phrases(setting_phrases(settings));
}

std::vector<std::string> list_settings(const Json& settings) { return setting_phrases(settings); }

std::string describe_difference(const Json& a, const Json& b, const std::string& name_a,
                                const std::string& name_b) {
  const Phrases of_a = setting_phrases(settings_not_in(b, a)),
                of_b = setting_phrases(settings_not_in(a, b));
  const std::string only_a = join_phrases(of_a, of_b), only_b = join_phrases(of_b, of_a);
  if (only_a.empty() && only_b.empty()) return "";
  return "The settings differ." + (only_a.empty() ? "" : " Only " + name_a + ": " + only_a + ".") +
         (only_b.empty() ? "" : " Only " + name_b + ": " + only_b + ".");
}

}  // namespace muster::results
