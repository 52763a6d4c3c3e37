#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "results/listed_question.h"
#include "wire/pb.h"
#include "wire/results/item_cursor.h"

// One answer as a person reads it. The terminal, the web API, Python and comparisons all show an
// item through this file, so that they agree.
namespace muster::results {

// "A" to "Z", and then "27".
std::string choice_label(size_t index);

// Whether the task's main metric calls each item right or wrong.
bool has_right_answers(const eval::Scoring& scoring, const pb::TaskResult& result);

// An answer's score as every view writes it: "64.0%" for a share, and else the number. It is empty
// for a share of 0 or 1, which reads as wrong or right.
std::string credit_text(double score, bool is_share);

struct AnswerRow {
  size_t item = 0;  // Its index in the task.
  int64_t doc_id = 0;
  std::string question;   // As eval::ItemQuestion::shown().
  ListedQuestion listed;  // answer_row() leaves it empty, because it depends on the task.
  Json columns;           // As in eval::Item.
  std::vector<std::string> choices;   // Empty unless it is a multiple-choice question.
  std::vector<size_t> right_choices;  // Empty if they are not known.
  std::string target;                 // The right choices' texts, or the reference. May be empty.

  bool is_generated = false, is_answered = false;
  std::string response;        // The generated text after its thinking, or the picked choice.
  std::string thinking;        // Empty if there is none.
  std::string calls;           // As in pb::ItemResult.
  std::optional<size_t> pick;  // An index into `choices`.
  // What the choices are compared by: their log-likelihoods, or those per character. Empty unless
  // there is a pick.
  std::vector<double> choice_values;
  bool is_by_length = false;

  // The item as the model was asked it, which is what older JSON keys hold.
  std::string prompt;                    // Without examples. In a chat, the user's last message.
  std::vector<std::string> raw_choices;  // Such as MMLU's "B".
  std::string raw_target;                // As in a samples file, where a choice is its index.
  std::string labelled_raw_target;       // The same, but "B. Paris" in a task that muster builds.

  // These three follow one metric. Only a generated text has more of a grade than right or wrong.
  std::optional<bool> is_right;
  pb::Grade grade;
  std::optional<double> score;
  bool is_share = true;  // The metric lies between 0 and 1, and higher is better.

  // As credit_text(). Empty without a score.
  [[nodiscard]] std::string credit() const { return score ? credit_text(*score, is_share) : ""; }

  // `target` and `response`, but a choice has its label, as in "B. Paris".
  [[nodiscard]] std::string labelled_target() const;
  [[nodiscard]] std::string labelled_response() const;
  [[nodiscard]] std::string labelled_raw_response() const;
};

// `item` has at least one request. It is unanswered unless `answer` has a response for each.
// `metric` is the name of one of the result's metrics; any other text means the leading one. It
// leaves AnswerRow::item 0.
AnswerRow answer_row(const eval::Scoring& scoring, const pb::TaskResult& result,
                     const eval::Item& item, const pb::ItemResult& answer,
                     const std::string& metric);

// The keys are listed in docs/reference/answers.md.
Json answer_row_json(const AnswerRow& row);

// A stored task with its answers.
struct AnswerSource {
  eval::TaskData task;
  pb::TaskResult result;
  wire::ItemCursor answers;
  // A small JPEG or PNG file of the image with this eval::Image::name(). May be null.
  std::function<Result<std::string>(const Digest&)> read_thumbnail{};
  std::optional<QuestionFrame> frame{};  // read_answer_document() finds it when it first needs it.
};

struct AnswerDocument {
  std::vector<AnswerRow> samples;  // At least one. Only the first has AnswerRow::listed.
  Json metrics;                    // As DocumentMetrics::by_key().
};

// The index of each document's first item, followed by the number of items.
std::vector<size_t> document_starts(const eval::TaskData& task, const pb::TaskResult& result);

// The document that consists of the items in [from, to). Errors are those of the cursor, which is
// fastest in ascending order.
Result<AnswerDocument> read_answer_document(AnswerSource& source, const std::string& metric,
                                            size_t from, size_t to);

// Passes each document to `take`, and holds only one at a time.
Status read_answer_rows(AnswerSource source, const std::string& metric,
                        const std::function<void(const AnswerDocument&)>& take);

}  // namespace muster::results
