#include "wire/token_limit.h"

#include "eval/generation_defaults.h"
#include "eval/generation_kwargs.h"

namespace muster::wire {

bool has_own_token_limit(const pb::JobRequest& request) {
  const auto kwargs = eval::parse_gen_kwargs(request.gen_kwargs());
  return request.keeps_token_limit() || (kwargs && (kwargs->contains(eval::kDefaultsKey) ||
                                                    !eval::token_limit_keys(*kwargs).empty()));
}

bool user_sets_token_limit(const pb::JobRequest& request, const eval::TaskData& task) {
  if (task.file) return task.file->has_token_limit;
  const Json kwargs = eval::parse_gen_kwargs(request.gen_kwargs()).value_or(Json::object());
  return !eval::token_limit_keys(eval::with_defaults_applied(kwargs)).empty();
}

void record_token_limit(const pb::ModelPin& model, Json& config) {
  const uint32_t limit = model.generation().max_tokens();
  if (limit == 0 || !get_or_null(config, "generation_kwargs").is_object()) return;
  config["generation_kwargs"]["max_gen_toks"] = limit;
}

}  // namespace muster::wire
