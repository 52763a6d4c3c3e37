#include "roles/server/lending/open_shares.h"

#include <gtest/gtest.h>

#include "roles/server/lending/job_queue.h"
#include "roles/server/lending/lender.h"
#include "roles/server/state/pool_for_test.h"

namespace muster::roles::server {
namespace {

// The jobs' coordinators want every machine while they have work, and give recalled ones back at
// once.
class OpenSharesTest : public testing::Test {
 protected:
  ~OpenSharesTest() override { pool_.loans.check(); }

  void join(const std::string& machines, const std::string& owner = "") {
    pool_.loans.note_change();
    for (const char machine : machines) pool_.join({machine}, pb::ROLE_FLAG_AUTO, owner);
  }
  void submit(const std::string& job, bool is_open = true, const std::string& researcher = "") {
    pool_.commit(job, [&](pb::JobRow& row) {
      row.mutable_request()->set_is_open(is_open);
      row.set_researcher(researcher);
      row.set_accepted_at_ms(std::ssize(has_work_));
    });
    has_work_[job] = !is_open;
  }
  void settle_an_item(const std::string& job) {
    pb::JobProgress progress;
    progress.set_settled(pool_.jobs.at(job).row.settled_items() + 1);
    pool_.jobs.note_progress(job, progress);
  }
  // The machines of each job, after this time.
  std::string loans_after(Duration wait = {}) {
    now_ += wait;
    for (int round = 0; round < 8; ++round) {
      for (const auto& [job, has_work] : has_work_) {
        pb::WantWorkers want;
        want.set_count(has_work ? 100 : 2);
        want.set_is_idle(!has_work);
        for (const std::string& machine : pool_.loans.recalled(job)) {
          if (pool_.loans.job_of(machine) == job) want.add_released(machine);
        }
        pool_.loans.want(job, want);
        lender_.lend(now_, pool_.effects);
      }
    }
    std::string text;
    for (const auto& [job, has_work] : has_work_) {
      text += (text.empty() ? "" : " ") + job + "=";
      for (const std::string& machine : pool_.loans.lent(job)) text += machine;
    }
    return text;
  }

  PoolForTest pool_;
  Lender lender_{pool_.start, pool_.situation(), pool_.nodes,
                 pool_.loans, pool_.copies,      pool_.jobs};
  std::map<std::string, bool> has_work_;
  Instant now_ = PoolForTest::kStart;
};

TEST_F(OpenSharesTest, AModelAndAJudgeDivideFourMachinesWhetherTheyAreIdleOrNot) {
  join("abcd");
  submit("model");
  has_work_["model"] = true;
  EXPECT_EQ(loans_after(), "model=abcd");
  submit("judge");
  EXPECT_EQ(loans_after(), "judge=ab model=cd");
  has_work_ = {{"judge", true}, {"model", false}};
  EXPECT_EQ(loans_after(), "judge=ab model=cd");
  EXPECT_EQ(loans_after(seconds(599)), "judge=ab model=cd");
  loans_after(seconds(1));  // This plan lifts the judge's limit, and the next one recalls.
  EXPECT_EQ(loans_after(seconds(1)), "judge=abcd model=");
  has_work_["model"] = true;
  EXPECT_EQ(loans_after(), "judge=cd model=ab");
}

TEST_F(OpenSharesTest, WithTooFewMachinesBusyJobsAlternateOnceAMinute) {
  join("ab");
  submit("model");
  has_work_["model"] = true;
  EXPECT_EQ(loans_after(), "model=ab");
  submit("judge");
  has_work_["judge"] = true;
  EXPECT_EQ(loans_after(), "judge= model=ab");
  settle_an_item("model");
  EXPECT_EQ(loans_after(seconds(59)), "judge= model=ab");
  EXPECT_EQ(loans_after(seconds(1)), "judge=ab model=");
  EXPECT_EQ(loans_after(seconds(120)), "judge=ab model=") << "it is still loading";
  settle_an_item("judge");
  EXPECT_EQ(loans_after(seconds(1)), "judge= model=ab");
  has_work_["model"] = false;
  EXPECT_EQ(loans_after(), "judge=ab model=") << "an idle holder gives way at once";
  has_work_["judge"] = false;
  EXPECT_EQ(loans_after(seconds(3600)), "judge=ab model=");
}

TEST_F(OpenSharesTest, TwoResearchersTakeTurnsInsteadOfSplittingTheOnlyGroup) {
  join("ab");
  submit("ada's", /*is_open=*/true, "ada");
  has_work_["ada's"] = true;
  EXPECT_EQ(loans_after(), "ada's=ab");
  submit("eve's", /*is_open=*/true, "eve");
  has_work_["eve's"] = true;
  EXPECT_EQ(loans_after(), "ada's=ab eve's=");
  settle_an_item("ada's");
  EXPECT_EQ(loans_after(seconds(60)), "ada's= eve's=ab");
  join("cd");
  EXPECT_EQ(loans_after(), "ada's=cd eve's=ab");
}

TEST_F(OpenSharesTest, AResearcherWithTwoBusyOpenJobsGetsAnEqualShare) {
  join("abcd");
  for (const char* job : {"judge", "model"}) {
    submit(job, true, "ada");
    has_work_[job] = true;
  }
  loans_after();
  submit("other", false, "ben");
  has_work_["judge"] = has_work_["model"] = false;
  join("efghijkl");
  loans_after(seconds(1));
  has_work_["judge"] = has_work_["model"] = true;
  for (int i = 0; i < 5; ++i) loans_after(seconds(1));
  EXPECT_EQ(pool_.loans.lent("other").size(), 6U);
  EXPECT_EQ(pool_.loans.lent("judge").size() + pool_.loans.lent("model").size(), 6U);
}

TEST_F(OpenSharesTest, EachGroupHasTwoOwners) {
  join("ab", "x");
  submit("model");
  EXPECT_EQ(loans_after(), "model=ab");
  join("cd", "y");
  submit("judge");
  EXPECT_EQ(loans_after(), "judge=cd model=ab");
  has_work_ = {{"judge", true}, {"model", true}};
  loans_after();
  for (const char* job : {"model", "judge"}) {
    const auto& lent = pool_.loans.lent(job);
    EXPECT_EQ(lent.count("a") + lent.count("b"), 1U) << job;
    EXPECT_EQ(lent.count("c") + lent.count("d"), 1U) << job;
  }
}

TEST_F(OpenSharesTest, AnIdleJobKeepsItsMachinesUntilAnotherJobWantsThem) {
  join("ab");
  submit("open");
  EXPECT_EQ(loans_after(), "open=ab");
  submit("closed", /*is_open=*/false);
  EXPECT_EQ(loans_after(seconds(4)), "closed= open=ab");
  EXPECT_EQ(loans_after(seconds(1)), "closed=ab open=");
}

TEST_F(OpenSharesTest, OpenJobsNeitherQueueNorHoldUpTheQueue) {
  for (const char* job : {"1", "2", "3", "4", "5", "6", "7", "8", "9", "a", "b", "c"}) {
    pool_.commit(job, [&](pb::JobRow& row) {
      row.mutable_request()->set_is_open(*job != 'a');
      row.clear_coordinator();
    });
  }
  EXPECT_TRUE(queued_jobs(pool_.situation()).empty());
}

}  // namespace
}  // namespace muster::roles::server
