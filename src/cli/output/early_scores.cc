#include "cli/output/early_scores.h"

#include <algorithm>
#include <utility>

#include "cli/output/invocation.h"
#include "wire/job_state.h"
#include "wire/results/group_scores.h"
#include "wire/results/leading_metric.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_table.h"
#include "wire/results/subset_score.h"
#include "wire/results/unchecked_scores.h"
#include "wire/task_selection.h"

namespace muster::cli {
namespace {

// The task has metrics or is incomplete.
std::string early_score_line(const pb::TaskResult& task, wire::Lead lead) {
  const std::string start =
      (task.provisional() ? "provisional score of " : "score of ") + task.task() + ": ";
  if (task.has_incomplete()) return start + wire::incomplete_in_words(task, lead);
  const pb::Metric* leading = wire::leading_metric(task, lead);
  return start + wire::to_words(leading != nullptr ? *leading : task.metrics(0));
}

std::vector<std::string> early_score_lines(const pb::JobRow& row, bool has_tasks, bool has_groups,
                                           wire::Lead lead) {
  const pb::JobResult& scores = wire::scores_of(row);
  const std::vector<std::string> selection = wire::selection_of(row.request());
  const std::set<std::string> named(selection.begin(), selection.end());
  std::vector<std::string> lines;
  for (const pb::TaskResult& task : wire::incomplete_entries(scores))
    lines.push_back(early_score_line(task, lead));
  for (const pb::TaskResult& task : scores.tasks()) {
    if (!task.metrics().empty() && (has_tasks || named.contains(task.task())))
      lines.push_back(early_score_line(task, lead));
  }
  for (const pb::TaskResult& group : wire::group_scores(scores)) {
    if (has_groups || named.contains(group.task())) lines.push_back(early_score_line(group, lead));
  }
  return lines;
}

}  // namespace

// The tasks of a group wait for the group's line, unless the user has named them.
void EarlyScores::add_provisional(const pb::JobRow& row, wire::Lead lead,
                                  std::vector<std::string>& lines) {
  const int answered = row.unchecked().tasks_size();
  if (std::exchange(answered_tasks_, answered) == answered) return;
  const bool is_complete = answered == wire::count_asked_tasks(row);
  const std::vector<std::string> named = wire::selection_of(row.request());
  const size_t before = lines.size();
  for (const pb::TaskResult& score : wire::provisional_scores(row)) {
    const bool is_due = is_complete || row.request().groups().empty() ||
                        std::ranges::count(named, score.task()) > 0;
    if (is_due && std::ssize(shown_provisional_) < kMaxScoreLines &&
        shown_provisional_.insert(score.task()).second)
      lines.push_back(early_score_line(score, lead));
  }
  if (is_complete && lines.size() > before && !invocation().has_own_pool()) {
    lines.push_back("every item has an answer. The checks go on, also after Ctrl-C, and " +
                    quoted_command("results " + row.job()) + " prints the table");
  }
}

std::vector<std::string> EarlyScores::take(const pb::JobRow& row, bool is_one_model,
                                           wire::Lead lead) {
  const auto& tasks = wire::scores_of(row).tasks();
  const int total = wire::count_asked_tasks(row),
            before = std::exchange(scored_tasks_, tasks.size());
  std::vector<std::string> lines;
  add_provisional(row, lead, lines);
  if (tasks.size() == before && !wire::is_over(row.state())) return lines;
  const bool is_large = total > kMaxScoreLines;
  const auto has_room = [&] { return std::ssize(shown_) < kMaxScoreLines; };
  if (has_room()) {
    for (std::string& line :
         early_score_lines(row, is_one_model && !is_large, is_one_model, lead)) {
      if (has_room() && shown_.insert(line).second) lines.push_back(std::move(line));
    }
  }
  if (is_one_model && is_large && tasks.size() * 10 / total > before * 10 / total) {
    const auto incomplete =
        std::count_if(tasks.begin(), tasks.end(),
                      [](const pb::TaskResult& task) { return task.has_incomplete(); });
    lines.push_back(std::to_string(tasks.size()) + " of " + std::to_string(total) +
                    " tasks finished" +
                    (incomplete > 0 ? ", " + std::to_string(incomplete) + " incomplete" : ""));
  }
  return lines;
}

}  // namespace muster::cli
