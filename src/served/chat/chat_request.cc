#include "served/chat/chat_request.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <string_view>
#include <utility>

#include "base/digest.h"
#include "base/lower_case.h"
#include "eval/generation_settings.h"
#include "eval/values/json_value.h"
#include "served/chat/ollama_body.h"

namespace muster::served {
namespace {

// The values that every server with the setting accepts, and one of them that is no default.
struct OrdinaryRange {
  std::string_view setting;
  double low, high, example;
};
constexpr OrdinaryRange kOrdinaryRanges[] = {{"temperature", 0, 1, 0.7},
                                             {"top_k", 0, 40, 20},
                                             {"repetition_penalty", 1, 2, 1.1},
                                             {"presence_penalty", 0, 1, 0.5},
                                             {"frequency_penalty", 0, 1, 0.5}};

// Settings without a value are left to the server. The repetition penalty of Ollama and LM Studio
// would change even greedy texts, so the servers of llama.cpp are told that there is none.
// Sampling without a temperature asks for the server's own settings, including that penalty.
Json numeric_fields(Dialect dialect, const eval::Request& request) {
  const eval::Generation& generation = request.generation;
  const bool samples = generation.do_sample.value_or(false);
  const bool takes_defaults = samples && !generation.temperature;
  Json fields{{"temperature", 0}, {"seed", served_seed(request)}};
  if (takes_defaults) fields.erase("temperature");
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    if (samples || !setting.is_for_sampling) setting.write(generation, fields);
  }
  // For no limit, SGLang and older versions of vLLM take only -1.
  if (dialect == Dialect::kVllm && get_or_null(fields, "top_k") == 0) fields["top_k"] = -1;
  if (dialect != Dialect::kOpenAi && dialect != Dialect::kVllm) {
    fields.erase("repetition_penalty");
    if (generation.repetition_penalty || !takes_defaults)
      fields["repeat_penalty"] = generation.repetition_penalty.value_or(1);
  }
  return fields;
}

Json ollama_fields(const Endpoint& endpoint, const eval::Request& request) {
  Json fields{{"truncate", false},
              {"shift", false},
              {"options", numeric_fields(Dialect::kOllama, request)}};
  fields["options"]["num_predict"] = request.generation.max_tokens;
  if (endpoint.context_tokens > 0) fields["options"]["num_ctx"] = endpoint.context_tokens;
  for (const char* key : {"enable_thinking", "reasoning_effort"}) {
    if (endpoint.template_args.contains(key))
      fields["think"] = ollama_think(endpoint.template_args[key]);
  }
  return fields;
}

Json open_ai_fields(const Endpoint& endpoint, Dialect dialect, const eval::Request& request,
                    bool continues_message) {
  Json fields = numeric_fields(dialect, request);
  fields["max_tokens"] = request.generation.max_tokens;
  fields["stream_options"] = Json{{"include_usage", true}};
  Json arguments = endpoint.template_args;
  if (arguments.contains("reasoning_effort")) {
    fields["reasoning_effort"] = arguments["reasoning_effort"];
    if (dialect != Dialect::kLlamaServer) arguments.erase("reasoning_effort");
  }
  if (!arguments.empty()) fields["chat_template_kwargs"] = std::move(arguments);
  if (continues_message && dialect == Dialect::kVllm) {
    fields["continue_final_message"] = true;
    fields["add_generation_prompt"] = false;
  }
  return fields;
}

// Writes an earlier call, or its result, as the server expects it.
void adapt_tool_turn(const Endpoint& endpoint, Dialect dialect, Json& message) {
  if (dialect == Dialect::kOllama) {
    if (get_or_null(message, "role") == "tool" && message.contains("name"))
      message["tool_name"] = Json(message["name"]);
    return;
  }
  if (!message.contains("tool_calls")) return;
  // Gemini refuses a call without its own signature, unless the call has this documented stand-in.
  // Other services may refuse the field.
  const bool needs_signature =
      dialect == Dialect::kOpenAi && lower(endpoint.model).find("gemini") != std::string::npos;
  for (Json& call : message["tool_calls"]) {
    // Only Ollama takes the arguments as an object.
    if (const Json& given = get_or_null(get_or_null(call, "function"), "arguments");
        given.is_object())
      call["function"]["arguments"] = eval::values::written_value(given);
    if (needs_signature && !call.contains("extra_content"))
      call["extra_content"]["google"]["thought_signature"] = "skip_thought_signature_validator";
  }
}

// The position of `name` as a whole word.
size_t find_field_name(std::string_view text, std::string_view name) {
  const auto is_of_name = [&](size_t at) {
    return at < text.size() &&
           (std::isalnum(static_cast<unsigned char>(text[at])) != 0 || text[at] == '_');
  };
  size_t at = text.find(name);
  while (at != std::string_view::npos && (is_of_name(at - 1) || is_of_name(at + name.size())))
    at = text.find(name, at + 1);
  return at;
}

bool can_be_dropped(const std::string& field) {
  constexpr std::string_view kOthers[] = {
      "seed", "stream", "max_tokens", "stream_options", "reasoning_effort", "chat_template_kwargs"};
  return std::ranges::count(kOthers, field) > 0 ||
         std::ranges::any_of(eval::kGenerationSettings,
                             [&](const auto& setting) { return field == setting.name; });
}

// The first field of `body` that the text names, because an error may go on to quote the request.
std::string first_named_setting(std::string_view text, const Json& body) {
  std::string named;
  size_t first = std::string::npos;
  for (const auto& entry : body.items()) {
    size_t at = find_field_name(text, entry.key());
    // vLLM refuses this field for Mistral's tokenizer, under the name of another.
    if (entry.key() == "chat_template_kwargs")
      at = std::min(at, find_field_name(text, "chat_template"));
    if (at >= first || !can_be_dropped(entry.key())) continue;
    first = at;
    named = entry.key();
  }
  return named;
}

}  // namespace

