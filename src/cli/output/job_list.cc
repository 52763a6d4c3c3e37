#include "cli/output/job_list.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "base/printable.h"
#include "cli/output/invocation.h"
#include "cli/output/table.h"
#include "results/results_file.h"
#include "wire/model/model_label.h"
#include "wire/results/grades.h"
#include "wire/results/group_scores.h"
#include "wire/results/job_progress.h"
#include "wire/results/judge_check.h"
#include "wire/results/metric_traits.h"
#include "wire/results/result_table.h"
#include "wire/results/unchecked_scores.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"
#include "wire/runs/waiting_words.h"
#include "wire/short_id.h"
#include "wire/task_selection.h"

namespace muster::cli {
namespace {

template <typename Names>
std::string joined_tasks(const Names& tasks) {
  std::string text;
  for (const std::string& task : tasks) text += (text.empty() ? "" : ",") + task;
  return text;
}

std::string items_of(const pb::JobRow& row) {
  return std::to_string(row.settled_items()) + "/" + std::to_string(row.total_items());
}

struct MainScore {
  std::string task;
  pb::Metric metric;
  std::optional<pb::Metric> by_scorer{};  // muster_acc, if it is not the main metric.
  std::optional<pb::Metric> overlap{};
};

std::vector<MainScore> main_scores_of(const pb::JobResult& result) {
  std::vector<MainScore> scores;
  for (const pb::TaskResult& task : wire::outermost_scores(result)) {
    const pb::Metric *main = wire::main_metric(task), *other = wire::scorer_metric(task.metrics());
    if (main == nullptr) main = other;
    if (main == nullptr) continue;
    scores.push_back({task.task(), *main});
    if (other != nullptr && other != main) scores.back().by_scorer = *other;
    if (const pb::Metric* overlap = wire::overlap_metric(task.metrics()))
      scores.back().overlap = *overlap;
  }
  return scores;
}

// A score names its task unless the job has only that one.
std::string scores_text(const pb::JobRow& row, const pb::JobResult& result) {
  constexpr size_t kMaxShownScores = 3;
  const std::vector<MainScore> scores = main_scores_of(result);
  std::string cell;
  for (size_t i = 0; i < std::min(scores.size(), kMaxShownScores); ++i) {
    const bool is_whole_job = scores[i].task == joined_tasks(wire::selection_of(row.request()));
    cell += (i == 0 ? "" : ", ") + (is_whole_job ? "" : scores[i].task + " ") +
            wire::to_words(scores[i].metric);
    if (const auto& own = scores[i].overlap ? scores[i].overlap : scores[i].by_scorer)
      cell += " and " + wire::to_words(*own);
  }
  if (scores.size() > kMaxShownScores) cell += ", ...";
  return wire::judge_warning(result).empty() ? cell : "(judge failed) " + cell;
}

std::string provisional_text(const pb::JobRow& row) {
  const std::string text =
      has_provisional_scores(row) ? scores_text(row, wire::scores_so_far(row)) : "";
  return text.empty() ? "" : "provisional: " + text;
}

Json scores_json(const pb::JobResult& result) {
  Json scores = Json::array();
  for (const auto& [task, metric, by_scorer, overlap] : main_scores_of(result)) {
    scores.push_back({{"task", task}, {"metric", metric.name()}, {"value", metric.value()}});
    if (by_scorer) scores.back()[wire::kScorerMetric] = by_scorer->value();
    if (overlap) scores.back()[wire::kOverlapMetric] = overlap->value();
    if (const std::string warning = wire::judge_warning(result, task); !warning.empty())
      scores.back()["warning"] = warning;
  }
  return scores;
}

// The command that resumes a run would not survive wrapping, so a terminal only points to it.
std::string terminal_reason(const pb::JobRow& row) {
  constexpr size_t kMaxReasonBytes = 1000;
  if (!has_own_reason(row) || wire::is_running_snapshot(row)) return "";
  if (!wire::is_snapshot(row)) return printable(wire::reason_with_queue(row), kMaxReasonBytes);
  return printable(quoted_command("why " + wire::short_id(row.job()))) +
         " prints the command that resumes it";
}

std::string reason_below_table(const pb::JobRow& row, size_t columns) {
  const std::string text = terminal_reason(row);
  if (text.empty()) return "";
  std::string lines, lead = wire::short_id(row.job()) + ": ";
  for (const std::string& line : wrapped(text, columns - lead.size())) {
    lines.append(lead).append(line).append("\n");
    lead.assign(lead.size(), ' ');
  }
  return lines;
}

}  // namespace

bool has_provisional_scores(const pb::JobRow& row) {
  const auto& scored = row.partial().tasks();
  return row.state() == pb::JOB_STATE_RUNNING &&
         (row.has_unchecked() || std::ranges::any_of(scored, &pb::TaskResult::provisional));
}

bool has_own_reason(const pb::JobRow& row) {
  return !row.reason().empty() && row.reason() != wire::state_word(row);
}

Json queue_json(const pb::JobRow& row) {
  Json ahead = Json::array();
  for (const pb::JobAhead& job : row.queue().ahead())
    ahead.push_back({{"job", job.job()}, {"researcher", job.researcher()}, {"model", job.model()}});
  return {{"place", row.queue().place()}, {"running", row.queue().running()}, {"ahead", ahead}};
}

Json main_scores_json(const pb::JobRow& row) { return scores_json(row.result()); }

std::string listed_job_note(const pb::JobRow& row) {
  const std::string reason = terminal_reason(row);
  return reason.empty() ? printable(provisional_text(row)) : reason;
}

Json listed_job_json(const pb::JobRow& row) {
  Json json{{"job", row.job()},
            {"run", row.run()},
            {"state", wire::state_word(row)},
            {"researcher", row.researcher()},
            {"model", row.model().name()},
            {"typed_name", wire::public_model_name(row.model())},
            {"revision", row.model().path().empty() ? results::typed_names(row).revision : ""},
            {"tasks", joined_tasks(row.request().tasks())},
            {"answered", wire::progress_of(row).answered},
            {"settled", row.settled_items()},
            {"total", row.total_items()},
            {"reason", row.reason()},
            {"name", wire::own_run_name(row)},
            {"scores", main_scores_json(row)}};
  if (row.request().is_private()) json["private"] = true;
  if (has_provisional_scores(row)) json["unchecked_scores"] = scores_json(wire::scores_so_far(row));
  if (row.has_queue()) json["queue"] = queue_json(row);
  return json;
}

std::string jobs_table(const google::protobuf::RepeatedPtrField<pb::JobRow>& rows, size_t columns) {
  constexpr size_t kMinColumns = 60, kMaxColumns = 100;
  const bool is_terminal = columns > 0;
  columns = std::clamp(columns, kMinColumns, kMaxColumns);
  const bool has_users = std::any_of(
      rows.begin(), rows.end(), [](const pb::JobRow& row) { return !row.researcher().empty(); });
  std::vector<Table::Column> headers = {{"Job"},   {"Name"},  {"State"},
                                        {"Model"}, {"Tasks"}, {"Items", Table::Align::kRight},
                                        {"Scores"}};
  if (has_users) headers.push_back({"User"});
  if (!is_terminal) headers.push_back({"Reason"});
  Table table(headers);
  std::string reasons;
  for (const pb::JobRow& row : rows) {
    const char* mark = row.request().is_private() ? " (private)" : "";
    // A program may take the column of scores for final, so it gets a provisional one as a reason.
    const std::string provisional = provisional_text(row);
    const bool is_provisional = is_terminal && !provisional.empty();
    std::vector<std::string> cells = {
        is_terminal ? wire::short_id(row.job()) : row.job(),
        wire::own_run_name(row),
        std::string(wire::state_word(row)).append(mark),
        wire::model_label(row.model()),
        joined_tasks(wire::selection_of(row.request())),
        items_of(row),
        is_provisional ? provisional : scores_text(row, row.result())};
    if (has_users) cells.push_back(row.researcher().empty() ? "(operator)" : row.researcher());
    if (is_terminal) {
      reasons += reason_below_table(row, columns);
    } else {
      const std::string reason = has_own_reason(row) ? wire::reason_with_queue(row) : "";
      cells.push_back(reason + (reason.empty() || provisional.empty() ? "" : "; ") + provisional);
    }
    table.add_row(std::move(cells));
  }
  if (!is_terminal) return table.text();
  return table.text_within(columns) + (reasons.empty() ? "" : "\n") + reasons;
}

}  // namespace muster::cli
