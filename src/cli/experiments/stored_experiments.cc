#include "cli/experiments/stored_experiments.h"

#include <utility>

#include "results/summary/baseline_order.h"

namespace muster::cli {

Result<std::vector<pb::Experiment>> list_experiments(client::PoolClient& pool,
                                                     pb::GetExperiments asked) {
  std::vector<pb::Experiment> all;
  for (bool has_more = true; has_more;) {
    MUSTER_TRY(pb::GetExperimentsReply page, pool.get_experiments(asked));
    has_more = page.has_more() && !page.experiments().empty();
    for (pb::Experiment& one : *page.mutable_experiments()) {
      asked.mutable_after()->set_id(one.id());
      asked.mutable_after()->set_started_at_ms(one.started_at_ms());
      results::restore_baseline_order(one);
      all.push_back(std::move(one));
    }
  }
  return all;
}

Result<std::vector<pb::Experiment>> experiments_named(client::PoolClient& pool,
                                                      const std::string& name) {
  pb::GetExperiments asked;
  asked.set_name(name);
  return list_experiments(pool, std::move(asked));
}

Result<std::vector<pb::Experiment>> recent_experiments(client::PoolClient& pool) {
  MUSTER_TRY(pb::GetExperimentsReply page, pool.get_experiments({}));
  for (pb::Experiment& one : *page.mutable_experiments()) results::restore_baseline_order(one);
  return std::vector(page.experiments().begin(), page.experiments().end());
}

Result<pb::Experiment> latest_experiment(client::PoolClient& pool) {
  MUSTER_TRY(const auto recent, recent_experiments(pool));
  if (!recent.empty()) return recent.front();
  return fail(Code::kNotFound, "you have no experiment here; 'muster run' starts one");
}

Status rename_experiments(client::PoolClient& pool, const std::string& name,
                          const std::string& to) {
  pb::PutExperiment asked;
  asked.mutable_renaming()->set_from(name);
  asked.mutable_renaming()->set_to(to);
  MUSTER_TRY_STATUS(pool.put_experiment(asked));
  return {};
}

Status remove_experiments(client::PoolClient& pool, const std::string& name) {
  pb::PutExperiment asked;
  asked.set_removed_name(name);
  MUSTER_TRY_STATUS(pool.put_experiment(asked));
  return {};
}

}  // namespace muster::cli
