#include <algorithm>
#include <map>
#include <string>

#include "eval/metric.h"
#include "eval/task.h"
#include "web/api/api.h"
#include "web/api/parameters.h"
#include "web/board/board_view.h"
#include "web/http/json_reply.h"
#include "web/json/task_facts.h"
#include "web/pages/pages.h"

namespace muster::web {
namespace {

Json metric_json(const eval::Task& task, const std::string& name) {
  return {{"metric", name},
          {"filter", "none"},
          {"higher_is_better", true},
          {"is_proportion", is_proportion(name)},
          {"main", name == task.main_metric}};
}

Json metrics_json(const eval::Task& task) {
  Json metrics = Json::array();
  for (const std::string& name : eval::metric_names()) metrics.push_back(metric_json(task, name));
  return metrics;
}

// What a task is, in words; one of which nothing is said goes by its name.
const std::string& title_of(const eval::Task& task) {
  static const std::map<std::string, std::string> titles{
      {"tinyMMLU", "100 MMLU questions, selected to represent the full benchmark"},
      {"tinyHellaswag", "100 HellaSwag items: choose the most plausible ending"}};
  const auto title = titles.find(task.name);
  return title != titles.end() ? title->second : task.name;
}

Json task_json(const Board& board, const eval::Task& task) {
  const TaskFacts* facts = task_facts(task.name);
  int64_t models = 0;
  for (const auto& [column, count] : board.columns()) {
    if (column.task == task.name) models = std::max(models, count);
  }
  return {{"task", task.name},
          {"title", title_of(task)},
          {"version", task.version},
          {"documents", task.documents},
          {"shots", task.default_fewshot},
          {"shots_fixed", task.fewshot_fixed},
          {"requests", facts != nullptr && !facts->requests.empty() ? Json(facts->requests.back())
                                                                    : Json(nullptr)},
          {"output_type", "multiple_choice"},
          {"metrics", metrics_json(task)},
          {"chance", facts != nullptr ? Json(facts->chance) : Json(nullptr)},
          {"data", task.dataset_path},
          {"is_public", true},
          {"results", models}};
}

Answer list_tasks(const ApiSources& sources, const Request& request) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  Json items = Json::array();
  sources.board.with([&](const Board& board) {
    for (const eval::Task& task : eval::tasks()) items.push_back(task_json(board, task));
  });
  Reply reply = json_reply({{"items", std::move(items)}});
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
  routes.add("GET", "/problems",
             [](const Request& request, const Captured&) { return list_problems(request); });
  routes.add("GET", "/openapi.json",
             [](const Request& request, const Captured&) { return tell_description(request); });
}

}  // namespace muster::web
