#include "cli/summary/experiment_list.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "cli/output/job_list.h"
#include "results/summary/experiment_summary.h"
#include "results/summary/model_entries.h"
#include "results/summary/summary_words.h"
#include "wire/model/model_label.h"
#include "wire/results/judge_check.h"
#include "wire/results/metric_traits.h"
#include "wire/results/thinking_notes.h"
#include "wire/runs/experiment.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"
#include "wire/short_id.h"
#include "wire/task_selection.h"

namespace muster::cli {
namespace {

struct ListedExperiment {
  std::string name;
  int64_t started_at_ms = 0;
  std::vector<results::ModelResult> models{};
  std::vector<const pb::JobRow*> runs{};  // Those that exist.
  std::string id{};                       // Empty for a run that is in no experiment.
  std::string title{};                    // The same.

  [[nodiscard]] bool is_in_progress() const {
    return std::ranges::any_of(runs, [](const pb::JobRow* row) {
      return row->state() == pb::JOB_STATE_RUNNING && !row->assignments().empty();
    });
  }
};

ListedExperiment with_listed_runs(const pb::Experiment& experiment, const pb::JobList& list) {
  ListedExperiment listed{experiment.name(), experiment.started_at_ms()};
  listed.id = experiment.id();
  listed.title = wire::experiment_title(experiment);
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    results::ModelResult model{entry.model(), {}, results::entry_variant(entry)};
    for (const pb::ExperimentRun& run : entry.runs()) {
      const auto row = std::ranges::find_if(list.rows(), [&](const pb::JobRow& one) {
        return one.job() == run.job() &&
               (run.accepted_at_ms() == 0 ? one.run() == run.run()
                                          : one.accepted_at_ms() == run.accepted_at_ms());
      });
      model.parts.emplace_back();
      if (!wire::is_present(run) || row == list.rows().end()) continue;
      model.parts.back().row = *row;
      listed.runs.push_back(&*row);
    }
    listed.models.push_back(std::move(model));
  }
  return listed;
}

bool is_replaced(const pb::JobRow& row, const pb::JobList& list) {
  return wire::lacked_room_to_think(row) &&
         std::ranges::any_of(list.rows(), [&](const auto& other) {
           return other.model().commit() == row.model().commit() &&
                  !other.request().lm_eval().found_think_end().empty();
         });
}

// The latest first.
std::vector<ListedExperiment> experiments_and_other_runs(
    std::span<const pb::Experiment> experiments, const pb::JobList& list) {
  std::vector<ListedExperiment> all;
  std::set<const pb::JobRow*> covered;
  for (const pb::Experiment& experiment : experiments) {
    ListedExperiment listed = with_listed_runs(experiment, list);
    covered.insert(listed.runs.begin(), listed.runs.end());
    if (!listed.runs.empty()) all.push_back(std::move(listed));
  }
  for (const pb::JobRow& row : list.rows()) {
    if (covered.contains(&row) || is_replaced(row, list)) continue;
    const results::ModelResult model{wire::model_label(row.model()), {{row, {}}}};
    all.push_back({wire::own_run_name(row), row.accepted_at_ms(), {model}, {&row}});
  }
  std::ranges::stable_sort(all, std::greater<>(), &ListedExperiment::started_at_ms);
  return all;
}

std::string listed_models(const ListedExperiment& listed) {
  if (results::are_variants_of_one_model(listed.models))
    return fmt::format("{} variants", listed.models.size());
  if (listed.models.size() > 2) return fmt::format("{} models", listed.models.size());
  return fmt::to_string(fmt::join(results::short_names(listed.models), ", "));
}

std::string listed_selection(const ListedExperiment& listed) {
  std::set<std::string> tasks;
  for (const pb::JobRow* row : listed.runs) {
    for (const std::string& task : wire::selection_of(row->request()))
      tasks.insert(printable(task));
  }
  return tasks.size() > 2 ? fmt::format("{} tasks", tasks.size())
                          : fmt::to_string(fmt::join(tasks, ", "));
}

// The models' means or only scores, or else why there are none.
ScreenText::Cell listed_result(const ListedExperiment& listed) {
  int64_t settled = 0, total = 0;
  std::string state;
  for (const pb::JobRow* row : listed.runs) {
    settled += row->settled_items();
    total += row->total_items();
    if (row->state() != pb::JOB_STATE_DONE && state != "running") state = wire::state_word(*row);
    if (!wire::judge_warning(row->result()).empty()) return {"judge failed", Ink::kWarning};
  }
  if (!state.empty()) return {fmt::format("{} {}/{}", state, settled, total), Ink::kWarning};
  const results::ExperimentSummary summary =
      results::summarize(listed.models, std::vector<results::PairedTasks>(listed.models.size() - 1),
                         wire::Lead::kScorer);
  if (!std::ranges::all_of(summary.models, [](const auto& model) { return model.state.empty(); }))
    return {"incomplete", Ink::kWarning};
  if (!summary.mean && summary.tasks.size() != 1) return {"done"};
  const results::SummaryScore& row = summary.mean ? *summary.mean : summary.tasks.front();
  std::vector<double> scores;
  for (const results::SummaryScore::Cell& cell : row.cells) {
    if (!cell.score) return {"done"};  // The models differ in their tasks or scorers.
    scores.push_back(*cell.score);
  }
  const auto text = [&](double score) {
    return wire::score_number(score, row.is_share) + (row.is_share ? "%" : "");
  };
  if (scores.size() > 2)
    return {text(std::ranges::min(scores)) + " to " + text(std::ranges::max(scores))};
  return {text(scores.front()) + (scores.size() > 1 ? ", " + text(scores.back()) : "")};
}

std::string listed_age(int64_t age_ms) {
  const int64_t minutes = std::max<int64_t>(age_ms, 0) / 60'000, hours = minutes / 60;
  if (minutes == 0) return "just now";
  if (hours >= 48) return fmt::format("{} days ago", hours / 24);
  return hours > 0 ? fmt::format("{} h ago", hours) : fmt::format("{} min ago", minutes);
}

// Shortens the name, the models, the tasks and the user until the rows fit.
ScreenText::Rows fitted_list(const ScreenText::Rows& rows, const ScreenText& screen) {
  constexpr size_t kMinCellColumns = 8;
  ScreenText::Rows fitted = rows;
  for (size_t room = screen.columns() / 2; room >= kMinCellColumns && !screen.fits(fitted);
       --room) {
    for (const size_t column : std::array<size_t, 4>{0, 1, 2, 4}) {
      std::vector<std::string> texts;
      for (const auto& row : rows) texts.push_back(row[column].text);
      texts = shortened(std::move(texts), room);
      for (size_t i = 0; i < rows.size(); ++i) fitted[i][column].text = texts[i];
    }
  }
  return fitted;
}

}  // namespace

