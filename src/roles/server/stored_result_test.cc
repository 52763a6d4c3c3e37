#include "roles/server/stored_result.h"

#include <gtest/gtest.h>

#include "roles/server/state/pool_for_test.h"
#include "wire/results/grades.h"

namespace muster::roles::server {
namespace {

TEST(StoredResultTest, MissingVotesAreComputedOnceThePoolCan) {
  PoolForTest pool;
  pb::JobRow run;
  run.set_state(pb::JOB_STATE_DONE);
  const auto is_sufficient = [&] { return is_result_sufficient(pool.situation(), run); };
  pb::TaskResult& task = *run.mutable_result()->add_tasks();
  task.set_items_below(3);
  EXPECT_FALSE(is_sufficient()) << "no vote is left";
  task.set_least_votes(1);
  pool.join("coordinator", pb::ROLE_FLAG_COORDINATOR);
  pool.join("first");
  pool.join("faulty");
  pool.quarantine("faulty");
  EXPECT_TRUE(is_sufficient());
  pool.join("second");
  EXPECT_FALSE(is_sufficient());
  run.mutable_request()->set_adaptive(true);
  EXPECT_TRUE(is_sufficient());
  task.set_items_revoked(1);
  EXPECT_FALSE(is_sufficient());
}

TEST(StoredResultTest, MissingFirstChecksAreDoneOnceThePoolCan) {
  PoolForTest pool;
  pb::JobRow run;
  run.set_state(pb::JOB_STATE_DONE);
  pb::TaskResult& task = *run.mutable_result()->add_tasks();
  task.set_items(60);
  const auto is_sufficient_with = [&](int64_t checks) {
    task.set_items_below(60 - checks);
    task.set_items_trusted_alone(60 - checks);
    return is_result_sufficient(pool.situation(), run);
  };
  pool.join("first");
  EXPECT_TRUE(is_sufficient_with(0));
  pool.join("second");
  EXPECT_FALSE(is_sufficient_with(4));
  EXPECT_TRUE(is_sufficient_with(5));
}

TEST(StoredResultTest, OutdatedMetricsAreComputedAgainOnceThePoolCan) {
  PoolForTest pool;
  pb::JobRow run;
  run.set_state(pb::JOB_STATE_DONE);
  const auto is_sufficient = [&] { return is_result_sufficient(pool.situation(), run); };
  pb::TaskResult& task = *run.mutable_result()->add_tasks();
  task.set_output_type("generate_until");
  task.add_metrics()->set_name("exact_match");
  pool.join("worker");
  EXPECT_TRUE(is_sufficient()) << "no coordinator could score it";
  pool.join("coordinator", pb::ROLE_FLAG_COORDINATOR);
  EXPECT_FALSE(is_sufficient());
  task.set_metrics_edition(wire::kMetricsEdition);
  EXPECT_TRUE(is_sufficient());
  pb::MetricTraits& traits = *task.add_metrics()->mutable_traits();
  traits.set_is_of_scorer(true);
  EXPECT_FALSE(is_sufficient()) << "earlier rules computed its muster_acc";
  traits.set_rules_edition(wire::kRulesEdition);
  EXPECT_TRUE(is_sufficient());
  task.set_metrics_edition(0);
  task.set_output_type("multiple_choice");
  EXPECT_TRUE(is_sufficient());
}

}  // namespace
}  // namespace muster::roles::server
