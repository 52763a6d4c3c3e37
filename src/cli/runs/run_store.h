#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/runs/run_lookup.h"
#include "client/pool_client.h"
#include "muster/v1/pages.pb.h"
#include "results/comparison/run_comparison.h"
#include "wire/pb.h"

namespace muster::cli {

// What the lookup of runs reads from a pool, or from the kept runs. Tests hold the runs in memory.
class RunStore {
 public:
  virtual ~RunStore() = default;

  // As client::PoolClient::list().
  virtual Result<pb::JobList> list(const std::string& name) = 0;
  // A run with its marks and readers. The store must outlive it. kNotFound: there is none.
  virtual Result<results::RunItems> open(const RunName& name) = 0;
  // The caller's own, as from list_experiments().
  virtual Result<std::vector<pb::Experiment>> experiments(const pb::GetExperiments& asked) = 0;
  // kNotFound: the caller has none.
  virtual Result<pb::Experiment> latest_experiment() = 0;
  // As client::show_grading().
  virtual Status show_grading(const std::string& name, pb::JobRow& run) = 0;
  // Prints a note for the user.
  virtual void say(const std::string& note) = 0;

  // The experiments with this run, or with any of its job if the number is 0.
  Result<std::vector<pb::Experiment>> experiments_with(const RunName& name);
};

class PoolRunStore final : public RunStore {
 public:
  // `pool` must outlive the store.
  explicit PoolRunStore(client::PoolClient& pool) : pool_(pool) {}

  Result<pb::JobList> list(const std::string& name) override;
  Result<results::RunItems> open(const RunName& name) override;
  Result<std::vector<pb::Experiment>> experiments(const pb::GetExperiments& asked) override;
  Result<pb::Experiment> latest_experiment() override;
  Status show_grading(const std::string& name, pb::JobRow& run) override;
  void say(const std::string& note) override;

 private:
  client::PoolClient& pool_;
};

}  // namespace muster::cli
