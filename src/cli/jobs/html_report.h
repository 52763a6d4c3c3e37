#pragma once

#include <CLI/CLI.hpp>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/jobs/sweep_ranking.h"
#include "results/comparison/run_comparison.h"

// --html, which writes a report in one file (docs/reference/result-files.md). The functions say on
// stderr where it is and what it leaves out. kDisk: the file cannot be written.
namespace muster::cli {

// `path` must outlive `command`.
void add_html_flag(CLI::App& command, std::string& path);

// The jobs of `muster results`, with the first as the baseline.
Status write_results_report(const std::string& path, SweepReader& reader);

// The two sides of `muster compare`, which have their readers. `comparisons` is not empty.
// `gate` is as in results::ReportSources.
Status write_comparison_report(const std::string& path,
                               std::span<const results::ModelResult> models,
                               const results::ExperimentSummary& summary,
                               const std::vector<results::TaskComparison>& comparisons,
                               wire::Lead lead, const std::string& gate);

}  // namespace muster::cli
