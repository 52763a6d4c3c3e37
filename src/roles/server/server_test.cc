#include "roles/server/server.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "wire/model/capabilities.h"
#include "wire/pool_role.h"
#include "wire/runs/run_lists.h"

namespace muster::roles::server {
namespace {

constexpr Instant kStart{seconds(1000)};

bool removes_one(const Commit& commit) {
  return std::any_of(commit.changes.begin(), commit.changes.end(), [](const Change& change) {
    const auto* save = std::get_if<SaveMachine>(&change);
    return save != nullptr && save->row.removed_at_ms() != 0;
  });
}

// How long after the start a machine is removed that an operator had drained before; each commit is
// done at once.
Duration time_until_removal(Server& server) {
  for (Instant now = kStart; now < kStart + seconds(100); now += seconds(1)) {
    std::vector<Commit> commits = server.step(now, Tick{}).commits;
    while (!commits.empty()) {
      const Commit commit = commits.back();
      commits.pop_back();
      if (removes_one(commit)) return now - kStart;
      const Effects effects = server.step(now, Stored{commit.id, Outcome::kDone, ""});
      commits.insert(commits.end(), effects.commits.begin(), effects.commits.end());
    }
  }
  return Duration::max();
}

TEST(ServerTest, ADrainedStoreHasTimeToComeBackAfterAStart) {
  ServerState state;
  state.view.set_number(3);
  state.view.add_members()->set_machine("a");
  pb::MachineRow drained;
  drained.set_machine("a");
  drained.set_drained_at_ms(1000);
  state.machines.push_back(drained);
  Server server({.started_at_ms = 2000}, std::move(state), kStart);
  const Duration taken = time_until_removal(server);
  EXPECT_GE(taken, kServerGrace);
  EXPECT_LT(taken, Duration::max()) << "it stays away, and is no store any more";
}

TEST(ServerTest, WhoIsThereAndNotKnownIsToConnectAgain) {
  Server server({}, {}, kStart);
  pb::Envelope beat;
  beat.mutable_from()->set_machine("a");
  beat.mutable_heartbeat();
  const Effects effects = server.step(kStart, Received{beat});
  ASSERT_EQ(effects.send.size(), 1u);
  EXPECT_EQ(effects.send[0].envelope.to().machine(), "a");
  EXPECT_FALSE(effects.send[0].envelope.refused().final());
}

NodeJoined joined(const std::string& machine, pb::RoleFlag flag = pb::ROLE_FLAG_AUTO) {
  pb::Hello hello;
  hello.set_role_flag(flag);
  hello.set_release(kRelease);
  wire::add_engine(kNativeEngine, *hello.mutable_abilities());
  return {machine, hello, {}};
}

// A store that is told to end when the server has just begun anew. Who was here before could take
// its place, and is not back yet.
TEST(ServerTest, AStoreThatLeavesRightAfterAStartWaitsForTheOthers) {
  for (const bool has_others : {false, true}) {
    ServerState state;
    state.view.set_number(3);
    pb::Member& member = *state.view.add_members();
    member.set_machine("a");
    member.set_store_id("s");
    if (has_others) state.sightings.emplace_back().set_machine("b");
    Server server({.started_at_ms = 2000}, std::move(state), kStart);
    NodeJoined store = joined("a");
    store.hello.set_store_id("s");
    (void)server.step(kStart, store);
    pb::Envelope said = envelope_to_server();
    *said.mutable_from() = address(pb::ROLE_WORKER, "a");
    said.mutable_holding();
    (void)server.step(kStart, Received{said});
    said.mutable_heartbeat()->set_leaving(true);
    const auto may_leave = [&](Instant now) {
      const Effects effects = server.step(now, Received{said});
      return std::any_of(effects.send.begin(), effects.send.end(),
                         [](const Send& send) { return send.envelope.heartbeat().may_leave(); });
    };
    EXPECT_EQ(may_leave(kStart + seconds(1)), !has_others);
    EXPECT_TRUE(may_leave(kStart + kServerGrace)) << "nobody has come";
  }
}

// What a database has of machines and tokens, and which kinds of mail were posted. Each commit is
// done at once.
struct Written {
  std::map<std::string, pb::Sighting> sightings;
  std::map<std::string, pb::TokenRow> tokens;
  std::set<std::string> mails;
  pb::PoolRow pool;

