#include "sim/world/stand_in_tasks.h"

#include "eval/tasks/task.h"
#include "sim/world/stand_in_long_text.h"
#include "sim/world/stand_in_text.h"

namespace muster::sim {
namespace {

constexpr double kLarge = 1000;  // More than any task here has: items of a job that is large.
constexpr size_t kLargeContext = 2000;  // Bytes, of each of those.
// The engine takes as long for any item, so a job that generates needs items of similar cost.
constexpr size_t kGeneratingContext = 400;
constexpr size_t kLargePromptBytes = 320000;

roles::FrozenTask without_items(const eval::Task& task) {
  return {.task = task.name,
          .version = task.version,
          .documents = task.documents,
          .scoring = choice_scoring()};
}

eval::Kind kind_of(const pb::JobRequest& request) {
  if (request.model().ends_with(kGeneratingModel)) return eval::Kind::kGenerate;
  return request.model().ends_with(kRollingModel) ? eval::Kind::kRolling
                                                  : eval::Kind::kLoglikelihood;
}

eval::Scoring scoring_of(eval::Kind kind) {
  if (kind == eval::Kind::kLoglikelihood) return choice_scoring();
  if (kind == eval::Kind::kGenerate) {
    return {.output = eval::Output::kGenerate,
            .metrics = {
                {.name = "exact_match", .measure = eval::Measure::kExactMatch, .is_main = true}}};
  }
  return {.output = eval::Output::kRolling,
          .metrics = {{.name = "bits_per_byte",
                       .measure = eval::Measure::kLoglikelihood,
                       .aggregation = eval::Aggregation::kBitsPerByte,
                       .is_main = true}}};
}

eval::Item choice_item(int64_t doc, const std::string& text) {
  eval::Item item{.doc_id = doc, .gold = doc % 4};
  for (int choice = 0; choice < 4; ++choice) {
    item.requests.push_back({text, " " + std::to_string(choice)});
    item.lengths.push_back(1 + choice % 2);
  }
  return item;
}

eval::Item rolling_item(int64_t doc, const std::string& text) {
  return {.doc_id = doc,
          .requests = {{"", text, eval::Kind::kRolling}},
          .words = 1,
          .bytes = static_cast<int64_t>(text.size())};
}

// Every other target is what the model generates without rounding.
eval::Item generate_item(int64_t doc, const std::string& text) {
  const Question question{text, "", eval::Kind::kGenerate, {.max_tokens = 6}};
  const std::string target = doc % 2 == 0 ? generate({.exact = true}, question, {}, 0).text() : "?";
  return {.doc_id = doc, .requests = {question}, .target = target};
}

eval::Item item_of(eval::Kind kind, int64_t doc, const std::string& text) {
  if (kind == eval::Kind::kGenerate) return generate_item(doc, text);
  return kind == eval::Kind::kRolling ? rolling_item(doc, text) : choice_item(doc, text);
}

}  // namespace

eval::Scoring choice_scoring() {
  return {.output = eval::Output::kMultipleChoice,
          .metrics = {{.name = "acc", .is_main = true},
                      {.name = "acc_norm_raw", .measure = eval::Measure::kAccuracyPerLength}}};
}

Result<std::shared_ptr<const roles::FrozenTasks>> bundled_tasks(const pb::JobRequest& request) {
  if (kind_of(request) != eval::Kind::kLoglikelihood || request.is_open())
    return stand_in_tasks(request);
  auto tasks = std::make_shared<roles::FrozenTasks>();
  eval::TaskOptions options;
  if (request.has_limit()) options.limit = request.limit();
  for (const std::string& name : request.tasks()) {
    MUSTER_TRY(const eval::Task* task, eval::find_task(name));
    tasks->push_back(without_items(*task));
    MUSTER_TRY(tasks->back().items, eval::build_items(*task, options));
  }
  return tasks;
}

Result<std::shared_ptr<const roles::FrozenTasks>> stand_in_tasks(const pb::JobRequest& request) {
  auto tasks = std::make_shared<roles::FrozenTasks>();
  if (request.is_open()) {
    tasks->push_back({.task = request.tasks(0), .scoring = {.output = eval::Output::kUnscored}});
    return tasks;
  }
  for (const std::string& name : request.tasks()) {
    MUSTER_TRY(const eval::Task* task, eval::find_task(name));
    const eval::Kind kind = tasks->empty() ? kind_of(request) : eval::Kind::kLoglikelihood;
    tasks->push_back(without_items(*task));
    tasks->back().scoring = scoring_of(kind);
    const bool generates = kind_of(request) == eval::Kind::kGenerate;
    const bool large = request.limit() > kLarge;
    const auto count = large ? static_cast<int64_t>(request.limit())
                             : eval::limited(task->documents, request.limit());
    const std::string padding(large ? kLargeContext : generates ? kGeneratingContext : 0, 'x');
    for (int64_t doc = 0; doc < count; ++doc) {
      std::string text = request.model();
      text.append(name).append(std::to_string(doc)).append(padding);
      if (request.model().ends_with(kLargePromptModel)) text.append(kLargePromptBytes, 'x');
      tasks->back().items.push_back(item_of(kind, doc, text));
      if (kind != eval::Kind::kGenerate || !request.model().ends_with(kLongTextModel)) continue;
      tasks->back().items.edit().back().requests.front().generation.max_tokens = kLongTextTokens;
    }
  }
  return tasks;
}

}  // namespace muster::sim
