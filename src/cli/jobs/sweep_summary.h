#pragma once

#include <span>

#include "cli/jobs/job_output.h"
#include "cli/jobs/sweep.h"
#include "client/pool_client.h"

namespace muster::cli {

// Whether the summary can stand for these jobs. Rankings, scores that are not final and tasks
// without a score have tables of their own.
bool has_terminal_summary(client::PoolClient& pool, std::span<const SweepJob> jobs);

// Pairs each model with the first, and prints the summary. Answers that cannot be read give a
// warning. `experiment` is the id for the link to the website, or empty.
void print_terminal_summary(client::PoolClient& pool, std::span<const SweepJob> jobs,
                            const JobOutput& output, const std::string& experiment);

}  // namespace muster::cli