  void step(Server& server, Instant now, const Event& event) {
    std::vector<Commit> commits = server.step(now, event).commits;
    while (!commits.empty()) {
      const Commit commit = commits.back();
      commits.pop_back();
      for (const Change& change : commit.changes) note(change);
      const Effects effects = server.step(now, Stored{commit.id, Outcome::kDone, ""});
      commits.insert(commits.end(), effects.commits.begin(), effects.commits.end());
    }
    server.check();
  }
  void note(const Change& change) {
    if (const auto* save = std::get_if<SaveSighting>(&change)) {
      sightings[save->row.machine()] = save->row;
    }
    if (const auto* save = std::get_if<SaveToken>(&change)) tokens[save->row.id()] = save->row;
    if (const auto* mail = std::get_if<PostMail>(&change)) mails.insert(mail->kind);
    if (const auto* save = std::get_if<SavePool>(&change)) pool = save->row;
  }
};

// The whole pool is stopped: a machine says that it leaves, and the server ends before its line
// does.
TEST(ServerTest, WhoWasToldToLeaveIsNotMissedAfterAStart) {
  struct Case {
    const char* name;
    bool says_so, is_drained, is_missed;
  };
  for (const Case& c :
       {Case{"nobody told it to", false, false, true}, Case{"it said so", true, false, false},
        Case{"an operator drained it", false, true, false}}) {
    Written written;
    Server first({.started_at_ms = 2000}, {}, kStart);
    const pb::Hello hello = joined("a").hello;
    written.step(first, kStart, NodeJoined{"a", hello, make_holder(pb::POOL_ROLE_WORKER, "Ada")});
    pb::Envelope beat = envelope_to_server();
    *beat.mutable_from() = address(pb::ROLE_UNSPECIFIED, "a");
    beat.mutable_heartbeat()->set_leaving(c.says_so);
    written.step(first, kStart + seconds(1), Received{beat});

    ServerState state;
    state.view.set_number(1);
    for (const auto& [machine, row] : written.sightings) state.sightings.push_back(row);
    ASSERT_EQ(state.sightings.size(), 1u) << c.name;
    state.machines.emplace_back().set_machine("a");
    state.machines.back().set_drained_at_ms(c.is_drained ? 1 : 0);
    Server next({.started_at_ms = 9000}, std::move(state), kStart);
    for (const Duration time : {Duration(), kServerGrace, kServerGrace + Notices::kSilentFor}) {
      written.step(next, kStart + time, Tick{});
    }
    EXPECT_EQ(written.mails.contains("machine_silent"), c.is_missed) << c.name;
  }
}

// Nodes come back when a server starts anew. One that was here as a worker alone comes as another.
TEST(ServerTest, ACoordinatorThatIsNewIsToldOfRightAfterAStart) {
  for (const bool has_coordinated : {false, true}) {
    ServerState state;
    state.view.set_number(1);
    state.sightings.emplace_back().set_machine("c");
    if (has_coordinated) state.pool.add_coordinators("c");
    Server server({.started_at_ms = 2000}, std::move(state), kStart);
    Written written;
    written.step(server, kStart, joined("c", pb::ROLE_FLAG_COORDINATOR));
    EXPECT_EQ(written.mails.contains("coordinator_connected"), !has_coordinated);
  }
}

// Its seals would count as long as it stays away. Where no token is asked for it came by none, and
// could not come back.
TEST(ServerTest, ACoordinatorOfARevokedTokenIsForgottenWhereverItIs) {
  for (const bool insecure : {false, true}) {
    ServerState state;
    state.pool.add_coordinators("away");
    Server server({.started_at_ms = 2000, .insecure = insecure}, std::move(state), kStart);
    Written written;
    NodeJoined here = joined("here", pb::ROLE_FLAG_COORDINATOR);
    here.holder = make_holder(pb::POOL_ROLE_COORDINATOR, "", "another");
    written.step(server, kStart, here);
    EXPECT_EQ(written.pool.coordinators_size(), 2);
    pb::Envelope call = envelope_to_server();
    *call.mutable_from() = address(pb::ROLE_CLIENT, "boss");
    *call.mutable_holder() = make_holder(pb::POOL_ROLE_OPERATOR);
    call.mutable_revoke_token()->set_id("0123456789abcdef");
    written.step(server, kStart, Received{call});
    ASSERT_EQ(written.pool.coordinators_size(), insecure ? 2 : 1);
    EXPECT_EQ(*written.pool.coordinators().rbegin(), "here");
  }
}

// A laptop that slept for a night: so did the time that steps are given.
TEST(ServerTest, GoesByTheClockOfItsMachine) {
  constexpr int64_t kMorningMs = 8 * 3'600'000;
  const std::string token = "0123456789abcdef";
  Server server({.started_at_ms = 2000}, {}, kStart);
  Written written;
  written.step(server, kStart, ClockSet{kMorningMs});
  written.step(server, kStart + seconds(1), joined("a"));
  EXPECT_EQ(written.sightings["a"].first_ms(), kMorningMs + 1000);
  pb::Envelope call = envelope_to_server();
  *call.mutable_from() = address(pb::ROLE_CLIENT, "boss");
  *call.mutable_holder() = make_holder(pb::POOL_ROLE_OPERATOR);
  pb::CreateToken& asked = *call.mutable_create_token();
  asked.set_id(token);
  asked.set_hash(std::string(32, 'h'));
  asked.set_role(pb::POOL_ROLE_WORKER);
  asked.set_ttl_s(3600);
  written.step(server, kStart + seconds(2), Received{call});
  EXPECT_EQ(written.tokens[token].created_at_ms(), kMorningMs + 2000);
}

// It may have been set wrong.
TEST(ServerTest, AClockThatLeapsAheadEndsNoRetention) {
  ServerState state;
  state.view.set_number(1);
  state.view.add_members()->set_machine("a");
  KeptRun over{1000, {}};
  over.run.set_job("j");
  state.kept.add(over);
  Server server({.started_at_ms = 2000, .retain = seconds(100)}, std::move(state), kStart);
  (void)server.step(kStart, ClockSet{40 * int64_t{86'400'000}});
  int kept = 0;
  for (const Send& send : server.step(kStart, joined("a")).send) {
    kept += send.envelope.pool_state().kept_size();
  }
  EXPECT_EQ(kept, 1);
}

// The states that a storage node, an idle worker and a storage node that has lost its lists are
// sent when a job ends, in a pool with so many queued and so many kept runs.
std::map<std::string, pb::PoolState> states_after_an_end(int runs) {
  ServerState state;
  state.view.set_number(1);
  for (const char* machine : {"store", "lost"}) state.view.add_members()->set_machine(machine);
  for (int i = 0; i < runs; ++i) {
    pb::JobRow& row = state.live.emplace_back();
    row.set_job("j" + std::to_string(i));
    row.set_run(1);
    row.set_state(pb::JOB_STATE_RUNNING);
    row.set_frozen_digest("digest");
    KeptRun over{1000, {}};
    over.run.set_job("k" + std::to_string(i));
    state.kept.add(over);
  }
  Server server({.started_at_ms = 2000, .retain = seconds(100)}, std::move(state), kStart);
  std::map<std::string, pb::PoolState> states;
  std::map<std::string, wire::RunLists> lists;
  std::vector<Event> events;
  const auto step = [&](Event first) {
    for (events.push_back(std::move(first)); !events.empty();) {
      const Effects effects = server.step(kStart, events.front());
      events.erase(events.begin());
      for (const Commit& commit : effects.commits)
        events.emplace_back(Stored{commit.id, Outcome::kDone, ""});
      for (const Send& send : effects.send) {
        if (!send.envelope.has_pool_state()) continue;
        const std::string& machine = send.envelope.to().machine();
        pb::PoolState whole = states[machine] = send.envelope.pool_state();
        EXPECT_EQ(lists[machine].complete(whole), wire::RunLists::Outcome::kWhole);
        if (machine != "idle") {
          EXPECT_EQ(whole.live_size() + whole.kept_size(), 2 * runs);
        }
        pb::Envelope seen = wire::pool_state_seen(whole.revision());
        *seen.mutable_from() = address(pb::ROLE_WORKER, machine);
        seen.mutable_pool_state_seen()->set_takes_changes(machine != "lost");
        events.emplace_back(Received{seen});
      }
    }
  };
  for (const char* machine : {"store", "idle", "lost"}) step(joined(machine));
  states.clear();
  pb::Envelope call = envelope_to_server();
  *call.mutable_from() = address(pb::ROLE_CLIENT, "boss");
  *call.mutable_holder() = make_holder(pb::POOL_ROLE_OPERATOR);
  call.mutable_cancel_job()->set_job("j0");
  step(Received{call});
  return states;
}

TEST(ServerTest, WhatANodeIsSentDoesNotGrowWithTheQueueOrTheKeptRuns) {
  const auto young = states_after_an_end(1), old = states_after_an_end(200);
  for (const char* machine : {"store", "idle"})
    EXPECT_EQ(old.at(machine).ByteSizeLong(), young.at(machine).ByteSizeLong()) << machine;
  ASSERT_EQ(old.at("store").kept_size(), 1);
  EXPECT_EQ(old.at("store").kept(0).job(), "j0");
  ASSERT_EQ(old.at("idle").gone_size(), 1);
  EXPECT_EQ(old.at("idle").gone(0), "j0");
  EXPECT_EQ(old.at("lost").changes_since(), 0u);
  EXPECT_EQ(old.at("lost").live_size(), 199);
  EXPECT_EQ(old.at("lost").kept_size(), 201);
}

// A rack's switch ends: what its job's coordinator is told costs a look at every node.
TEST(ServerTest, AJobThatLosesManyMachinesAtOnceIsToldOnce) {
  ServerState state;
  state.view.set_number(1);
  pb::JobRow& row = state.live.emplace_back();
  row.set_job("j");
  row.set_run(1);
  row.set_state(pb::JOB_STATE_RUNNING);
  row.set_coordinator("c");
  Server server({.started_at_ms = 2000}, std::move(state), kStart);
  Written written;
  written.step(server, kStart, joined("c", pb::ROLE_FLAG_COORDINATOR));
  for (const char* machine : {"a", "b", "d"}) {
    written.step(server, kStart, joined(machine));
    pb::Envelope holding = envelope_to_server();
    *holding.mutable_from() = address(pb::ROLE_WORKER, machine);
    holding.mutable_holding()->mutable_key()->set_job("j");
    holding.mutable_holding()->mutable_key()->set_run(1);
    written.step(server, kStart, Received{holding});
  }
  pb::Envelope beat = envelope_to_server();
  *beat.mutable_from() = address(pb::ROLE_UNSPECIFIED, "c");
  beat.mutable_heartbeat();
  written.step(server, kStart + seconds(7), Received{beat});

  std::vector<int> lent;  // As each Lend says.
  for (const Send& send : server.step(kStart + kSilence, Tick{}).send) {
    if (send.envelope.has_lend()) lent.push_back(send.envelope.lend().loans_size());
  }
  EXPECT_EQ(lent, std::vector<int>{0});
}

}  // namespace
}  // namespace muster::roles::server
