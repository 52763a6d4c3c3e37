#include "results/answer_pairs.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "eval/metric.h"
#include "eval/tasks/evaluate.h"
#include "eval/text.h"
#include "wire/pages/item_requests.h"
#include "wire/results/grades.h"
#include "wire/results/leading_metric.h"

namespace muster::results {
namespace {

bool is_choice_item(const eval::Item& item) {
  return item.requests.size() > 1 && item.lengths.size() == item.requests.size();
}

std::string without_examples(const eval::Item& item, const std::string& context) {
  return context.substr(std::min(static_cast<size_t>(item.examples_bytes), context.size()));
}

// In a task such as WinoGrande, the choices are the contexts.
std::string choice_text(const eval::Item& item, size_t index) {
  constexpr size_t kLetters = 26;
  if (index >= item.requests.size()) return "";
  const eval::Request& request = item.requests[index];
  const bool is_context = item.requests[0].context != item.requests[1].context;
  const std::string text =
      eval::strip(is_context ? without_examples(item, request.context) : request.continuation);
  const std::string label =
      index < kLetters ? std::string(1, static_cast<char>('A' + index)) : std::to_string(index + 1);
  return text == label ? label : label + ". " + text;
}

// Reads the document that begins with the item `next`, and moves that past it.
Result<AnswerPair::Side> read_side(AnswerSource& source, const std::string& metric, size_t& next) {
  AnswerPair::Side side;
  for (; next < source.task.items.size(); ++next) {
    const eval::Item item = source.task.items.read(next, eval::Detail::kRequests);
    MUSTER_TRY(const pb::ItemResult* result, source.answers.at(next, item.requests.size()));
    if (!side.samples.empty() && !result->continues_document()) break;
    side.samples.push_back(shown_answer(item, *result, metric));
  }
  if (side.samples.empty()) return fail(Code::kDataLoss, "the job's pages lack some of its items");
  return side;
}

Json answer_side_json(const AnswerPair::Side& side) {
  Json json{{"score", side.score ? Json(*side.score) : Json()}};
  for (const AnswerPair::Sample& sample : side.samples) json["responses"].push_back(sample.text);
  return json;
}

}  // namespace

std::string shown_question(const eval::Item& item) {
  const eval::Request& request = item.requests.front();
  std::string text = request.kind == eval::Kind::kRolling ? request.continuation
                                                          : without_examples(item, request.context);
  for (const Json& message : item.messages) {
    if (get_or_null(message, "role") == "user") text = get_string(message, "content").value_or("");
  }
  return text;
}

// The items of a task that lm-eval scores do not know their right choice.
std::string shown_target(const eval::Scoring& scoring, const eval::Item& item) {
  if (item.requests.front().kind == eval::Kind::kRolling) return "";
  const bool knows_gold = scoring.output == eval::Output::kMultipleChoice && is_choice_item(item);
  return knows_gold ? choice_text(item, static_cast<size_t>(item.gold)) : item.target;
}

AnswerPair::Sample shown_answer(const eval::Item& item, const pb::ItemResult& result,
                                const std::string& metric) {
  AnswerPair::Sample sample;
  if (metric.starts_with(wire::kScorerMetric)) {
    sample.grade = result.grade();
  } else if (!wire::is_right(result, wire::Lead::kLmEval)) {
    sample.grade.set_miss(pb::MISS_WRONG_ANSWER);
  }
  const std::vector<eval::Response> responses = wire::to_responses(result.responses());
  if (responses.empty()) return sample;
  if (item.requests.front().kind == eval::Kind::kGenerate) {
    sample.text = eval::answer_text(item.requests.front().generation, responses.front());
  } else if (is_choice_item(item)) {
    const eval::Picks picks = eval::picks_of(item, responses);
    sample.text =
        choice_text(item, metric.starts_with("acc_norm") ? picks.per_length : picks.plain);
  }
  return sample;
}

bool AnswerPair::has_changed() const {
  if (a.score) return a.score != b.score;
  return !std::ranges::equal(a.samples, b.samples, {}, &Sample::text, &Sample::text);
}

Status read_answer_pairs(const TaskComparison& comparison, AnswerSource a, AnswerSource b,
                         const std::function<void(const AnswerPair&)>& take) {
  size_t next_a = 0, next_b = 0;
  for (size_t document = 0; std::cmp_less(document, comparison.common); ++document) {
    const size_t first = next_a;
    AnswerPair pair;
    MUSTER_TRY(pair.a, read_side(a, comparison.metric, next_a));
    MUSTER_TRY(pair.b, read_side(b, comparison.metric, next_b));
    if (document < comparison.values_a.size()) {
      pair.a.score = comparison.values_a[document];
      pair.b.score = comparison.values_b[document];
    }
    const eval::Item item = a.task.items[first];
    pair.doc_id = item.doc_id;
    pair.question = shown_question(item);
    pair.target = shown_target(a.task.scoring, item);
    pair.columns = item.columns;
    take(pair);
  }
  return {};
}

Json answer_pair_json(const AnswerPair& pair) {
  return {{"doc_id", pair.doc_id},
          {"question", pair.question},
          {"target", pair.target.empty() ? Json() : Json(pair.target)},
          {"columns", pair.columns.is_null() ? Json::object() : pair.columns},
          {"a", answer_side_json(pair.a)},
          {"b", answer_side_json(pair.b)}};
}

}  // namespace muster::results
