#include "wire/task_options.h"

#include <algorithm>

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
  if (request.has_num_fewshot()) options.num_fewshot = request.num_fewshot();
  if (request.has_fewshot_seed()) options.fewshot_seed = request.fewshot_seed();
  if (request.has_sampling_seed()) options.sampling_seed = request.sampling_seed();
  return options;
}

std::optional<bool> enables_thinking(const pb::JobRequest& request) {
  const std::string& text = request.lm_eval().template_args();
  const auto value = get_bool(parse_json(text, text.size()).value_or(Json()), "enable_thinking");
  return value ? std::optional(*value) : std::nullopt;
}

bool needs_data(const pb::JobRequest& request) {
  const eval::TaskOptions options = task_options(request);
  return any_built_in_task(
      request, [&](const eval::Task& task) { return !eval::needed_splits(task, options).empty(); });
}

bool needs_pages(const pb::JobRequest& request) {
  return !route_of(request).is_built_in() || needs_data(request);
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
