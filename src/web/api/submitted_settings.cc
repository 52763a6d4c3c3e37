#include "web/api/submitted_settings.h"

#include <algorithm>
#include <map>
#include <string>

#include "eval/generation_kwargs.h"
#include "web/live/pool_now.h"
#include "wire/score_limits.h"
#include "wire/task_options.h"

namespace muster::web {
namespace {

// As in wire/bounds.cc.
constexpr size_t kMaxSystemPromptBytes = 8192, kMaxMarkerBytes = 100, kMaxKwargsBytes = 4096;

std::string within_bytes(Body& body, const char* name, std::string text, size_t max_bytes) {
  if (text.size() <= max_bytes) return text;
  body.refuse(name, "This field is limited to " + std::to_string(max_bytes) + " bytes.");
  return "";
}

std::string optional_text(Body& body, const char* name, size_t max_bytes) {
  return body.has(name) ? within_bytes(body, name, body.text(name, {0, max_bytes}), max_bytes) : "";
}

// With sorted keys, because the text is part of the job's id.
std::string read_gen_kwargs(Body& body) {
  const auto sorted = body.object_if_any("gen_kwargs").get<std::map<std::string, Json>>();
  return sorted.empty() ? ""
                        : within_bytes(body, "gen_kwargs", Json(sorted).dump(), kMaxKwargsBytes);
}

}  // namespace

bool has_lm_eval(const ApiSources& sources) {
  const auto now = sources.now();
  return now && std::any_of(now->machines.begin(), now->machines.end(), [](const auto& entry) {
           return entry.second.state == MachineState::kCoordinating &&
                  entry.second.machine.has_lm_eval();
         });
}

void read_settings(Body& body, pb::JobRequest& request) {
  pb::LmEvalOptions chat;
  chat.set_apply_chat_template(body.has("apply_chat_template") && body.flag("apply_chat_template"));
  chat.set_fewshot_as_multiturn(body.has("fewshot_as_multiturn") ? body.flag("fewshot_as_multiturn")
                                                                 : chat.apply_chat_template());
  chat.set_system_instruction(optional_text(body, "system_instruction", kMaxSystemPromptBytes));
  if (body.has("enable_thinking"))
    chat.set_template_args(Json{{"enable_thinking", body.flag("enable_thinking")}}.dump());
  if (chat.ByteSizeLong() > 0) *request.mutable_lm_eval() = std::move(chat);
  request.set_think_end_token(optional_text(body, "think_end_token", kMaxMarkerBytes));
  request.set_gen_kwargs(read_gen_kwargs(body));
  const int64_t repeats = body.number_if_any("repeats", 1, wire::kMaxRepeats).value_or(1);
  if (repeats > 1) request.set_repeats(static_cast<uint32_t>(repeats));
}

void check_settings(const pb::JobRequest& request, Body& body) {
  const pb::LmEvalOptions& chat = request.lm_eval();
  if (!chat.apply_chat_template()) {
    const char* why = "This setting requires apply_chat_template.";
    if (chat.fewshot_as_multiturn()) body.refuse("fewshot_as_multiturn", why);
    if (!chat.template_args().empty()) body.refuse("enable_thinking", why);
  }
  if (wire::enables_thinking(request).value_or(false) && request.think_end_token().empty()) {
    body.refuse("think_end_token", "Enter the text that ends the thinking, such as </think>.");
  }
  const auto generation =
      eval::parse_gen_kwargs(request.gen_kwargs()).and_then(eval::to_generation);
  if (!generation) body.refuse("gen_kwargs", generation.error().message);
}

}  // namespace muster::web
