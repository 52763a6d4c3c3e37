#include "wire/model/generation_needs.h"

#include <algorithm>

#include "eval/generation_defaults.h"
#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"
#include "eval/tasks/task_sets.h"
#include "wire/route.h"
#include "wire/task_options.h"
#include "wire/token_limit.h"

namespace muster::wire {
namespace {

Json gen_kwargs_of(const pb::JobRequest& request) {
  return eval::with_defaults_applied(
      eval::parse_gen_kwargs(request.gen_kwargs()).value_or(Json::object()));
}

// Built-in tasks are greedy unless the user asks otherwise. Other requests are not known here.
bool may_use_default_min_p(const pb::JobRequest& request) {
  if (!route_of(request).is_built_in()) return true;
  const Json kwargs = gen_kwargs_of(request);
  return kwargs.contains("do_sample") && kwargs["do_sample"] != false && !kwargs.contains("min_p");
}

}  // namespace

pb::Generation applicable_defaults(const pb::JobRequest& request) {
  pb::Generation defaults = request.directory_pin().generation();
  if (has_own_token_limit(request)) defaults.clear_max_tokens();
  if (!has_kind(request, pb::REQUEST_KIND_GENERATE)) defaults.clear_suppressed_tokens();
  if (!may_use_default_min_p(request)) defaults.clear_min_p();
  return defaults;
}

bool needs_long_generation(const pb::JobRequest& request) {
  if (!has_kind(request, pb::REQUEST_KIND_GENERATE)) return false;
  const pb::Generation defaults = applicable_defaults(request);
  const auto& declared = request.features();
  return std::count(declared.begin(), declared.end(), pb::FEATURE_LONG_GENERATION) > 0 ||
         !request.think_end_token().empty() ||
         eval::asks_for_long_generation(gen_kwargs_of(request)) ||
         defaults.max_tokens() > eval::kSegmentTokens;
}

uint32_t text_tokens_of(const pb::JobRequest& request) {
  // The prompts and most tasks' own limits are not known yet.
  constexpr int64_t kPromptTokens = 2048;
  if (!has_kind(request, pb::REQUEST_KIND_GENERATE)) return 0;
  const Json kwargs = gen_kwargs_of(request);
  const std::vector<std::string> keys = eval::token_limit_keys(kwargs);
  const int64_t own =
      has_chat_task(request) ? eval::kChatTaskTokens : applicable_defaults(request).max_tokens();
  const int64_t limit = keys.empty() ? own : get_int(kwargs, keys.front().c_str()).value_or(0);
  const uint32_t stated = request.directory_pin().text_tokens();
  const int64_t context = stated > 0 ? stated : UINT32_MAX;
  return static_cast<uint32_t>(
      std::min(context, kPromptTokens + std::clamp<int64_t>(limit, 0, context)));
}

Status check_think_end_id(const pb::ModelPin& model, std::optional<uint32_t> id) {
  const uint32_t size = model.vocabulary_size();
  if (!id || size == 0 || *id < size) return {};
  return fail(Code::kUnsupported,
              "think_end_token=" + std::to_string(*id) + " is outside the model's vocabulary of " +
                  std::to_string(size) + " tokens; pass the marker as text, such as '</think>'");
}

}  // namespace muster::wire
