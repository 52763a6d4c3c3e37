#include "web/json/generation_json.h"

#include <algorithm>
#include "eval/tasks/evaluate.h"
#include "results/item_scores.h"
#include "web/json/score_json.h"
#include "wire/pages/item_requests.h"
#include "wire/results/metric_traits.h"

namespace muster::web {
namespace {

const pb::Response* generation_in(const ItemView& item) {
  const bool is_there = item.result != nullptr && item.result->responses_size() == 1;
  return is_there ? &item.result->responses(0) : nullptr;
}

// Without the question, only a text that finished thinking shows that it thought.
bool has_thinking(const ItemView& item, const pb::Response& response) {
  return item.question ? eval::separates_thinking(item.question->generation())
                       : response.has_answer_offset();
}

eval::ThinkingAndAnswer parts_of(const ItemView& item) {
  const eval::Response response = wire::to_responses(item.result->responses()).front();
  return item.question ? eval::split_thinking(item.question->generation(), response)
                       : eval::split_thinking(response);
}

bool has_finished_thinking(const ItemView& item) {
  return !item.question ||
         !eval::has_unfinished_thinking(item.question->generation(),
                                        wire::to_responses(item.result->responses()).front());
}

// One entry per filter that extracts an answer, judged by the main metric's counterpart.
Json filters_json(const ItemView& item, const std::string& text) {
  Json filters = Json::array();
  const std::vector<ItemMetric> metrics = item_metrics(item);
  const auto main = std::find_if(metrics.begin(), metrics.end(),
                                 [](const ItemMetric& one) { return one.is_main; });
  for (const ItemMetric& one : metrics) {
    if (one.metric != (main == metrics.end() ? metrics.front() : *main).metric) continue;
    const auto answer =
        results::filter_answer(*item.scoring, *item.task, *item.result, one.filter, text);
    if (!answer) continue;
    filters.push_back({{"filter", one.filter},
                       {"text", *answer},
                       {"right", one.value == 1},
                       {"main", one.is_main}});
  }
  return filters;
}

}  // namespace

std::optional<std::string> generated_text(const ItemView& item) {
  const pb::Response* response = generation_in(item);
  if (response == nullptr || item.text == TextStatus::kPrivate) return std::nullopt;
  return item.question ? item.row.response : parts_of(item).answer;
}

std::string generated_thinking(const ItemView& item) {
  if (generation_in(item) == nullptr || item.text == TextStatus::kPrivate) return "";
  return parts_of(item).thinking;
}

std::optional<std::string> extracted_answer(const ItemView& item) {
  auto text = generated_text(item);
  // Without the question the stop strings are unknown, and the filter might take other text.
  if (!text || !item.question) return text;
  std::string filter;
  if (const pb::Metric* main = wire::main_metric(*item.task))
    filter = wire::split_metric_name(main->name()).filter;
  if (const eval::Metric* main = item.scoring->main()) filter = main->filter.name;
  return results::filter_answer(*item.scoring, *item.task, *item.result, filter, *text)
      .value_or(*text);
}

Json ending_json(const ItemView& item) {
  const pb::Response* response = generation_in(item);
  if (response == nullptr) return Json::object();
  Json json{{"tokens", response->tokens()}};
  if (response->ending() == pb::ENDING_END_TOKEN) json["ending"] = "end_token";
  if (response->ending() == pb::ENDING_STOP_STRING) json["ending"] = "stop_string";
  if (response->ending() == pb::ENDING_LIMIT) json["ending"] = "limit";
  if (has_thinking(item, *response)) json["finished_thinking"] = has_finished_thinking(item);
  return json;
}

Json generation_json(const ItemView& item) {
  const pb::Response* response = generation_in(item);
  if (response == nullptr) return nullptr;
  const auto text = generated_text(item);
  Json json{{"text", text ? Json(*text) : Json(nullptr)},
            {"cut_off", text ? parts_of(item).answer.substr(text->size()) : ""},
            {"loglikelihood", finite(response->loglikelihood())},
            {"max_tokens", nullptr},
            {"until", Json::array()},
            {"filters", Json::array()}};
  json.update(ending_json(item));
  if (std::string thinking = generated_thinking(item); !thinking.empty())
    json["thinking"] = std::move(thinking);
  if (!text || !item.question) return json;
  json["max_tokens"] = item.question->generation().max_tokens;
  json["until"] = item.question->generation().until;
  json["filters"] = filters_json(item, *text);
  return json;
}

}  // namespace muster::web