std::string note_on_dropped(const DroppedSettings& dropped) {
  std::string names;
  for (const std::string& field : dropped) {
    if (field != "max_tokens" && field != "stream" && field != "stream_options")
      names.append(names.empty() ? "" : ", ").append(field);
  }
  if (names.empty()) return "";
  return "the server refused " + names + ", so its own default applied instead";
}

uint32_t served_seed(const eval::Request& request) {
  constexpr uint32_t kGreedySeed = 1234, kSeedMask = 0x7fffffff;  // lm-eval sends the first.
  const eval::Generation& generation = request.generation;
  if (!generation.do_sample.value_or(false)) return kGreedySeed;
  const Digest hash = sha256(std::to_string(generation.seed) + " " + request.context);
  uint32_t first = 0;
  for (size_t i = 0; i < sizeof first; ++i) first = first << 8 | hash.bytes.at(i);
  return (first + generation.repeat) & kSeedMask;
}

Json chat_body(const Endpoint& endpoint, Dialect dialect, const eval::Request& request,
               const DroppedSettings& dropped) {
  Json body{{"model", endpoint.model}};
  bool continues_message = false;
  if (endpoint.is_chat()) {
    Json chat = parse_json(request.context, request.context.size()).value_or(Json::array());
    if (chat.is_object()) {
      body.update(chat);
    } else {
      body["messages"] = std::move(chat);
    }
    Json& messages = body["messages"];
    for (Json& message : messages) adapt_tool_turn(endpoint, dialect, message);
    continues_message = !messages.empty() && get_or_null(messages.back(), "role") == "assistant";
  } else {
    body["prompt"] = request.context;
    if (dialect == Dialect::kOllama) body["raw"] = true;  // It would apply the chat template.
  }
  body["stream"] = true;
  body.update(dialect == Dialect::kOllama
                  ? ollama_fields(endpoint, request)
                  : open_ai_fields(endpoint, dialect, request, continues_message));
  body.merge_patch(dialect == Dialect::kOllama ? to_ollama_fields(endpoint.extra_body)
                                               : endpoint.extra_body);
  if (dropped.contains("max_tokens")) body["max_completion_tokens"] = request.generation.max_tokens;
  if (dropped.contains("stream")) body.erase("stream_options");
  for (const std::string& field : dropped) body.erase(field);
  return body;
}

eval::Generation with_ordinary_values(eval::Generation generation) {
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const std::optional<double> value = setting.get(generation);
    for (const OrdinaryRange& range : kOrdinaryRanges) {
      if (value && range.setting == setting.name && (*value < range.low || *value > range.high))
        setting.set(range.example, generation);
    }
  }
  return generation;
}

std::string unsupported_field(const ServerError& error, const Json& body,
                              const eval::Generation& generation) {
  if (!may_be_invalid_request(error)) return "";
  const std::string text = lower(error.text);
  std::string field = first_named_setting(error.parameter.empty() ? text : error.parameter, body);
  // A server that finds the limit too high might ignore its other name, and then have no limit.
  if (field == "max_tokens" && generation.max_tokens > kProbeTokens &&
      find_field_name(text, "max_completion_tokens") == std::string::npos)
    return "";
  const eval::Generation ordinary = with_ordinary_values(generation);
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const bool is_sent = generation.do_sample.value_or(false) || !setting.is_for_sampling;
    if (field == setting.name && is_sent && setting.get(generation) != setting.get(ordinary))
      return "";
  }
  return field;
}

}  // namespace muster::served
