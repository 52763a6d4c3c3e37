#include "roles/server/listings.h"

#include <gtest/gtest.h>

#include "roles/server/state/pool_for_test.h"
#include "wire/pool_role.h"

namespace muster::roles::server {
namespace {

constexpr int64_t kNowMs = 5'000'000;

// Rows of 100 kB: eight have room.
const std::string kLong(100u << 10, 'x');

// Also of those that are not there (`all`), and behind a machine.
pb::PoolStatus status_of(const PoolForTest& pool, bool all = false, const std::string& after = "") {
  pb::GetStatus asked;
  asked.set_all(all);
  asked.set_after(after);
  return pool_status(pool.situation(), asked, kNowMs);
}

TEST(PoolState, IsWhatTheNodeIsToBe) {
  PoolForTest pool({"s"});
  for (const char* machine : {"s", "m"}) pool.join(machine);
  pool.join("coord", pb::ROLE_FLAG_COORDINATOR);
  pool.commit("j", [](pb::JobRow& row) { row.mutable_model()->set_name("ORG/NAME"); });
  pool.commit("over", [](pb::JobRow& row) {
    row.set_state(pb::JOB_STATE_DONE);
    row.set_ended_at_ms(kNowMs - 1000);
    row.set_frozen_digest("digest");
  });
  pool.loans.lend("m", "j");
  pb::PoolRow row;
  row.set_pool("the pool");
  row.add_coordinators("coord");
  const auto state_for = [&](const std::string& machine) {
    return pool_state(pool.situation(), row, machine, kNowMs);
  };
  const pb::PoolState worker = state_for("m");
  EXPECT_EQ(worker.pool(), "the pool");
  EXPECT_EQ(worker.view().members_size(), 1);
  ASSERT_EQ(worker.live_size(), 1);
  EXPECT_EQ(worker.live(0).job(), "j");
  EXPECT_EQ(worker.lent().job(), "j");
  EXPECT_EQ(worker.model().name(), "ORG/NAME");
  EXPECT_EQ(worker.coordinator(), "coord");
  EXPECT_TRUE(worker.lent_known());
  EXPECT_EQ(worker.kept_size(), 0) << "it keeps no records";
  EXPECT_EQ(worker.coordinators_size(), 0);
  const pb::PoolState store = state_for("s");
  ASSERT_EQ(store.kept_size(), 1);
  EXPECT_EQ(store.kept(0).job(), "over");
  EXPECT_FALSE(store.has_lent());
  EXPECT_EQ(state_for("coord").coordinators_size(), 1);
}

TEST(PoolState, SaysThatAStoreIsExcluded) {
  PoolForTest pool;
  pool.join("m");
  EXPECT_FALSE(pool_state(pool.situation(), {}, "m", kNowMs).excluded());
  pb::StoreState problem;
  problem.set_problem("no space");
  pool.nodes.note_store("m", problem);
  EXPECT_TRUE(pool_state(pool.situation(), {}, "m", kNowMs).excluded());
}

TEST(PoolState, NamesTheLatestOfWhatIsKeptAsFarAsThereIsRoom) {
  PoolForTest pool({"s"});
  pool.join("s");
  for (int i = 0; i < 12; ++i) {
    pool.commit("j" + std::to_string(10 + i), [&](pb::JobRow& row) {
      row.set_state(pb::JOB_STATE_DONE);
      row.set_ended_at_ms(kNowMs - 12 + i);
      row.set_frozen_digest("digest");
      row.add_assignments()->set_coordinator(kLong);
    });
  }
  const pb::PoolState state = pool_state(pool.situation(), {}, "s", kNowMs);
  ASSERT_EQ(state.kept_size(), 8);
  EXPECT_EQ(state.kept(0).job(), "j21");
  EXPECT_LE(state.ByteSizeLong(), kMostFound);
}

TEST(PoolStatus, CountsWhatItLeavesOut) {
  PoolForTest pool;
  pool.join("m");
  pool.join("n", pb::ROLE_FLAG_AUTO, "ann");
  for (int i = 0; i < 12; ++i) {
    pool.commit("j" + std::to_string(i), [](pb::JobRow& row) { row.set_reason(kLong); });
  }
  const pb::PoolStatus status = status_of(pool);
  EXPECT_EQ(status.jobs_size(), 4) << "half of the room is for machines";
  EXPECT_EQ(status.machines_size(), 2);
  EXPECT_EQ(status.left_out(), 8u);
  PoolForTest small;
  small.join("n", pb::ROLE_FLAG_AUTO, "ann");
  small.quarantine("n");
  const pb::PoolStatus all = status_of(small);
  ASSERT_EQ(all.machines_size(), 1);
  EXPECT_EQ(all.machines(0).state(), "quarantined");
  EXPECT_EQ(all.machines(0).owner(), "ann");
  EXPECT_TRUE(all.machines(0).quarantined());
  EXPECT_EQ(all.machines(0).strikes(), 3u);
  EXPECT_EQ(all.left_out(), 0u);
}

TEST(PoolStatus, ListsMachinesAsFarAsThereIsRoomAndTheOthersBehindThem) {
  PoolForTest pool;
  pb::StoreState problem;
  problem.set_problem(kLong);
  for (int i = 0; i < 12; ++i) {
    const std::string machine = "m" + std::to_string(i);
    pool.join(machine);
    pool.nodes.note_store(machine, problem);
  }
  pool.commit("j");
  const pb::PoolStatus status = status_of(pool);
  EXPECT_EQ(status.machines_size(), 8);
  EXPECT_EQ(status.left_out(), 4u);
  EXPECT_EQ(status.behind(), 4u);
  EXPECT_EQ(status.next(), status.machines(7).machine());
  EXPECT_LE(status.ByteSizeLong(), kMostFound);
  const pb::PoolStatus others = status_of(pool, false, status.next());
  ASSERT_EQ(others.machines_size(), 4);
  EXPECT_GT(others.machines(0).machine(), status.next());
  EXPECT_EQ(others.next(), "");
  EXPECT_EQ(others.left_out(), 0u);
  EXPECT_EQ(others.jobs_size(), 0) << "they were said before";
}

TEST(PoolStatus, SaysWhyAMachineIsIdleAsWhySaysIt) {
  PoolForTest pool;
  pool.join("m");
  pb::MachineRow row;
  row.set_machine("m");
  row.set_strikes(1);
  row.add_charges()->set_difference("-7, others -5");
  pool.standings.restore(row);
  EXPECT_EQ(status_of(pool).machines(0).reason(), "no job is running") << "not one lost vote";
  pool.commit("j");
  pool.loans.lend("m", "j");
  EXPECT_EQ(status_of(pool).machines(0).reason(), "");
  row.set_quarantined(true);
  pool.standings.restore(row);
  EXPECT_EQ(status_of(pool).machines(0).reason(), "outvoted: -7, others -5");
}

TEST(PoolStatus, SaysWhoWasHereLatelyAndSinceWhen) {
  PoolForTest pool;
  const int64_t long_ago = kNowMs - 2 * Sightings::kLatelyMs;
  pool.join("here");
  pool.sightings.note_joined(long_ago, "here", wire::make_holder(pb::POOL_ROLE_WORKER, "ann"));
  for (const char* machine : {"lately", "long ago", "removed"}) {
    pool.sightings.note_joined(long_ago, machine, wire::make_holder(pb::POOL_ROLE_WORKER, "ann"));
    pool.sightings.note_left(long_ago + 1, machine);
  }
  pool.sightings.note_left(kNowMs - 5, "lately");
  pb::MachineRow removed;
  removed.set_machine("removed");
  removed.set_removed_at_ms(7);
  pool.standings.restore(removed);
  EXPECT_EQ(status_of(pool).machines_size(), 1);
  const pb::PoolStatus all = status_of(pool, true);
  ASSERT_EQ(all.machines_size(), 3);
  EXPECT_EQ(all.machines(0).first_seen_ms(), long_ago);
  EXPECT_EQ(all.machines(0).last_seen_ms(), 0);
  EXPECT_EQ(all.machines(1).machine(), "lately");
  EXPECT_EQ(all.machines(1).state(), "away");
  EXPECT_EQ(all.machines(1).last_seen_ms(), kNowMs - 5);
  EXPECT_EQ(all.machines(1).owner(), "ann");
  EXPECT_EQ(all.machines(2).state(), "removed");
  const pb::PoolStatus behind = status_of(pool, true, "here");
  ASSERT_EQ(behind.machines_size(), 2);
  EXPECT_EQ(behind.machines(0).machine(), "lately");
}

TEST(PoolStatus, SaysWhatAMachineIsLentToAndThatItLeaves) {
  PoolForTest pool;
  pool.join("m");
  pool.commit("j");
  pool.loans.lend("m", "j");
  pool.nodes.note_leaving("m");
  pool.sightings.note_joined(kNowMs - 9, "m", wire::make_holder(pb::POOL_ROLE_WORKER, ""));
  pool.sightings.note_left(kNowMs, "m");  // As it has said.
  const pb::PoolStatus status = status_of(pool, true);
  ASSERT_EQ(status.machines_size(), 1);
  EXPECT_EQ(status.machines(0).last_seen_ms(), 0) << "it is there still";
  EXPECT_EQ(status.machines(0).job(), "j");
  EXPECT_TRUE(status.machines(0).leaving());
}

TEST(CountAll, PutsEachMachineUnderOneState) {
  PoolForTest pool({"s", "t"});
  pool.join("coord", pb::ROLE_FLAG_COORDINATOR);
  for (const char* machine : {"s", "t", "m", "q", "i"}) pool.join(machine);
  pool.join("c", pb::ROLE_FLAG_COMPUTE);
  pool.quarantine("q");
  pool.commit("j");
  pool.commit("k", [](pb::JobRow& row) { row.clear_coordinator(); });
  for (const char* machine : {"m", "t", "c"}) pool.loans.lend(machine, "j");
  Gauges gauges;
  count_all(pool.situation(), gauges);
  using Machines = decltype(gauges.machines);
  EXPECT_EQ(gauges.machines, (Machines{{{"coordinator", "coordinator"}, 1},
                                       {{"auto", "storage"}, 1},
                                       {{"auto", "lent"}, 2},
                                       {{"auto", "quarantined"}, 1},
                                       {{"auto", "idle"}, 1},
                                       {{"compute", "lent"}, 1}}));
  EXPECT_EQ(gauges.jobs, (decltype(gauges.jobs){{"assigned", 1}, {"waiting", 1}}));
}

TEST(JobList, BeginsWithWhatWasAcceptedLast) {
  PoolForTest pool;
  for (int i = 0; i < 12; ++i) {
    pool.commit("j" + std::to_string(10 + i), [&](pb::JobRow& row) {
      row.set_accepted_at_ms(i);
      row.set_reason(kLong);
      if (i % 2 == 0) row.set_state(pb::JOB_STATE_DONE);
    });
  }
  pool.jobs.write({pool.jobs.at("j21").row, {}, {}, {}}, pool.effects);
  pb::JobRow begins;
  begins.set_job("new");
  pool.jobs.write({begins, {}, {}, {}}, pool.effects);
  pool.found.in_all = 100;
  pb::JobRow older = pool.jobs.at("j19").row;
  older.set_settled_items(-1);
  pool.found.rows.push_back(older);
  pb::JobRow before;  // Of the one whose next run begins.
  before.set_job("new");
  before.set_accepted_at_ms(99);
  pool.found.rows.push_back(before);
  const pb::JobList list = job_list(pool.jobs, pool.found);
  std::string jobs;
  for (const pb::JobRow& row : list.rows()) jobs += row.job() + " ";
  EXPECT_EQ(jobs, "new j21 j20 j19 j18 j17 j16 j15 j14 ");
  EXPECT_EQ(list.rows(3).settled_items(), 0) << "of what goes on more is known here";
  EXPECT_EQ(list.left_out(), 91u);
}

TEST(JobList, APageEndsWhereTheDatabaseHasStopped) {
  PoolForTest pool;
  for (const int accepted_ms : {9, 7, 5, 3, 1}) {
    pool.commit("j" + std::to_string(accepted_ms), [&](pb::JobRow& row) {
      row.set_accepted_at_ms(accepted_ms);
      if (accepted_ms == 7 || accepted_ms == 3) row.set_state(pb::JOB_STATE_DONE);
    });
  }
  pool.found.in_all = 50;
  const pb::JobList list = job_list(pool.jobs, pool.found, {}, "", &pool.jobs.at("j9").row);
  std::string jobs;
  for (const pb::JobRow& row : list.rows()) jobs += row.job() + " ";
  EXPECT_EQ(jobs, "j7 j5 j3 ");
  EXPECT_EQ(list.left_out(), 47u);
  EXPECT_TRUE(list.is_continued());
}

}  // namespace
}  // namespace muster::roles::server
