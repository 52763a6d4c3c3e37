#include "cli/summary/scored_screen.h"

#include <utility>

#include "base/printable.h"
#include "cli/output/score_output.h"
#include "cli/summary/answer_list.h"
#include "cli/summary/summary_text.h"
#include "results/summary/value_rows.h"
#include "wire/results/leading_metric.h"
#include "wire/results/metric_traits.h"

namespace muster::cli {

void ScoredScreen::add_task(const std::string& title, const client::ScoredResponses& scored) {
  for (const std::string& note : scored_notes(scored)) notes_.push_back(title + ": " + note);
  if (scored.metrics.empty()) return;
  pb::TaskResult& task = tasks_.emplace_back();
  task.set_task(title);
  task.set_items(std::ssize(scored.set.problems));
  task.mutable_metrics()->Add(scored.metrics.begin(), scored.metrics.end());
  const pb::Metric* leading = wire::leading_metric(task);
  leading_.push_back((leading != nullptr ? *leading : scored.metrics.front()).name());
}

void ScoredScreen::add_text(const client::ScoredResponses& scored, size_t text) {
  if (++text_count_ <= kMaxShownAnswers) listed_ += scored_text_paragraph(scored, text) + "\n";
}

std::string ScoredScreen::text(const results::TaskColumns& columns, bool lists_texts) const {
  results::ExperimentSummary summary;
  for (size_t i = 0; i < tasks_.size(); ++i) {
    const pb::Metric& metric = *wire::find_metric(tasks_[i].metrics(), leading_[i]);
    summary.tasks.push_back({.task = printable(tasks_[i].task()),
                             .metric = printable(metric.name()),
                             .is_share = wire::is_share_score(tasks_[i], metric),
                             .cells = {{metric.value()}}});
  }
  results::add_value_rows(columns, {}, {}, summary);
  ScreenText screen = ScreenText::for_stdout();
  if (const std::string line = more_answers_line(text_count_); lists_texts && !line.empty()) {
    screen.add_paragraph(line, Ink::kDim);
    screen.add_paragraph("");
  }
  add_task_rows(tasks_, summary, screen);
  for (const std::string& note : notes_) screen.add_paragraph(printable(note, 1000));
  return listed_ + screen.text();
}

}  // namespace muster::cli
