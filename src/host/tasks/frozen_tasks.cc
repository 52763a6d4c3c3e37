#include "host/tasks/frozen_tasks.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <string>
#include <thread>
#include <tuple>
#include <utility>

#include "base/guarded.h"
#include "eval/bundle.h"
#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"
#include "eval/irt.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_sets.h"
#include "host/tasks/sampled_tasks.h"
#include "wire/generation_limits.h"
#include "wire/model/generation_needs.h"
#include "wire/pages/item_requests.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::host {
namespace {

constexpr int kMaxBuildThreads = 4;  // Each holds the rows of one task.

Result<eval::TaskData> build_named_task(const std::string& name, const eval::TaskOptions& options,
                                        eval::DataSource& source) {
  MUSTER_TRY(const eval::Task* task, eval::find_task(name));
  return eval::build_task(*task, options, source);
}

// lm-eval always passes do_sample, so the model's own value never decides whether text is sampled.
void complete_generation(const eval::Generation& model, eval::Generation& asked) {
  // lm-eval passes its limit as max_length, and transformers prefers the model's max_new_tokens.
  if (model.max_tokens > 0) asked.max_tokens = model.max_tokens;
  if (asked.max_tokens == 0) asked.max_tokens = eval::kDefaultGeneratedTokens;
  for (const uint32_t token : std::exchange(asked.end_tokens, model.end_tokens)) {
    if (std::ranges::count(asked.end_tokens, token) == 0) asked.end_tokens.push_back(token);
  }
  // The template's end of turn is the last, and must stay.
  if (asked.end_tokens.size() > wire::kMaxEndTokens)
    asked.end_tokens.erase(asked.end_tokens.begin(), asked.end_tokens.end() - wire::kMaxEndTokens);
  if (asked.suppressed_tokens.empty()) asked.suppressed_tokens = model.suppressed_tokens;
  const bool samples = asked.do_sample.value_or(asked.temperature.value_or(0) > 0);
  asked.do_sample = samples;
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const double value = setting.get(asked).value_or(setting.get(model).value_or(setting.fallback));
    setting.set(samples || !setting.is_for_sampling ? value : setting.neutral, asked);
  }
  asked = eval::without_idle_extensions(std::move(asked));
  if (samples) return;
  asked.seed = 0;
  asked.repeat = 0;
}

// A GGUF file's recommended sampling applies only to the chat tasks, which ask for the model's own.
eval::Generation generation_defaults_for(const std::string& task, const pb::ModelPin& model) {
  pb::Generation defaults;
  if (eval::is_chat_task(task)) defaults = model.recommended_sampling();
  defaults.MergeFrom(model.generation());
  return wire::from_message(defaults);
}

// The parameters were fitted to whole runs, and those of HellaSwag to runs with examples.
bool can_have_estimate(const roles::FrozenTask& task) {
  if (task.scoring.irt_scenario.empty()) return false;
  if (task.task == "tinyHellaswag" && task.num_fewshot == 0) return false;
  if (task.subset && task.subset->drawn < task.subset->questions) return false;
  return !task.items.empty() && task.items.back().doc_id + 1 == task.documents;
}

}  // namespace

Result<roles::FrozenTasks> freeze_tasks(const pb::JobRow& row, eval::DataSource& source) {
  const eval::TaskOptions options = wire::task_options(row.request());
  const auto& names = row.request().tasks();
  std::vector<Result<eval::TaskData>> built(static_cast<size_t>(names.size()));
  std::atomic<int> next = 0;
  // Tasks start in order, so after a failure all earlier ones are still built.
  const auto build_remaining = [&] {
    for (int index = next++; index < names.size(); index = next++) {
      auto& task = built[static_cast<size_t>(index)];
      task = guarded([&] { return build_named_task(names[index], options, source); });
      if (!task) next = names.size();
    }
  };
  {
    const int cores = static_cast<int>(std::thread::hardware_concurrency());
    std::vector<std::jthread> helpers;
    for (int i = 1; i < std::min({cores, names.size(), kMaxBuildThreads}); ++i) {
      helpers.emplace_back(build_remaining);
    }
    build_remaining();
  }
  roles::FrozenTasks tasks;
  for (auto& task : built) {
    if (!task) return fail(task.error());
    tasks.push_back(*std::move(task));
  }
  MUSTER_TRY_STATUS(apply_thinking_and_repeats(row.request(), tasks));
  return tasks;
}

std::vector<eval::Split> needed_splits(const pb::JobRequest& request) {
  std::vector<eval::Split> splits;
  if (!wire::route_of(request).is_built_in()) return splits;
  const eval::TaskOptions options = wire::task_options(request);
  const auto key = [](const eval::Split& split) {
    return std::tie(split.repository, split.folder, split.name);
  };
  for (const std::string& name : request.tasks()) {
    const auto task = eval::find_task(name);
    if (!task) continue;
    for (const eval::Split& split : eval::needed_splits(**task, options)) {
      const auto is_same = [&](const eval::Split& other) { return key(other) == key(split); };
      if (std::ranges::none_of(splits, is_same)) splits.push_back(split);
    }
  }
  return splits;
}

Status check_bundle_for(const pb::JobRequest& request) {
  if (!wire::needs_bundle(request)) return {};
  const Status bundle = eval::check_bundle();
  if (!bundle) return fail(Code::kTryLater, "on the coordinator, " + bundle.error().message);
  return {};
}

Status apply_generation_defaults(const pb::ModelPin& model, roles::FrozenTasks& tasks) {
  for (roles::FrozenTask& task : tasks) {
    const eval::Generation defaults = generation_defaults_for(task.task, model);
    const eval::ItemList completed = task.items.with_generation(
        [defaults](size_t, eval::Generation& asked) { complete_generation(defaults, asked); });
    for (size_t i = 0; i < completed.size(); i += completed.samples()) {
      const eval::Item item = completed.read(i, eval::Detail::kScoring);
      for (const eval::Request& request : item.requests) {
        if (request.kind != eval::Kind::kGenerate) continue;
        MUSTER_TRY_STATUS(wire::check_can_generate(model, *request.generation.do_sample));
        MUSTER_TRY_STATUS(wire::check_think_end_id(model, request.generation.think_end_id));
        task.items = completed;  // A task that generates nothing keeps its list and its facts.
      }
    }
  }
  return {};
}

void attach_irt(roles::FrozenTasks& tasks, eval::DataSource& source) {
  if (std::ranges::none_of(tasks, can_have_estimate)) return;
  const Result<std::string> file = source.irt_file();
  for (roles::FrozenTask& task : tasks) {
    if (!can_have_estimate(task)) continue;
    const auto parameters = file.and_then([&](const std::string& bytes) {
      return eval::read_irt_parameters(bytes, task.scoring.irt_scenario);
    });
    task.irt = parameters.value_or(nullptr);
    if (!parameters) task.irt_error = parameters.error().message;
  }
}

}  // namespace muster::host
