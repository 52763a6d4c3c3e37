#include "cli/summary/answer_list.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "cli/comparison/answer_pair_text.h"
#include "cli/output/marked_text.h"
#include "cli/output/terminal.h"
#include "eval/text.h"
#include "results/comparison/comparison_words.h"

namespace muster::cli {
namespace {

// `excerpt` takes a number of bytes, and this finds the most that fit the columns.
std::string excerpt_within(size_t columns, const auto& excerpt) {
  constexpr size_t kBytesPerColumn = 3, kMinExcerptBytes = 8;
  std::string text;
  for (size_t bytes = kBytesPerColumn * columns; bytes >= kMinExcerptBytes; bytes -= 2) {
    text = eval::strip(excerpt(bytes));
    if (display_columns(text) <= columns) return text;
  }
  return cut_to_columns(text, columns);
}

std::string padded_to(const std::string& text, size_t columns) {
  return text + std::string(columns - std::min(columns, display_columns(text)), ' ');
}

void add_listed_pair(const results::TaskComparison& comparison, const results::AnswerPair& pair,
                     const std::vector<std::string>& names, ScreenText& screen) {
  const results::AnswerRow& row = pair.a.samples.front();
  const std::string outcomes[] = {results::outcome_text(comparison, pair.a),
                                  results::outcome_text(comparison, pair.b)};
  // A right choice is the target itself.
  const bool shows_target = !row.labelled_target().empty() &&
                            !(row.pick && (outcomes[0] == "right" || outcomes[1] == "right"));
  const std::string place = fmt::format(
      "{} {}: ", shortened({printable(comparison.task)}, screen.columns() / 4).front(), row.doc_id);
  const size_t question_rows = shows_target ? 1 : 2;
  std::string question;
  for (size_t room = question_rows * screen.columns() - display_columns(place); room > 1;
       room -= 2) {
    question = place + excerpt_within(
                           room, [&](size_t bytes) { return question_excerpt(row.listed, bytes); });
    const std::vector<std::string> lines = lines_of_words(question, screen.columns());
    const auto fits = [&](const std::string& line) {
      return display_columns(line) <= screen.columns();
    };
    if (lines.size() <= question_rows && std::ranges::all_of(lines, fits)) break;
  }
  screen.add_paragraph(question, Ink::kBold);
  const size_t name_width =
      std::max({display_columns(names[0]), display_columns(names[1]), size_t{6}});
  const size_t outcome_width = std::max(outcomes[0].size(), outcomes[1].size());
  const auto add_row = [&](const std::string& name, const std::string& outcome,
                           const auto& excerpt) {
    const std::string head = "  " + padded_to(name, name_width + 2) +
                             padded_to(outcome, outcome_width + (outcome_width > 0 ? 2 : 0));
    const std::string text = excerpt_within(
        screen.columns() - std::min(screen.columns() - 1, display_columns(head)), excerpt);
    screen.add_line(head + (text.empty() && row.is_generated ? "(empty)" : text));
  };
  if (shows_target)
    add_row("target", "",
            [&](size_t bytes) { return marked_excerpt(row.labelled_target(), {}, bytes); });
  add_row(names[0], outcomes[0],
          [&](size_t bytes) { return answer_excerpt(pair.a, pair.b, bytes); });
  add_row(names[1], outcomes[1],
          [&](size_t bytes) { return answer_excerpt(pair.b, pair.a, bytes); });
}

}  // namespace

std::string more_answers_line(size_t count) {
  if (count == 0) return "No answer fits --show.";
  if (count <= kMaxShownAnswers) return "";
  return fmt::format("These are {} of {} answers. Add --verbose or use a pipe to list all.",
                     kMaxShownAnswers, results::in_thousands(static_cast<int64_t>(count)));
}

void AnswerList::add(const results::TaskComparison& comparison, const results::AnswerPair& pair) {
  if (tasks_.empty() || tasks_.back().comparison != &comparison) tasks_.push_back({&comparison});
  ++count_;
  if (tasks_.size() <= kMaxShownAnswers && tasks_.back().first.size() < kMaxShownAnswers)
    tasks_.back().first.push_back(pair);
}

void AnswerList::add_to(ScreenText& screen) const {
  std::vector<size_t> places(tasks_.size());
  size_t left = kMaxShownAnswers;
  for (size_t round = 0; round < kMaxShownAnswers; ++round) {
    for (size_t task = 0; task < tasks_.size() && left > 0; ++task) {
      if (round >= tasks_[task].first.size()) continue;
      ++places[task];
      --left;
    }
  }
  const std::vector<std::string> names = shortened({names_.a, names_.b}, screen.columns() / 4);
  for (size_t task = 0; task < tasks_.size(); ++task) {
    for (size_t i = 0; i < places[task]; ++i)
      add_listed_pair(*tasks_[task].comparison, tasks_[task].first[i], names, screen);
  }
  if (const std::string line = more_answers_line(count_); !line.empty())
    screen.add_paragraph(line, Ink::kDim);
  screen.add_paragraph("");
}

}  // namespace muster::cli
