#include "served/chat/chat_request.h"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "base/digest.h"
#include "base/lower_case.h"
#include "eval/generation_settings.h"

namespace muster::served {
namespace {

// Settings without a value are left to the server. Ollama's own repetition penalty would change
// even greedy texts, so it and llama-server are told that there is none.
Json numeric_fields(Dialect dialect, const eval::Request& request) {
  const eval::Generation& generation = request.generation;
  const bool samples = generation.do_sample.value_or(false);
  Json fields{{"temperature", 0}, {"seed", served_seed(request)}};
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    if (samples || !setting.is_for_sampling) setting.write(generation, fields);
  }
  if (dialect == Dialect::kOllama || dialect == Dialect::kLlamaServer) {
    fields.erase("repetition_penalty");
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
    if (endpoint.template_args.contains(key)) fields["think"] = endpoint.template_args[key];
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
  Json messages = parse_json(request.context, request.context.size()).value_or(Json::array());
  const bool continues_message =
      !messages.empty() && get_or_null(messages.back(), "role") == "assistant";
  Json body{{"model", endpoint.model}, {"messages", std::move(messages)}, {"stream", true}};
  body.update(dialect == Dialect::kOllama
                  ? ollama_fields(endpoint, request)
                  : open_ai_fields(endpoint, dialect, request, continues_message));
  body.merge_patch(endpoint.extra_body);
  if (dropped.contains("max_tokens")) body["max_completion_tokens"] = request.generation.max_tokens;
  if (dropped.contains("stream")) body.erase("stream_options");
  for (const std::string& field : dropped) body.erase(field);
  return body;
}

std::string unsupported_field(const ServerError& error, const Json& body) {
  constexpr std::string_view kSigns[] = {"support",   "unknown",     "unrecognized", "unexpected",
                                         "forbidden", "not allowed", "not permitted"};
  const std::string words = lower(error.kind + " " + error.text);
  const auto is_in_words = [&](std::string_view sign) {
    return words.find(sign) != std::string::npos;
  };
  if ((error.status != 400 && error.status != 422) || std::ranges::none_of(kSigns, is_in_words))
    return "";
  // An error may go on to quote the whole request, so only the first name counts.
  std::string blamed = error.parameter;
  size_t first = std::string::npos;
  for (const auto& entry : body.items()) {
    if (!error.parameter.empty() || !can_be_dropped(entry.key())) continue;
    if (const size_t at = find_field_name(words, entry.key()); at < first) {
      first = at;
      blamed = entry.key();
    }
  }
  return body.contains(blamed) && can_be_dropped(blamed) ? blamed : "";
}

}  // namespace muster::served