size_t add_experiment_list(std::span<const pb::Experiment> experiments, const pb::JobList& runs,
                           int64_t now_ms, ScreenText& screen) {
  constexpr size_t kLatestExperiments = 20;
  const std::vector<ListedExperiment> all = experiments_and_other_runs(experiments, runs);
  ScreenText::Rows rows{{{"NAME"}, {"MODELS"}, {"TASKS"}, {"RESULT"}, {""}, {"WHEN"}}};
  std::vector<std::string> reasons;
  for (const ListedExperiment& listed : all) {
    if (rows.size() > kLatestExperiments && !listed.is_in_progress()) continue;
    const pb::JobRow& first = *listed.runs.front();
    std::string name = printable(listed.name);
    if (name.empty()) name = listed.title.empty() ? wire::short_id(first.job()) : listed.title;
    if (!first.researcher().empty()) rows.front()[4].text = "USER";
    rows.push_back({{name + (first.request().is_private() ? " (private)" : "")},
                    {listed_models(listed)},
                    {listed_selection(listed)},
                    listed_result(listed),
                    {printable(first.researcher())},
                    {listed_age(now_ms - listed.started_at_ms), Ink::kDim}});
    const auto noted = std::ranges::find_if(
        listed.runs, [](const pb::JobRow* row) { return !listed_job_note(*row).empty(); });
    if (noted != listed.runs.end()) reasons.push_back(name + ": " + listed_job_note(**noted));
  }
  for (ScreenText::Cell& cell : rows.front()) cell.ink = Ink::kBold;
  for (auto& row : rows) {
    for (ScreenText::Cell& cell : row) cell.is_left = true;
  }
  screen.add_columns(fitted_list(rows, screen));
  for (const std::string& reason : reasons) screen.add_paragraph(reason, Ink::kDim);
  return all.size() + 1 - rows.size();
}

}  // namespace muster::cli
