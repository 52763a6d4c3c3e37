#pragma once

#include <optional>
#include <span>

#include "cli/jobs/sweep.h"
#include "client/pool_client.h"
#include "results/ranking.h"

namespace muster::cli {

// Compares each finished job with the first that has its tasks, by the gradings that the jobs show.
// A job whose answers cannot be read gets a warning, because its scores are still valid.
results::Ranking rank_sweep_jobs(client::PoolClient& pool, std::span<const SweepJob> jobs,
                                 wire::Lead lead);

// The same, but none unless the jobs are variants or a later model is quantized. It has no tasks if
// the first model did not finish.
std::optional<results::Ranking> read_sweep_ranking(client::PoolClient& pool,
                                                   std::span<const SweepJob> jobs, wire::Lead lead);

}  // namespace muster::cli
