#include "web/json/item_json.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "base/hex.h"
#include "eval/metric.h"
#include "results/item_scores.h"
#include "web/json/generation_json.h"
#include "web/json/grade_json.h"
#include "web/json/score_json.h"
#include "wire/bounds.h"
#include "wire/pages/item_requests.h"
#include "wire/results/item_marks.h"
#include "wire/results/metric_traits.h"

namespace muster::web {
namespace {

namespace mark = wire::item_mark;

constexpr size_t kMostPrompt = 20'000;  // Characters of it that are told unless all are asked for.

bool has_mark(const ItemView& item, uint32_t which) {
  return item.result != nullptr && (item.result->marks() & which) != 0;
}

bool has_choices(const ItemView& item) {
  if (output_type(*item.scoring) != eval::Output::kMultipleChoice) return false;
  // An item of lm-eval has lengths only if it has a single correct choice.
  return !item.scoring->external ||
         (item.question && item.question->item.lengths.size() == item.question->choices.size());
}

const char* kind_word(const ItemView& item) {
  if (has_choices(item)) return "multiple_choice";
  if (item.kind == eval::Kind::kLoglikelihood) return "loglikelihood";
  return item.kind == eval::Kind::kRolling ? "rolling" : "generate";
}

// Until lm-eval has scored a task, it is not known by which metric it picks.
std::optional<size_t> chosen_of(const ItemView& item) {
  const bool has_metric = item.scoring->main() != nullptr || !item.task->metrics().empty();
  return has_choices(item) && has_metric ? item.row.pick : std::nullopt;
}

Json chosen_label(const ItemView& item) {
  const auto chosen = chosen_of(item);
  return chosen ? Json(choice_label(*chosen)) : Json(nullptr);
}

// How far that one is above the next.
Json margin_of(const ItemView& item) {
  std::vector<double> values = item.row.choice_values;
  if (!chosen_of(item) || values.size() < 2) return nullptr;
  std::partial_sort(values.begin(), values.begin() + 2, values.end(), std::greater<>());
  return finite(values[0] - values[1]);
}

Json right_json(const ItemView& item) {
  const bool is_known = item.result != nullptr && has_right_answers(*item.scoring, *item.task);
  return is_known ? Json(has_mark(item, mark::kRight)) : Json(nullptr);
}

// The generated answer in a line; null for other kinds, and if it is not known.
Json answer_line(const ItemView& item) {
  if (item.kind != eval::Kind::kGenerate) return nullptr;
  const auto answer = extracted_answer(item);
  return answer ? Json(in_a_line(*answer, Question::kMostOption)) : Json(nullptr);
}

// Null unless the item is settled and has a single request.
Json only_loglikelihood(const ItemView& item) {
  if (item.result == nullptr || has_choices(item) || item.result->responses_size() != 1) {
    return nullptr;
  }
  return finite(item.result->responses(0).loglikelihood());
}

size_t characters_in(std::string_view text) {
  return static_cast<size_t>(
      std::count_if(text.begin(), text.end(), [](char byte) { return (byte & 0xC0) != 0x80; }));
}

// The first so many characters.
std::string_view beginning_of(std::string_view text, size_t characters) {
  for (size_t at = 0; at < text.size(); ++at) {
    if ((text[at] & 0xC0) == 0x80) continue;
    if (characters-- == 0) return text.substr(0, at);
  }
  return text;
}

// What a choice that is its letter alone stands for, as far as a line has room for it; empty: it is
// none.
std::string stood_for(const ItemView& item, size_t index) {
  const bool is_letter = item.question != nullptr && has_choices(item) &&
                         item.question->choices[index] == " " + choice_label(index);
  return is_letter ? item.question->options[index] : "";
}

Json choice_json(const ItemView& item, size_t index) {
  const bool is_settled = item.result != nullptr;
  const pb::Response response =
      is_settled ? item.result->responses(static_cast<int>(index)) : pb::Response();
  const auto if_settled = [&](Json value) { return is_settled ? std::move(value) : Json(nullptr); };
  Json json{{"label", choice_label(index)},
            {"text", item.question != nullptr ? item.question->choices[index] : ""},
            {"loglikelihood", if_settled(response.loglikelihood())},
            {"tokens", if_settled(response.tokens())},
            {"is_greedy", if_settled(response.is_greedy())},
            {"margin", if_settled(response.margin())},
            {"gold", std::ranges::count(item.row.right_choices, index) > 0},
            {"chosen", chosen_of(item) == index}};
  if (const std::string text = stood_for(item, index); !text.empty()) json["stands_for"] = text;
  if (item.question && !item.question->contexts.empty()) {
    if (const auto& context = item.question->contexts[index]) json["context"] = *context;
  }
  if (has_choices(item) && item.row.is_by_length)
    json["per_character"] = item.row.pick ? finite(item.row.choice_values[index]) : Json(nullptr);
  return json;
}

const char* verdict_of(const pb::ItemVote& vote) {
  if (!vote.agrees()) return "disagrees";
  return vote.gave_value() ? "value" : vote.late() ? "late" : "agrees";
}

Json vote_json(const pb::ItemResult& result, const pb::ItemVote& vote) {
  Json values = Json::array();
  for (const double value : vote.loglikelihoods()) values.push_back(value);
  if (vote.same_bits()) {
    for (const pb::Response& response : result.responses()) {
      values.push_back(response.loglikelihood());
    }
  }
  Json json{{"machine", vote.machine()},
            {"class", vote.numeric_class()},
            {"verdict", verdict_of(vote)},
            {"charged", vote.charged()},
            {"same_bits", vote.same_bits()},
            {"difference", std::isfinite(vote.difference()) ? vote.difference() : 0.0},
            {"allowed", vote.allowed() > 0 ? Json(vote.allowed()) : Json(nullptr)},
            {"loglikelihoods", std::move(values)}};
  if (vote.has_first_different_token()) {
    json["first_different_token"] = vote.first_different_token();
  }
  return json;
}

// Its value under each metric of the scoring. Empty if it is not settled or they are not known.
std::vector<double> metric_values(const ItemView& item) {
  if (item.result == nullptr) return {};
  const auto& stored = item.result->values();
  if (const auto count = std::ssize(item.scoring->metrics); stored.size() >= count) {
    return {stored.begin(), stored.begin() + count};  // Those of muster's metric follow.
  }
  // Runs of release 1 stored no values. Their items are multiple choice, from the bundle.
  if (!item.question || !item.question->digest) return {};
  return results::item_values(*item.scoring, item.question->item, *item.result);
}

Json item_metrics_json(const ItemView& item) {
  Json metrics = Json::array();
  for (const ItemMetric& one : item_metrics(item)) {
    metrics.push_back(
        {{"metric", one.metric}, {"filter", one.filter}, {"value", finite(one.value)}});
  }
  return metrics;
}

void add_sample_place(const ItemView& item, Json& json) {
  if (item.samples <= 1) return;
  json["sample"] = {{"document", item.number / item.samples},
                    {"index", item.number % item.samples},
                    {"count", item.samples}};
}

// The turns of one conversation often have the same question, so a row says which turn it is.
void add_turn(const ItemView& item, Json& json) {
  if (!item.question || item.question->item.messages.empty()) return;
  if (item.question->item.parent) json["parent"] = *item.question->item.parent;
  const Json& last = item.question->item.messages.back();
  if (last.at("role") != "tool") return;
  json["tool_result"] = in_a_line(last.at("content").get<std::string>(), Question::kMostOption);
}

std::string question_line(const ItemView& item) {
  constexpr size_t kRoomForEllipses = 8;
  return in_a_line(item.row.listed.within(Question::kMostBegin - kRoomForEllipses),
                   Question::kMostBegin);
}

size_t choices_in(const ItemView& item) {
  if (item.result != nullptr) return static_cast<size_t>(item.result->responses_size());
  return item.question != nullptr ? item.question->choices.size() : 0;
}

void add_prompt(const ItemView& item, bool whole, Json& json) {
  std::string_view prompt;  // No conditional: its temporary would be gone.
  if (item.question != nullptr) prompt = item.question->prompt;
  const size_t examples = item.question != nullptr ? item.question->examples : 0;
  json["prompt"] = std::string(whole ? prompt : beginning_of(prompt, kMostPrompt));
  json["prompt_characters"] = characters_in(prompt);
  json["fewshot_characters"] = characters_in(prompt.substr(0, examples));
  json["asked_elsewhere"] = item.text == TextStatus::kOtherRelease;
  json["text_status"] = to_string(item.text);
}

Json digest_json(const ItemView& item) {
  if (!item.question) return nullptr;
  if (const auto& digest = item.question->digest) return digest->hex();
  const bool is_stored = item.result != nullptr && !item.result->request_digest().empty();
  return is_stored ? Json(to_hex(item.result->request_digest())) : Json(nullptr);
}

// Adds what was asked after the prompt and what was answered, in the form of the item's kind.
void add_requests(const ItemView& item, Json& json) {
  json["choices"] = Json::array();
  const Question* question = item.question.get();
  if (question != nullptr && !question->doc.empty()) json["document"] = question->doc;
  if (question != nullptr && !question->item.messages.empty())
    json["messages"] = question->item.messages;
  if (question != nullptr && question->item.parent) json["parent"] = *question->item.parent;
  const bool is_unscored = item.scoring->output == eval::Output::kUnscored;
  const bool is_generated = item.kind == eval::Kind::kGenerate;
  if (question != nullptr && !question->item.target.empty() &&
      (is_generated || (is_unscored && !has_choices(item)))) {
    json["target"] = question->item.target;
  }
  if (is_generated) {
    json["generation"] = generation_json(item);
    return;
  }
  Json& requests = json[has_choices(item) ? "choices" : "continuations"] = Json::array();
  for (size_t i = 0; i < choices_in(item); ++i) requests.push_back(choice_json(item, i));
  if (question != nullptr && question->item.words > 0 && question->item.bytes > 0) {
    json["text_size"] = {{"words", question->item.words}, {"bytes", question->item.bytes}};
  }
}

}  // namespace

results::AnswerRow answer_row_of(const ItemView& item) {
  const pb::ItemResult& answer =
      item.result != nullptr ? *item.result : pb::ItemResult::default_instance();
  if (item.question && !item.question->item.requests.empty())
    return results::answer_row(*item.scoring, *item.task, item.question->item, answer, "");
  eval::Item blank;
  blank.requests.resize(static_cast<size_t>(std::max(1, answer.responses_size())));
  blank.requests.front().kind = item.kind;
  return results::answer_row(*item.scoring, *item.task, blank, answer, "");
}

std::vector<ItemMetric> item_metrics(const ItemView& item) {
  std::vector<ItemMetric> metrics;
  if (item.result == nullptr) return metrics;
  const bool are_all_stored = results::has_stored_metrics(*item.scoring, *item.task);
  const std::vector<double> values = are_all_stored ? std::vector<double>() : metric_values(item);
  for (size_t i = 0; i < values.size(); ++i) {
    const eval::Metric& metric = item.scoring->metrics[i];
    if (metric.aggregation != eval::Aggregation::kMean) continue;
    metrics.push_back({metric.name, metric.filter.name, values[i], metric.is_main});
  }
  for (const pb::Metric& metric : item.task->metrics()) {
    const auto value = results::stored_value(metric, *item.result);
    const bool is_perplexity = metric.traits().lower_is_better() && !metric.traits().is_mean();
    if (!value || is_perplexity || !(are_all_stored || metric.traits().is_of_scorer())) continue;
    const wire::MetricName name = wire::split_metric_name(metric.name());
    metrics.push_back({name.metric, name.filter, *value, metric.traits().is_main()});
  }
  return metrics;
}

Json target_line(const ItemView& item) {
  if (!item.question || item.kind == eval::Kind::kRolling) return nullptr;
  std::string text;
  if (has_choices(item)) {
    if (!gold_label(item).is_null()) return nullptr;
    for (const size_t index : item.row.right_choices)
      text.append(text.empty() ? "" : ", ").append(choice_label(index));
  } else {
    // A worked solution ends with its result.
    text = item.row.raw_target;
    text.erase(text.find_last_not_of('\n') + 1);
    text.erase(0, text.rfind('\n') + 1);
  }
  return text.empty() ? Json(nullptr) : Json(in_a_line(std::move(text), Question::kMostOption));
}

Json gold_label(const ItemView& item) {
  if (item.row.right_choices.empty() || !item.question->item.labels.empty()) return nullptr;
  return choice_label(item.row.right_choices.front());
}

Json question_lines_json(const ItemView& item) {
  if (!item.question) return {{"question", ""}};
  if (item.question->whole_begins.empty()) return {{"question", question_line(item)}};
  return {{"question", item.question->whole_begins}, {"question_text", question_line(item)}};
}

Json vote_count_json(const ItemView& item) {
  Json count{{"agree", 0},
             {"wanted", item.wanted},
             {"disagree", 0},
             {"same_bits", true},
             {"trusted_alone", has_mark(item, mark::kTrustedAlone)}};
  if (item.result == nullptr) return count;
  if (item.result->has_reused_from()) {
    count.update(
        {{"agree", item.result->reused_from().votes()}, {"same_bits", false}, {"reused", true}});
    return count;
  }
  int64_t agree = 0, disagree = 0;
  for (const pb::ItemVote& vote : item.result->votes()) {
    if (vote.agrees() && vote.late()) continue;  // It counted for nothing.
    vote.agrees() ? ++agree : ++disagree;
    if (vote.agrees() && !vote.same_bits()) count["same_bits"] = false;
  }
  if (item.result->segment_votes() > 0) agree = item.result->segment_votes();
  count["agree"] = agree;
  count["disagree"] = disagree;
  return count;
}

Json item_row_json(const ItemView& item) {
  Json json{{"number", item.number},
            {"subject", item.question != nullptr ? item.question->subject : ""},
            {"question", ""},
            {"kind", kind_word(item)},
            {"settled", item.result != nullptr},
            {"target", target_line(item)},
            {"answer", answer_line(item)},
            {"loglikelihood", only_loglikelihood(item)},
            {"gold", gold_label(item)},
            {"chosen", chosen_label(item)},
            {"right", right_json(item)},
            {"margin", margin_of(item)},
            {"tie", has_mark(item, mark::kTie)},
            {"votes", vote_count_json(item)}};
  json.update(question_lines_json(item));
  add_sample_place(item, json);
  add_turn(item, json);
  if (item.failure) json["failure"] = *item.failure;
  if (item.kind == eval::Kind::kGenerate) json.update(ending_json(item));
  if (Json grade = grade_json(item, false); !grade.is_null()) json["grade"] = std::move(grade);
  return json;
}

Json item_json(const ItemView& item, bool whole) {
  Json json{{"number", item.number},
            {"subject", item.question != nullptr ? item.question->subject : ""},
            {"output_type", eval::to_string(output_type(*item.scoring))},
            {"kind", kind_word(item)},
            {"settled", item.result != nullptr},
            {"settled_at_ms", item.result != nullptr ? Json(item.settled_at_ms) : Json(nullptr)},
            {"digest", digest_json(item)},
            {"right", right_json(item)},
            {"margin", margin_of(item)},
            {"tie", has_mark(item, mark::kTie)},
            {"metrics", item_metrics_json(item)},
            {"vote_count", vote_count_json(item)}};
  add_sample_place(item, json);
  if (item.failure) json["failure"] = *item.failure;
  if (item.scoring->external) json["scored_by"] = item.task->reported() ? "submitter" : "lm_eval";
  add_prompt(item, whole, json);
  add_requests(item, json);
  if (Json grade = grade_json(item, true); !grade.is_null()) json["grade"] = std::move(grade);
  json["votes"] = Json::array();
  if (item.result == nullptr) return json;
  for (const pb::ItemVote& vote : item.result->votes()) {
    json["votes"].push_back(vote_json(*item.result, vote));
  }
  return json;
}

Json settled_item_json(const ItemView& item) {
  if (gold_label(item).is_null() || !item.question->contexts.empty()) return nullptr;
  Json choices = Json::array();
  for (const pb::Response& response : item.result->responses()) {
    const size_t index = choices.size();
    choices.push_back({{"label", choice_label(index)},
                       {"text", item.question->options[index]},
                       {"loglikelihood", response.loglikelihood()}});
  }
  const auto chosen = chosen_of(item);
  return {{"number", item.number},
          {"question", question_line(item)},
          {"choices", std::move(choices)},
          {"chosen", chosen ? Json(*chosen) : Json(nullptr)},
          {"gold", item.row.right_choices.front()},
          {"votes", vote_count_json(item)},
          {"at_ms", item.settled_at_ms}};
}

Json compare_answer_json(const ItemView& item) {
  Json json{{"chosen", chosen_label(item)},
            {"answer", answer_line(item)},
            {"right", has_mark(item, mark::kRight)},
            {"loglikelihood", only_loglikelihood(item)},
            {"margin", margin_of(item)},
            {"disagreed", has_mark(item, mark::kDisagreed)}};
  if (const auto chosen = chosen_of(item)) {
    json["loglikelihood"] = item.result->responses(static_cast<int>(*chosen)).loglikelihood();
    if (item.question) json["chosen_text"] = item.question->options[*chosen];
  }
  return json;
}

}  // namespace muster::web
