#include "served/chat/ollama_body.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace muster::served {
namespace {

constexpr std::string_view kOllamaFields[] = {"format",   "options",     "think",    "keep_alive",
                                              "tools",    "stream",      "truncate", "shift",
                                              "logprobs", "top_logprobs"};

// A field of OpenAI's API or of its usual extensions, and its name among Ollama's options.
constexpr std::pair<std::string_view, const char*> kOllamaOptions[] = {
    {"temperature", "temperature"},
    {"seed", "seed"},
    {"top_p", "top_p"},
    {"top_k", "top_k"},
    {"min_p", "min_p"},
    {"presence_penalty", "presence_penalty"},
    {"frequency_penalty", "frequency_penalty"},
    {"repetition_penalty", "repeat_penalty"},
    {"repeat_penalty", "repeat_penalty"},
    {"max_completion_tokens", "num_predict"}};

// An object with what /api/chat takes in place of this field.
Json ollama_form(const std::string& name, const Json& value) {
  for (const auto& [field, option] : kOllamaOptions) {
    if (name == field) return Json{{"options", Json{{option, value}}}};
  }
  if (name == "reasoning_effort") return Json{{"think", ollama_think(value)}};
  if (const Json& effort = get_or_null(value, "effort"); name == "reasoning" && effort.is_string())
    return Json{{"think", ollama_think(effort)}};
  if (name == "response_format") {
    const Json& type = get_or_null(value, "type");
    const Json& schema = get_or_null(get_or_null(value, "json_schema"), "schema");
    if (type == "text") return Json::object();
    if (type == "json_object") return Json{{"format", "json"}};
    if (type == "json_schema" && schema.is_object()) return Json{{"format", schema}};
  }
  return Json{{name, value}};
}

}  // namespace

Json ollama_think(const Json& effort) { return effort == "none" ? Json(false) : effort; }

Json to_ollama_fields(const Json& fields) {
  Json translated = Json::object();
  for (const auto& entry : fields.items()) {
    const Json form = ollama_form(entry.key(), entry.value());
    translated.update(form, /*merge_objects=*/get_or_null(form, "options").is_object() &&
                                get_or_null(translated, "options").is_object());
  }
  return translated;
}

std::vector<std::string> ignored_by_ollama(const Json& fields) {
  std::vector<std::string> names;
  const Json translated = to_ollama_fields(fields);
  for (const auto& entry : translated.items()) {
    if (!entry.value().is_null() && std::ranges::count(kOllamaFields, entry.key()) == 0)
      names.push_back(entry.key());
  }
  return names;
}

}  // namespace muster::served
