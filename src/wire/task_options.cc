#include "wire/task_options.h"

#include <algorithm>

#include "base/printable.h"
#include "wire/most_asked.h"
#include "wire/route.h"

namespace muster::wire {
namespace {

template <typename Predicate>
bool any_built_in_task(const pb::JobRequest& request, Predicate holds) {
  return route_of(request).is_built_in() &&
         std::any_of(request.tasks().begin(), request.tasks().end(), [&](const std::string& name) {
           const auto task = eval::find_task(name);
           return task && holds(**task);
         });
}

}  // namespace

pb::RequestKind kind_of_output(eval::Output output) {
  if (output == eval::Output::kGenerate) return pb::REQUEST_KIND_GENERATE;
  return output == eval::Output::kRolling ? pb::REQUEST_KIND_ROLLING
                                          : pb::REQUEST_KIND_LOGLIKELIHOOD;
}

eval::TaskOptions task_options(const pb::JobRequest& request) {
  eval::TaskOptions options{.default_fewshot = request.default_fewshot(),
                            .gen_kwargs = request.gen_kwargs()};
  if (request.has_limit()) options.limit = request.limit();
  if (request.has_subset()) options.subset = request.subset();
  if (request.has_num_fewshot()) options.num_fewshot = request.num_fewshot();
  if (request.has_fewshot_seed()) options.fewshot_seed = request.fewshot_seed();
  if (request.has_sampling_seed()) options.sampling_seed = request.sampling_seed();
  options.task_fewshot = eval::shots_by_task(named_shots(request).value_or(eval::NamedShots()));
  return options;
}

Result<eval::NamedShots> named_shots(const pb::JobRequest& request) {
  constexpr size_t kMaxNames = 64;
  const std::string& text = request.task_fewshot();
  if (text.empty()) return eval::NamedShots();
  const Json named = parse_json(text, text.size()).value_or(Json());
  const auto is_count = [](const Json& value) {
    return value.is_number_integer() && value >= 0 && value <= kMostShots;
  };
  if (named.is_object() && named.size() <= kMaxNames &&
      std::all_of(named.begin(), named.end(), is_count))
    return named.get<eval::NamedShots>();
  return fail(Code::kInvalidArgument,
              "at most 64 tasks or groups can have their own number of examples, each 0 to 100");
}

Error unselected_shots_error(const std::string& name) {
  return {Code::kInvalidArgument,
          "--num_fewshot names '" + printable(name) +
              "', which --tasks does not select; correct or remove the name"};
}

Status check_fewshot(const pb::JobRequest& request) {
  if (request.num_fewshot() < 0 || request.num_fewshot() > kMostShots)
    return fail(Code::kInvalidArgument, "--num_fewshot must be 0 to 100");
  MUSTER_TRY(const eval::NamedShots named, named_shots(request));
  if (!route_of(request).is_built_in()) return {};
  const std::vector<std::string> names(request.tasks().begin(), request.tasks().end());
  for (const auto& [name, shots] : named) {
    if (!eval::selects_any(name, names)) return fail(unselected_shots_error(name));
  }
  const eval::TaskOptions options = task_options(request);
  for (const eval::Task& task : eval::tasks()) {
    if (std::ranges::count(names, task.name) > 0)
      MUSTER_TRY_STATUS(eval::resolve_fewshot(task, options));
  }
  return {};
}

std::string fewshot_text(const pb::JobRequest& request) {
  std::string text;
  for (const auto& [name, shots] : named_shots(request).value_or(eval::NamedShots()))
    text.append(",").append(name).append("=").append(std::to_string(shots));
  if (request.has_num_fewshot()) text.append(",").append(std::to_string(request.num_fewshot()));
  return text.empty() ? text : text.substr(1);
}

std::optional<bool> enables_thinking(const pb::JobRequest& request) {
  const std::string& text = request.lm_eval().template_args();
  const auto value = get_bool(parse_json(text, text.size()).value_or(Json()), "enable_thinking");
  return value ? std::optional(*value) : std::nullopt;
}

bool has_chat_task(const pb::JobRequest& request) {
  return route_of(request).uses_lm_eval &&
         std::any_of(request.tasks().begin(), request.tasks().end(), eval::is_chat_task);
}

void apply_task_set(const eval::TaskSet& set, GivenSettings given, pb::JobRequest& request) {
  if (set.subset > 0 && !given.limit && !request.has_subset()) request.set_subset(set.subset);
  if (!set.is_chat) return;
  request.mutable_lm_eval()->set_apply_chat_template(true);
  request.mutable_lm_eval()->set_single_sample(given.one_sample);
}

bool needs_data(const pb::JobRequest& request) {
  const eval::TaskOptions options = task_options(request);
  return any_built_in_task(
      request, [&](const eval::Task& task) { return !eval::needed_splits(task, options).empty(); });
}

bool has_kind(const pb::JobRequest& request, pb::RequestKind kind) {
  if (!route_of(request).is_built_in()) {
    return std::find(request.kinds().begin(), request.kinds().end(), kind) != request.kinds().end();
  }
  return any_built_in_task(
      request, [&](const eval::Task& task) { return kind_of_output(task.scoring.output) == kind; });
}

Status check_can_generate(const pb::ModelPin& model, bool samples) {
  const pb::ObstacleScope scope = model.obstacle_scope();
  if (model.generation_obstacle().empty() || scope == pb::OBSTACLE_SCOPE_NOTHING) return {};
  if (scope == pb::OBSTACLE_SCOPE_SAMPLING) {
    if (!samples) return {};
    return fail(
        Code::kUnsupported,
        "the pool cannot sample with this model: " + model.generation_obstacle() +
            "; pass --gen_kwargs do_sample=False, or remove the setting from a copy of the model");
  }
  return fail(Code::kUnsupported,
              "the pool cannot generate text with this model's generation_config.json: " +
                  model.generation_obstacle());
}

bool needs_bundle(const pb::JobRequest& request) {
  return any_built_in_task(request, [](const eval::Task& task) { return task.is_bundled; });
}

}  // namespace muster::wire
