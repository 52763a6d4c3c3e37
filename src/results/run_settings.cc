#include "results/run_settings.h"

#include <algorithm>
#include <vector>

#include "base/digest.h"
#include "base/printable.h"
#include "wire/route.h"

namespace muster::results {
namespace {

using Phrases = std::vector<std::string>;

std::string settings_text(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string digest_tag(const std::string& text) { return "#" + sha256(text).hex().substr(0, 8); }

// A value that is cut gets a digest, so that different settings never read the same.
std::string brief_value(const Json& value) {
  constexpr size_t kMaxValueBytes = 60;
  const std::string text = settings_text(value);
  const std::string shown = printable(text, kMaxValueBytes);
  return shown == text ? text : shown + " " + digest_tag(text);
}

std::string setting_phrase(const std::string& key, const Json& value) {
  if (key == "apply_chat_template")
    return "chat template" + (value.is_string() ? " " + brief_value(value) : "");
  if (key == "system_instruction") return "system prompt " + brief_value(value);
  if (key == "fewshot_as_multiturn") return "examples as turns";
  if (key == "think_end_token") return "thinking ends at " + brief_value(value);
  if (key == "repeats") return brief_value(value) + " samples";
  return "lm-eval " + printable(value.get<std::string>());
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
  const auto add_text = [&](const char* key, const std::string& text) {
    if (!text.empty()) settings[key] = text;
  };
  const auto add_object = [&](const char* key, const std::string& text) {
    const auto object = parse_json(text, text.size());
    if (object && object->is_object() && !object->empty()) settings[key] = *object;
  };
  const pb::LmEvalOptions& chat = request.lm_eval();
  if (chat.apply_chat_template()) settings["apply_chat_template"] = true;
  add_text("apply_chat_template", chat.template_name());
  add_text("system_instruction", chat.system_instruction());
  if (chat.fewshot_as_multiturn()) settings["fewshot_as_multiturn"] = true;
  add_object("chat_template_args", chat.template_args());
  add_text("think_end_token", request.think_end_token());
  add_object("gen_kwargs", request.gen_kwargs());
  if (request.repeats() > 1) settings["repeats"] = request.repeats();
  add_text("lm_eval_version", chat.version());
  return settings;
}

Json public_settings(const pb::JobRequest& request) {
  Json settings = run_settings(request);
  const std::string& prompt = request.lm_eval().system_instruction();
  if (wire::route_of(request).read_by == wire::ReadBy::kOwner && !prompt.empty())
    settings["system_instruction"] = digest_tag(prompt);
  return settings;
}

Json score_settings(const pb::JobRequest& request, const pb::TaskResult& task) {
  Json settings = public_settings(request);
  if (task.num_fewshot() == 0) settings.erase("fewshot_as_multiturn");
  const auto output = eval::to_output(task.output_type());
  if (output != eval::Output::kGenerate && output != eval::Output::kUnscored) {
    for (const char* key : {"think_end_token", "gen_kwargs", "repeats"}) settings.erase(key);
  }
  return settings;
}

std::string settings_id(const Json& settings) {
  return settings.empty() ? "" : sha256(settings_text(settings)).hex().substr(0, 16);
}

std::string describe_settings(const Json& settings) {
  return join_phrases(setting_phrases(settings));
}

std::string describe_difference(const Json& a, const Json& b) {
  const Phrases of_a = setting_phrases(a), of_b = setting_phrases(b);
  const std::string only_a = join_phrases(of_a, of_b), only_b = join_phrases(of_b, of_a);
  if (only_a.empty() && only_b.empty()) return "";
  return "The settings differ." + (only_a.empty() ? "" : " Only A: " + only_a + ".") +
         (only_b.empty() ? "" : " Only B: " + only_b + ".");
}

}  // namespace muster::results
