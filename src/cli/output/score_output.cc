#include "cli/output/score_output.h"

#include <array>
#include <cstdio>
#include <sstream>

#include "base/printable.h"
#include "cli/output/marked_text.h"
#include "cli/output/table.h"
#include "eval/questions/question.h"
#include "wire/results/grades.h"
#include "wire/results/judge_check.h"

namespace muster::cli {
namespace {

constexpr size_t kListedTextBytes = 600, kListedFieldBytes = 200;

std::string score_cell(double value) {
  std::array<char, 32> text{};
  (void)std::snprintf(text.data(), text.size(), "%.4f", value);
  return text.data();
}

std::string listed_field(const char* label, const std::string& value) {
  return value.empty() ? "" : std::string("  ") + label + value + "\n";
}

// A worked solution has its answer at the end, and a prompt its question.
std::string text_end(const std::string& text) {
  return marked_excerpt(text, {}, kListedFieldBytes);
}

// An item's question is listed as in every other view.
std::string listed_question(const client::ScoredResponses& scored, size_t problem) {
  const auto item_of = [&](size_t index) {
    eval::Item item = scored.items.empty() ? eval::Item() : scored.items[index];
    if (scored.items.empty()) item.doc = {{"context", scored.set.problems[index].question}};
    return item;
  };
  std::vector<eval::Item> first;
  for (size_t i = 0;
       i < std::min(scored.set.problems.size(), results::QuestionFrame::kSampledDocuments); ++i)
    first.push_back(item_of(i));
  return question_excerpt({item_of(problem), results::question_frame(first)}, kListedFieldBytes);
}

std::string listed_targets(const std::vector<std::string>& targets) {
  if (targets.size() == 1) return text_end(targets.front());
  std::string text;
  for (const std::string& target : targets) text.append(text.empty() ? "" : " | ").append(target);
  return printable(text, kListedFieldBytes);
}

std::string listed_program(const std::string& program) {
  std::istringstream lines(program);
  std::string text = "  program:\n";
  for (std::string line; std::getline(lines, line);)
    text += "    " + printable(line, kListedTextBytes) + "\n";
  return text;
}

std::string scored_title(const client::ScoredResponses& scored) {
  return scored.set.name + (scored.model.empty() ? "" : " of " + scored.model);
}

}  // namespace

Json scored_text_json(const client::ScoredResponses& scored, size_t text) {
  const host::ResponseSet& set = scored.set;
  const pb::Grade& grade = scored.grades[text];
  const bool has_documents = set.unit == "document";
  Json line{{"correct", wire::is_right(grade)},
            {"answer", grade.answer().empty() ? Json() : Json(grade.answer())},
            {"reason", grade.reason().empty() ? wire::miss_name(grade.miss()) : grade.reason()},
            {"cause", wire::miss_name(grade.miss())},
            {"score", scored.scores[text]},
            {"scorer", scored.scorer.empty() ? Json() : Json(scored.scorer)},
            {"task", set.name},
            {has_documents ? "doc_id" : "row", set.numbers[set.texts[text].problem]}};
  if (grade.miss() == pb::MISS_NOT_GRADED) line["correct"] = line["score"] = nullptr;
  if (!scored.overlaps.empty()) line["chrf"] = scored.overlaps[text];
  for (const pb::NamedScore& named : grade.scores()) line["scores"][named.name()] = named.score();
  if (!scored.labels.empty() && scored.labels[text]) line["label"] = *scored.labels[text];
  if (grade.decided_by() != pb::Grade::ONLY_SCORER) line["decided_by"] = wire::decider_name(grade);
  if (!scored.judge_warning.empty()) line["warning"] = scored.judge_warning;
  if (has_documents) line["sample"] = set.sample(text);
  if (!scored.model.empty()) line["model"] = scored.model;
  return line;
}

std::string scored_text_paragraph(const client::ScoredResponses& scored, size_t text) {
  const host::ResponseSet& set = scored.set;
  const eval::answers::Problem& problem = set.problems[set.texts[text].problem];
  const pb::Grade& grade = scored.grades[text];
  const std::string head = printable(scored_title(scored)) + ", " + set.place(text) + ": " +
                           std::string(wire::miss_name(grade.miss())) +
                           (grade.reason().empty() ? "" : " (" + printable(grade.reason()) + ")");
  if (!grade.program().empty()) return head + "\n" + listed_program(grade.program());
  // The target of a generating task that no scorer suits may be anything, such as a test program.
  const bool is_pick = set.texts[text].text.empty() && !grade.answer().empty();
  const bool is_marked = grade.begin() < grade.end();
  return head + "\n" +
         listed_field("question: ", listed_question(scored, set.texts[text].problem)) +
         listed_field("target:   ",
                      scored.scorer.empty() && !is_pick ? "" : listed_targets(problem.targets)) +
         listed_field("answer:   ", is_marked ? "" : printable(grade.answer())) +
         listed_field("response: ", marked_excerpt(set.texts[text].text, grade, kListedTextBytes));
}

std::vector<std::string> scored_notes(const client::ScoredResponses& scored) {
  std::vector<std::string> notes = scored.notes;
  pb::TaskResult counts;
  for (const pb::Grade& grade : scored.grades) wire::count_grade(grade, counts);
  if (const std::string misses = wire::misses_in_words(counts); !misses.empty())
    notes.insert(notes.begin(), misses);
  return notes;
}

void ScoreSummary::add(const client::ScoredResponses& scored) {
  for (bool is_first = true; const pb::Metric& metric : scored.metrics) {
    const std::string name =
        scored.scorer.empty() ? metric.name() : wire::split_metric_name(metric.name()).metric;
    rows_.push_back({is_first ? scored_title(scored) : "", scored.scorer, name,
                     score_cell(metric.value()), "±",
                     metric.has_stderr() ? score_cell(metric.stderr()) : "N/A",
                     is_first ? std::to_string(scored.grades.size()) : ""});
    is_first = false;
  }
  for (const std::string& note : scored_notes(scored))
    notes_.push_back(scored_title(scored) + ": " + note);
}

std::string ScoreSummary::text() const {
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"Task"},
               {"Scorer"},
               {"Metric"},
               {"Value", kRight},
               {""},
               {"Stderr", kRight},
               {"Texts", kRight}});
  for (const std::vector<std::string>& row : rows_) table.add_row(row);
  std::string text = table.text() + (notes_.empty() ? "" : "\n");
  for (const std::string& note : notes_) text += printable(note, 1000) + "\n";
  return text;
}

}  // namespace muster::cli
