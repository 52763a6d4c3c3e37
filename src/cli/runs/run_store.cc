#include "cli/runs/run_store.h"

#include <utility>

#include "cli/experiments/stored_experiments.h"
#include "cli/runs/pool_comparison.h"
#include "client/gradings.h"

namespace muster::cli {

Result<std::vector<pb::Experiment>> RunStore::experiments_with(const RunName& name) {
  pb::GetExperiments asked;
  asked.set_job(name.job);
  asked.set_run(name.run);
  return experiments(asked);
}

Result<pb::JobList> PoolRunStore::list(const std::string& name) { return pool_.list(name); }

Result<results::RunItems> PoolRunStore::open(const RunName& name) {
  MUSTER_TRY(pb::ItemsReply reply, pool_.items(name.job, name.run));
  return readable_in_pool(pool_, {.row = std::move(*reply.mutable_row()),
                                  .tasks = {reply.tasks().begin(), reply.tasks().end()}});
}

Result<std::vector<pb::Experiment>> PoolRunStore::experiments(const pb::GetExperiments& asked) {
  return list_experiments(pool_, asked);
}

Result<pb::Experiment> PoolRunStore::latest_experiment() { return cli::latest_experiment(pool_); }

Status PoolRunStore::show_grading(const std::string& name, pb::JobRow& run) {
  return client::show_grading(pool_, run, name);
}

void PoolRunStore::say(const std::string& note) { pool_.on_news(note); }

}  // namespace muster::cli
