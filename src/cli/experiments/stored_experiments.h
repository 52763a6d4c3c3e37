#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Reads and changes the user's own experiments.
namespace muster::cli {

// All that fit, the latest first, however many calls that takes.
Result<std::vector<pb::Experiment>> list_experiments(client::PoolClient& pool,
                                                     pb::GetExperiments asked);

// Those with a run of this name, or in this group.
Result<std::vector<pb::Experiment>> experiments_named(client::PoolClient& pool,
                                                      const std::string& name);
// As many as one reply holds, the latest first.
Result<std::vector<pb::Experiment>> recent_experiments(client::PoolClient& pool);
// The one that started last. kNotFound: there is none.
Result<pb::Experiment> latest_experiment(client::PoolClient& pool);

// These reach the experiments with this name or in this group, and change no run.
Status rename_experiments(client::PoolClient& pool, const std::string& name, const std::string& to);
Status remove_experiments(client::PoolClient& pool, const std::string& name);

}  // namespace muster::cli
