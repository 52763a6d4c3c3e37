#include "web/json/score_json.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "eval/metric.h"
#include "results/comparison/run_comparison.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "web/json/task_facts.h"
#include "wire/model/hidden_paths.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/group_scores.h"
#include "wire/results/item_marks.h"
#include "wire/results/metric_traits.h"
#include "wire/results/notes.h"
#include "wire/results/subset_score.h"
#include "wire/route.h"

namespace muster::web {
namespace {

// The main metric, or else the first. The task has metrics.
const pb::Metric& leading_metric(const pb::TaskResult& task) {
  const pb::Metric* main = wire::main_metric(task);
  return main != nullptr ? *main : task.metrics(0);
}

Json score_json(const pb::JobRow& run, const pb::TaskResult& task, const pb::Metric& value) {
  const pb::MetricTraits traits = wire::traits_of(task.task(), value);
  const wire::MetricName name = wire::split_metric_name(value.name());
  const wire::Route route = wire::route_of(run.request(), task);
  Json score{{"task", task.task()},
             {"metric", name.metric},
             {"filter", name.filter},
             {"shots", task.num_fewshot()},
             {"main", value.name() == leading_metric(task).name()},
             {"higher_is_better", !traits.lower_is_better()},
             {"is_proportion", traits.is_proportion()},
             {"value", finite(value.value())},
             {"stderr", value.has_stderr() ? finite(value.stderr()) : Json(nullptr)},
             {"interval", interval_json(interval_of(task, value))},
             {"chance", route.is_upload() ? Json(nullptr) : chance_json(task.task(), traits)},
             {"n", wire::document_count(task)},
             {"documents", task.documents()},
             {"votes", task.least_votes()},
             {"votes_wanted", task.wanted_votes()},
             {"items_below", task.items_below()},
             {"classes", task.numeric_classes()},
             {"rank", nullptr},
             {"note", wire::whole_note(task)}};
  if (wire::is_subset(task)) score["subset"] = true;
  if (route.is_upload()) score["uploaded"] = true;
  if (route.is_reported) score["reported"] = true;
  if (const Json settings = results::score_settings(run, task); !settings.empty()) {
    score["settings"] = {{"id", results::settings_id(settings)},
                         {"label", results::describe_settings(settings)}};
  }
  if (task.provisional()) score["provisional"] = true;
  if (wire::has_outdated_rules(value))
    score["not_ranked"] = "Earlier rules read the answers. Repeat the command to score them again.";
  if (run.has_partial() && !run.has_result()) score["not_ranked"] = "The run is not done.";
  if (const std::string why = why_not_ranked(run, task); !why.empty()) score["not_ranked"] = why;
  return score;
}

Json first_documents_json(const pb::JobRow& run, pb::TaskResult task, pb::Metric metric,
                          std::string_view marks, const std::vector<double>& values) {
  const int64_t items = std::ssize(values) * wire::items_per_document(task);
  const int64_t below = std::ranges::count_if(
      marks.substr(0, static_cast<size_t>(items)),
      [](char one) { return (wire::marks_of(one) & wire::item_mark::kBelow) != 0; });
  metric.set_value(eval::mean(values));
  metric.clear_stderr();
  if (const auto error = eval::mean_stderr(values)) metric.set_stderr(*error);
  task.set_items(items);
  task.set_evaluated_documents(std::ssize(values));
  task.set_items_below(below);
  if (below == 0) task.set_least_votes(std::max(task.least_votes(), task.wanted_votes()));
  return score_json(run, task, metric);
}

}  // namespace

Json finite(double value) { return std::isfinite(value) ? Json(value) : Json(nullptr); }

void add_interval(const std::optional<ScoreInterval>& interval, JsonText& text) {
  if (!interval) return text.add(nullptr);
  text.open('{');
  text.add("low", interval->wide.low);
  text.add("high", interval->wide.high);
  text.add("low_50", interval->narrow.low);
  text.add("high_50", interval->narrow.high);
  text.add("method", interval->is_wilson ? "wilson" : "normal");
  text.close('}');
}

Json interval_json(const std::optional<ScoreInterval>& interval) {
  JsonText text;
  add_interval(interval, text);
  return text.json();
}

void add_rank(const std::optional<eval::RankRange>& rank, int64_t of, JsonText& text) {
  if (!rank) return text.add(nullptr);
  text.open('{');
  text.add("best", rank->best);
  text.add("worst", rank->worst);
  text.add("of", of);
  text.close('}');
}

Json rank_json(const std::optional<eval::RankRange>& rank, int64_t of) {
  JsonText text;
  add_rank(rank, of, text);
  return text.json();
}

Json chance_json(const std::string& task, const pb::MetricTraits& traits) {
  const TaskFacts* facts = traits.is_proportion() ? task_facts(task) : nullptr;
  return facts != nullptr ? Json(facts->chance) : Json(nullptr);
}

Json scores_json(const pb::JobRow& run, const pb::TaskResult& task) {
  Json scores = Json::array();
  for (const pb::Metric& metric : task.metrics()) scores.push_back(score_json(run, task, metric));
  return scores;
}

Json main_score_json(const pb::JobRow& run, const pb::TaskResult& task) {
  return task.metrics().empty() ? Json(nullptr) : noted_score_json(run, task, leading_metric(task));
}

Json main_score_json(const pb::JobRow& run, const pb::TaskResult& task, const std::string& marks,
                     size_t documents) {
  auto values = results::values_from_marks(task, marks).value_or(std::vector<double>());
  if (documents == 0 || values.size() < documents) return nullptr;
  values.resize(documents);
  return noted_score_json(run, task, leading_metric(task), marks, values);
}

Json noted_score_json(const pb::JobRow& run, const pb::TaskResult& task, const pb::Metric& metric,
                      const std::string& marks, const std::vector<double>& values) {
  Json score = values.empty() ? score_json(run, task, metric)
                              : first_documents_json(run, task, metric, marks, values);
  if (const auto notes = results::score_notes(run, task); !notes.empty()) {
    score["notes"] = notes;
    score["has_warnings"] = !results::score_warnings(run, task).empty();
  }
  return score;
}

Json listed_score_json(const pb::JobRow& run, const pb::TaskResult& task) {
  Json score = main_score_json(run, task);
  score["note"] = wire::public_message(wire::whole_note(task), run);
  for (const auto& [key, own] : {std::pair("muster_acc", wire::scorer_metric(task.metrics())),
                                 std::pair("muster_chrf", wire::overlap_metric(task.metrics()))}) {
    if (own == nullptr) continue;
    const wire::MetricName name = wire::split_metric_name(own->name());
    score[key] = {
        {"metric", name.metric}, {"filter", name.filter}, {"value", finite(own->value())}};
  }
  return score;
}

Json main_scores_json(const pb::JobRow& run) {
  Json scores = Json::array();
  if (!wire::route_of(run).is_rankable) return scores;
  for (const pb::TaskResult& task : wire::outermost_scores(run.result()))
    scores.push_back(listed_score_json(run, task));
  return scores;
}

}  // namespace muster::web
