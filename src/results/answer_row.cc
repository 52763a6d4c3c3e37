#include "results/answer_row.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "eval/metric.h"
#include "eval/questions/question.h"
#include "eval/tasks/evaluate.h"
#include "eval/text.h"
#include "eval/thinking.h"
#include "results/item_scores.h"
#include "wire/pages/item_requests.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/leading_metric.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"

namespace muster::results {
namespace {

// A reported upload learns its output type only from the report.
eval::Scoring scoring_after_report(eval::Scoring scoring, const pb::TaskResult& result) {
  if (result.reported() && !scoring.external && scoring.metrics.empty())
    scoring.external = eval::to_output(result.output_type());
  return scoring;
}

std::string labelled_choice(const std::vector<std::string>& choices, size_t index) {
  const std::string label = choice_label(index);
  return choices[index] == label ? label : label + ". " + choices[index];
}

std::string labelled_choices(const std::vector<std::string>& choices,
                             const std::vector<size_t>& indices) {
  std::string text;
  for (const size_t index : indices)
    text.append(text.empty() ? "" : "; ").append(labelled_choice(choices, index));
  return text;
}

void add_right_choices(const eval::Scoring& scoring, const eval::Item& item, AnswerRow& row) {
  // An item of lm-eval has lengths only if it has a single right choice.
  const bool knows_right =
      scoring.external.value_or(scoring.output) == eval::Output::kMultipleChoice &&
      item.lengths.size() == item.requests.size();
  if (!knows_right) return;
  row.target.clear();
  for (size_t i = 0; i < row.choices.size(); ++i) {
    const bool is_right = item.labels.empty() ? std::cmp_equal(item.gold, i)
                                              : i < item.labels.size() && item.labels[i] != 0;
    if (!is_right) continue;
    row.target.append(row.right_choices.empty() ? "" : "; ").append(row.choices[i]);
    row.right_choices.push_back(i);
  }
  if (scoring.output == eval::Output::kMultipleChoice)
    row.labelled_raw_target = labelled_choices(row.raw_choices, row.right_choices);
}

void add_row_question(const eval::Scoring& scoring, const eval::Item& item, AnswerRow& row) {
  const eval::Kind kind = item.requests.front().kind;
  const eval::ItemQuestion question = eval::question_of(item);
  row.question = question.shown();
  row.prompt = question.prompt();
  row.raw_target = item.target;
  if (kind != eval::Kind::kRolling) row.labelled_raw_target = row.target = item.target;
  const bool is_choice =
      item.requests.size() > 1 || scoring.output == eval::Output::kMultipleChoice;
  if (kind != eval::Kind::kLoglikelihood || !is_choice) return;
  const bool has_gap = question.has_gap();
  const std::vector<std::string> choices = question.scored_choices();
  for (size_t i = 0; i < item.requests.size(); ++i) {
    row.choices.push_back(eval::strip(choices[i]));
    row.raw_choices.push_back(has_gap ? row.choices[i]
                                      : eval::strip(item.requests[i].continuation));
  }
  add_right_choices(scoring, item, row);
}

// A task that is still running has no metrics in its result.
bool picks_by_length(const eval::Scoring& scoring, const pb::Metric* followed) {
  if (followed != nullptr) return followed->name().starts_with("acc_norm");
  return scoring.main() != nullptr && scoring.main()->measure == eval::Measure::kAccuracyPerLength;
}

void add_row_response(const eval::Item& item, const pb::ItemResult& answer, AnswerRow& row) {
  const std::vector<eval::Response> responses = wire::to_responses(answer.responses());
  if (row.is_generated) {
    const eval::Generation& generation = item.requests.front().generation;
    row.response = eval::answer_text(generation, responses.front());
    if (eval::separates_thinking(generation))
      row.thinking = eval::split_thinking(generation, responses.front()).thinking;
    return;
  }
  if (row.choices.empty() || (row.is_by_length && item.lengths.size() != responses.size())) return;
  for (size_t i = 0; i < responses.size(); ++i) {
    const double nats = responses[i].loglikelihood;
    row.choice_values.push_back(
        row.is_by_length
            ? eval::as_compared_by(eval::Measure::kAccuracyPerLength, nats, item.lengths[i])
            : nats);
  }
  row.pick =
      static_cast<size_t>(std::ranges::max_element(row.choice_values) - row.choice_values.begin());
  row.response = row.choices[*row.pick];
}

void add_row_verdict(const eval::Scoring& scoring, const pb::TaskResult& result,
                     const pb::ItemResult& answer, const pb::Metric* metric, AnswerRow& row) {
  if (metric != nullptr) row.score = stored_value(*metric, answer);
  row.is_share = metric == nullptr || !row.score || wire::is_share_score(result, *metric) ||
                 (metric->traits().is_proportion() && !metric->traits().lower_is_better());
  const bool is_leading = metric == wire::leading_metric(result);
  if (answer.has_grade() && (is_leading || metric->traits().is_of_scorer())) {
    row.grade = answer.grade();
    if (row.grade.miss() == pb::MISS_NOT_GRADED) {
      row.score.reset();
      return;
    }
    row.is_right = wire::is_right(row.grade);
  } else if (metric == wire::main_metric(result)) {
    if (has_right_answers(scoring, result))
      row.is_right = wire::is_right(answer, wire::Lead::kLmEval);
  } else if (row.score && metric->traits().is_proportion()) {
    row.is_right = *row.score > 0;
  }
  if (row.is_right && !row.score) row.score = *row.is_right ? 1 : 0;
  if (row.is_right == false && wire::is_right(row.grade)) row.grade.set_miss(pb::MISS_WRONG_ANSWER);
}

}  // namespace

std::string choice_label(size_t index) {
  constexpr size_t kLetters = 26;
  return index < kLetters ? std::string(1, static_cast<char>('A' + index))
                          : std::to_string(index + 1);
}

std::string credit_text(double score, bool is_share) {
  if (!std::isfinite(score) || (is_share && (score == 0 || score == 1))) return "";
  return wire::score_text(score, is_share);
}

bool has_right_answers(const eval::Scoring& scoring, const pb::TaskResult& result) {
  using eval::Output;
  if (scoring.external) {
    // The other items of a document with a failed one have no verdict, and would count as wrong.
    if (result.has_incomplete() && wire::items_per_document(result) != 1) return false;
    const pb::Metric* stored = wire::main_metric(result);
    if (stored == nullptr || stored->traits().lower_is_better()) return false;
    return stored->traits().has_value_index() &&
           (stored->traits().is_proportion() || result.repeats() > 1);
  }
  if (scoring.output == Output::kRolling || scoring.output == Output::kUnscored) return false;
  const eval::Metric* main = scoring.main();
  if (main == nullptr && scoring.output == Output::kGenerate)
    return wire::main_metric(result) != nullptr;  // Without it, the questions have no targets.
  return main == nullptr || main->measure != eval::Measure::kLoglikelihood;
}

std::string AnswerRow::labelled_target() const {
  return right_choices.empty() ? target : labelled_choices(choices, right_choices);
}

std::string AnswerRow::labelled_response() const {
  return pick ? labelled_choice(choices, *pick) : response;
}

std::string AnswerRow::labelled_raw_response() const {
  return pick ? labelled_choice(raw_choices, *pick) : response;
}

AnswerRow answer_row(const eval::Scoring& scoring, const pb::TaskResult& result,
                     const eval::Item& item, const pb::ItemResult& answer,
                     const std::string& metric) {
  const eval::Scoring applied = scoring_after_report(scoring, result);
  const pb::Metric* followed = wire::find_metric(result.metrics(), metric);
  if (followed == nullptr) followed = wire::leading_metric(result);
  AnswerRow row;
  row.doc_id = item.doc_id;
  row.columns = item.columns;
  add_row_question(applied, item, row);
  // A file of choices without answers has the picks that it would have with them.
  row.is_by_length = picks_by_length(applied, followed) ||
                     (applied.output == eval::Output::kUnscored && wire::is_ungraded(result));
  row.is_generated = item.requests.front().kind == eval::Kind::kGenerate;
  row.is_answered = std::cmp_equal(answer.responses_size(), item.requests.size());
  if (!row.is_answered) return row;
  add_row_response(item, answer, row);
  row.calls = answer.calls();
  add_row_verdict(applied, result, answer, followed, row);
  return row;
}

Json answer_row_json(const AnswerRow& row) {
  const auto text_or_null = [](const std::string& text) {
    return text.empty() ? Json() : Json(text);
  };
  const bool has_response = row.pick || (row.is_generated && row.is_answered);
  return {{"doc_id", row.doc_id},
          {"question", row.question},
          {"target", text_or_null(row.raw_target)},
          {"response",
           has_response ? Json(row.pick ? row.raw_choices[*row.pick] : row.response) : Json()},
          {"answer", text_or_null(row.pick ? std::to_string(*row.pick) : row.grade.answer())},
          {"correct", row.is_right ? Json(*row.is_right) : Json()},
          {"reason", row.is_generated && (row.is_right || !row.grade.reason().empty())
                         ? Json(row.grade.reason())
                         : Json()},
          {"score", row.score ? Json(*row.score) : Json()},
          {"choice_texts", row.choices.empty() ? Json() : Json(row.choices)},
          {"target_text", text_or_null(row.target)},
          {"response_text", has_response ? Json(row.response) : Json()},
          {"columns", row.columns.is_null() ? Json::object() : row.columns}};
}

std::vector<size_t> document_starts(const eval::TaskData& task, const pb::TaskResult& result) {
  // In an unscored upload, doc_id is only a label.
  const bool joins_items =
      result.evaluated_documents() > 0 || result.repeats() > 1 || task.scoring.external;
  std::vector<size_t> starts;
  std::optional<int64_t> previous;
  for (size_t i = 0; i < task.items.size(); ++i) {
    if (joins_items) {
      const int64_t doc_id = task.items.read(i, eval::Detail::kScoring).doc_id;
      if (std::exchange(previous, doc_id) == doc_id) continue;
    }
    starts.push_back(i);
  }
  starts.push_back(task.items.size());
  return starts;
}

Result<AnswerDocument> read_answer_document(AnswerSource& source, const std::string& metric,
                                            size_t from, size_t to) {
  AnswerDocument document;
  DocumentMetrics metrics(source.task.scoring, source.result);
  if (!source.frame) source.frame = question_frame(source.task.items, to - from);
  for (size_t i = from; i < to; ++i) {
    const eval::Item item = source.task.items[i];
    MUSTER_TRY(const pb::ItemResult* answer, source.answers.at(i, item.requests.size()));
    document.samples.push_back(
        answer_row(source.task.scoring, source.result, item, *answer, metric));
    document.samples.back().item = i;
    if (i == from) document.samples.back().listed = ListedQuestion(item, *source.frame);
    metrics.add(item, *answer);
  }
  document.metrics = metrics.by_key();
  return document;
}

Status read_answer_rows(AnswerSource source, const std::string& metric,
                        const std::function<void(const AnswerDocument&)>& take) {
  source.result = wire::with_item_metrics(std::move(source.result));
  const std::vector<size_t> starts = document_starts(source.task, source.result);
  for (size_t i = 0; i + 1 < starts.size(); ++i) {
    MUSTER_TRY(const AnswerDocument document,
               read_answer_document(source, metric, starts[i], starts[i + 1]));
    take(document);
  }
  return {};
}

}  // namespace muster::results
