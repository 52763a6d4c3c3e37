#pragma once

#include <optional>
#include <string>

#include "cli/jobs/job_output.h"
#include "cli/jobs/sweep_ranking.h"

namespace muster::cli {

// Whether the command ends with the terminal's summary. Scores that are not final have tables of
// their own.
bool ends_with_summary(const SweepReader& reader);

// Answers that cannot be read give a warning. Quantized files and KL divergences show `ranking` in
// place of the scores. `experiment` is the id for the link to the website, or empty.
void print_terminal_summary(SweepReader& reader, const std::optional<results::Ranking>& ranking,
                            const JobOutput& output, const std::string& experiment);

}  // namespace muster::cli
