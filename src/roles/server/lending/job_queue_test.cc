#include "roles/server/lending/job_queue.h"

#include <gtest/gtest.h>

#include "roles/server/lending/demand.h"
#include "roles/server/state/pool_for_test.h"

namespace muster::roles::server {
namespace {

class JobQueueTest : public testing::Test {
 protected:
  // Jobs are numbered from 0 in the order of submission.
  template <typename Change>
  void submit(size_t count, Change change) {
    for (size_t i = 0; i < count; ++i) {
      pool_.commit(std::to_string(submitted_++), [&](pb::JobRow& row) {
        row.clear_coordinator();
        row.set_accepted_at_ms(submitted_);
        change(row);
      });
    }
  }
  void submit(size_t count) {
    submit(count, [](pb::JobRow&) {});
  }
  // The jobs that leave the queue now.
  std::string admit() {
    auto queued = queued_jobs(pool_.situation());
    std::string admitted;
    for (const std::string& id : pool_.jobs.live()) {
      if (pool_.jobs.at(id).is_admitted()) continue;
      pool_.jobs.set_queued(id, queued[id]);
      if (pool_.jobs.at(id).is_admitted()) admitted += (admitted.empty() ? "" : " ") + id;
    }
    return admitted;
  }

  PoolForTest pool_;
  int64_t submitted_ = 0;
};

TEST_F(JobQueueTest, TheResearcherWithTheFewestMachinesIsNextInTheQueue) {
  const auto waiting_of = [](const char* researcher) {
    return [researcher](pb::JobRow& row) {
      row.set_researcher(researcher);
      row.set_reason("no machine is free to compute");
      row.set_cause(to_string(Cause::kNoFreeMachine));
    };
  };
  submit(1, waiting_of("ada"));
  EXPECT_TRUE(queue_places(pool_.situation()).empty()) << "no other job is in the way";
  submit(1, waiting_of("ada"));
  submit(2, waiting_of("bob"));
  submit(1);  // It waits for no machine.
  pool_.join("w1");
  pool_.loans.lend("w1", "0");
  auto places = queue_places(pool_.situation());
  ASSERT_EQ(places.size(), 3U);
  EXPECT_EQ(places["2"].place(), 1U);
  EXPECT_EQ(places["1"].place(), 2U);
  EXPECT_EQ(places["3"].place(), 3U);
  EXPECT_EQ(places["3"].running(), 1U);
  ASSERT_EQ(places["3"].ahead_size(), 1);
  EXPECT_EQ(places["3"].ahead(0).researcher(), "ada");
}

TEST_F(JobQueueTest, AdmitsAFewJobsOfEachResearcherAndCountsTheRestAsDemand) {
  submit(10);
  submit(1, [](pb::JobRow& row) { row.set_researcher("bob"); });
  EXPECT_EQ(admit(), "0 1 10 2");
  EXPECT_EQ(admit(), "");
  EXPECT_EQ(pool_.jobs.at("3").row.cause(), "queued");
  EXPECT_EQ(worker_demand(pool_.situation()).missing(), 0u) << "no coordinator could use them";
  pool_.join("coord", pb::ROLE_FLAG_COORDINATOR);
  EXPECT_EQ(worker_demand(pool_.situation()).missing(), 14u);
}

TEST_F(JobQueueTest, AdmitsTheNextJobOfABusyMachine) {
  pool_.join("a");
  submit(10);
  EXPECT_EQ(admit(), "0 1 2");
  pool_.loans.lend("a", "0");
  pool_.loans.plan("a", "4");
  EXPECT_EQ(admit(), "4");
}

TEST_F(JobQueueTest, JobsThatNoMachineCanRunSaySoAndBlockNothing) {
  pool_.join("a");
  submit(20, [](pb::JobRow& row) { row.mutable_model()->mutable_shared()->add_owners("nobody"); });
  submit(1);
  EXPECT_EQ(admit(), "0 1 2 20");
  EXPECT_EQ(pool_.jobs.at("3").row.cause(), "no suitable machine");
}

TEST_F(JobQueueTest, AnIdleMachineGetsAJobThatItCanRun) {
  for (const char* machine : {"a", "b"}) pool_.join(machine);
  submit(10);
  EXPECT_EQ(admit(), "0 1 2");
  pool_.loans.lend("a", "0");
  for (const char* job : {"0", "1", "2"}) pool_.want(job, 9, {"b"});
  EXPECT_EQ(admit(), "3");
}

TEST_F(JobQueueTest, AStalledSweepIsBoundedAndBlocksNoOtherJob) {
  pool_.join("a");
  submit(30);
  size_t stalled = 0;
  while (!admit().empty()) {
    for (; stalled < 30 && pool_.jobs.at(std::to_string(stalled)).is_admitted(); ++stalled)
      pool_.want(std::to_string(stalled), 9, {"a"});
  }
  EXPECT_EQ(stalled, 2 + kMaxSpareSweepJobs);
  submit(1, [](pb::JobRow& row) { row.mutable_request()->add_tasks("piqa"); });
  EXPECT_EQ(admit(), "30");
}

}  // namespace
}  // namespace muster::roles::server
