#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/output/screen_text.h"
#include "results/comparison/gate.h"
#include "results/summary/experiment_summary.h"

namespace muster::cli {

struct SummaryFooter {
  bool shows_checks = false;           // A pool has computed the answers.
  std::vector<std::string> hints{};    // Such as the command that shows the answers.
  std::vector<std::string> remarks{};  // On the tasks that have no row.
};

// The scores, their caption, the warnings and last the verdict. One or two models have a row per
// task, and more have a row per model. `summary` is that of `models`.
void add_summary(std::span<const results::ModelResult> models,
                 const results::ExperimentSummary& summary, const SummaryFooter& footer,
                 ScreenText& screen);

// Only the rows of one model. Each of `tasks` has a row in `summary`, or is left out.
void add_task_rows(std::span<const pb::TaskResult> tasks, const results::ExperimentSummary& summary,
                   ScreenText& screen);

// The changes of the values of --group_by, below a table in a pipe. Empty without them.
std::string value_changes_paragraph(const results::ExperimentSummary& summary);

// Only the hints, the warnings and the verdict.
void add_summary_end(const results::ExperimentSummary& summary, const SummaryFooter& footer,
                     ScreenText& screen);

// The last two below a table in a pipe, with one line for each sentence.
std::string verdict_paragraph(const results::ExperimentSummary& summary, bool with_warnings = true);

// What the summary does not show of a gate: why it failed, and last whether it did.
void add_gate(const results::Gate& gate, ScreenText& screen);

// The same as plain text, for a report.
std::string reported_gate(const results::Gate& gate);

}  // namespace muster::cli
