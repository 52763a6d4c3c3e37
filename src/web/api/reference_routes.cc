#include <algorithm>
#include <string>

#include "eval/tasks/lm_eval_names.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/submitted_settings.h"
#include "web/board/board_view.h"
#include "web/board/catalog.h"
#include "web/http/json_reply.h"
#include "web/json/task_facts.h"
#include "web/pages/pages.h"
#include "web/request/parameters.h"

namespace muster::web {
namespace {

Json metrics_json(const std::string& name) {
  Json metrics = Json::array();
  for (const eval::Metric& metric : catalog_metrics(name)) {
    metrics.push_back({{"metric", metric.name},
                       {"filter", metric.filter.name},
                       {"higher_is_better", metric.higher_is_better()},
                       {"is_proportion", metric.is_proportion()},
                       {"main", metric.is_main}});
  }
  return metrics;
}

int64_t models_with_results(const Board& board, const std::string& name) {
  int64_t models = 0;
  for (const auto& [column, count] : columns_of(board, name)) models = std::max(models, count);
  return models;
}

Json group_json(const Board& board, const eval::Group& group) {
  return {{"group", group.name},
          {"children", group.children},
          {"documents", catalog_documents(group.name)},
          {"metrics", metrics_json(group.name)},
          {"results", models_with_results(board, group.name)}};
}

Json task_json(const Board& board, const eval::Task& task) {
  const TaskFacts* facts = task_facts(task.name);
  return {{"task", task.name},
          {"title", task.summary},
          {"version", task.version},
          {"documents", task.documents},
          {"shots", task.default_fewshot},
          {"shots_fixed", task.fewshot_fixed},
          {"requests", facts != nullptr && !facts->requests.empty() ? Json(facts->requests.back())
                                                                    : Json(nullptr)},
          {"output_type", eval::to_string(task.scoring.output)},
          {"metrics", metrics_json(task.name)},
          {"chance", facts != nullptr ? Json(facts->chance) : Json(nullptr)},
          {"data", task.dataset_path},
          {"is_public", true},
          {"results", models_with_results(board, task.name)}};
}

Answer list_tasks(const ApiSources& sources, const Request& request) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  Json items = Json::array(), groups = Json::array(), others = Json::array();
  sources.boards.of(viewer_or_visitor(sources, request)).with([&](const Board& board) {
    for (const eval::Task& task : eval::tasks()) items.push_back(task_json(board, task));
    for (const eval::Group& group : eval::groups()) groups.push_back(group_json(board, group));
    for (const auto& [name, other] : board.other_tasks()) {
      others.push_back({{"name", name},
                        {"children", other.children},
                        {"documents", other.documents},
                        {"results", models_with_results(board, name)}});
    }
  });
  std::sort(items.begin(), items.end(),
            [](const Json& a, const Json& b) { return a["task"] < b["task"]; });
  Json sets = Json::array();
  for (const eval::TaskSet& set : eval::task_sets()) {
    sets.push_back({{"name", set.name},
                    {"title", set.summary},
                    {"tasks", set.tasks},
                    {"needs_lm_eval", set.is_chat}});
  }
  Reply reply = json_reply({{"items", std::move(items)},
                            {"groups", std::move(groups)},
                            {"sets", std::move(sets)},
                            {"others", std::move(others)},
                            {"has_lm_eval", has_lm_eval(sources)}});
  set_tag(request, reply);
  return reply;
}

bool is_built_in_name(const std::string& name) {
  return eval::find_group(name) != nullptr ||
         std::ranges::count(eval::tasks(), name, &eval::Task::name) > 0;
}

Answer search_lm_eval_tasks(const Request& request) {
  Parameters parameters(request, {"q", "limit"});
  const auto word = parameters.text("q", kMostText);
  if (!word) parameters.refuse("q", "This parameter is required. Give a part of a task's name.");
  const auto most = static_cast<size_t>(page_size(parameters));
  MUSTER_ANSWER_CHECK(parameters);
  Json items = Json::array();
  int64_t matching = 0;
  for (const auto& [name, kind] : eval::search_lm_eval_names(*word)) {
    if (is_built_in_name(std::string(name))) continue;
    ++matching;
    if (items.size() < most) items.push_back({{"name", name}, {"kind", kind}});
  }
  Reply reply = json_reply({{"items", std::move(items)}, {"matching", matching}});
  set_tag(request, reply);
  return reply;
}

Answer list_problems(const Request& request) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  Reply reply = json_reply(problem_kinds());
  set_tag(request, reply);
  return reply;
}

Answer tell_description(const Request& request) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  Reply reply{.type = "application/json",
              .body = std::make_shared<const std::string>(api_description())};
  set_tag(request, reply);
  return reply;
}

}  // namespace

void add_reference_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/tasks",
             [=](const Request& request, const Captured&) { return list_tasks(sources, request); });
  routes.add("GET", "/tasks/lm-eval",
             [](const Request& request, const Captured&) { return search_lm_eval_tasks(request); });
  routes.add("GET", "/problems",
             [](const Request& request, const Captured&) { return list_problems(request); });
  routes.add("GET", "/openapi.json",
             [](const Request& request, const Captured&) { return tell_description(request); });
}

}  // namespace muster::web
