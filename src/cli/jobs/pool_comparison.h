#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "results/run_comparison.h"

namespace muster::cli {

// results::compare_runs() with the groups, on the items' values in a pool. An empty `metric` lets
// `lead` choose. Errors are those of the server.
Result<std::vector<results::TaskComparison>> compare_in_pool(client::PoolClient& pool,
                                                             const results::RunItems& a,
                                                             const results::RunItems& b,
                                                             const std::string& metric,
                                                             wire::Lead lead);

}  // namespace muster::cli
