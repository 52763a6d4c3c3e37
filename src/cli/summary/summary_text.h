#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/output/screen_text.h"
#include "results/comparison/gate.h"
#include "results/summary/experiment_summary.h"

namespace muster::cli {

struct SummaryFooter {
  bool shows_checks = false;         // A pool has computed the answers.
  std::vector<std::string> hints{};  // Such as the command that shows the answers.
};

// The scores, their caption, the warnings and last the verdict. One or two models have a row per
// task, and more have a row per model. `summary` is that of `models`.
void add_summary(std::span<const results::ModelResult> models,
                 const results::ExperimentSummary& summary, const SummaryFooter& footer,
                 ScreenText& screen);

// Only the hints, the warnings and the verdict.
void add_summary_end(const results::ExperimentSummary& summary, const SummaryFooter& footer,
                     ScreenText& screen);

// The last two below a table in a pipe, with one line for each sentence.
std::string verdict_paragraph(const results::ExperimentSummary& summary, bool with_warnings = true);

// What the summary does not show of a gate: why it failed, and last whether it did.
void add_gate(const results::Gate& gate, ScreenText& screen);

}  // namespace muster::cli
