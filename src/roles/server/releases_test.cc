#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "roles/server/server.h"
#include "roles/server/state/pool_for_test.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/pool_role.h"
#include "wire/release.h"

namespace muster::roles::server {
namespace {

using testing::HasSubstr;

// A server with one stored job, which has no coordinator yet.
class ReleasesTest : public testing::Test {
 protected:
  static ServerState with_a_job() {
    ServerState state;
    pb::JobRow& row = state.live.emplace_back();
    row.set_job("j");
    row.set_run(1);
    row.set_state(pb::JOB_STATE_RUNNING);
    return state;
  }

  // Returns why the machine is refused, or nothing.
  std::string connect(Server& to, pb::RoleFlag flag, uint32_t release) {
    NodeJoined joined{"m1", {}, {}};
    joined.hello.set_role_flag(flag);
    joined.hello.set_release(release);
    joined.hello.set_version("0." + std::to_string(release) + ".0");
    effects = to.step(now, joined);
    for (const Send& send : effects.send) {
      if (!send.envelope.has_refused()) continue;
      EXPECT_FALSE(send.envelope.refused().final()) << "it keeps its identity";
      return send.envelope.refused().reason();
    }
    return "";
  }
  pb::Envelope ask(pb::Envelope call) {
    *call.mutable_from() = address(pb::ROLE_CLIENT, "boss");
    *call.mutable_holder() = make_holder(pb::POOL_ROLE_OPERATOR);
    return server.step(now, Received{call}).send.at(0).envelope;
  }
  pb::PoolStatus status() {
    pb::Envelope call = envelope_to_server();
    call.mutable_get_status()->set_all(true);
    return ask(call).pool_status();
  }

  Instant now{seconds(1000)};
  Server server{{}, with_a_job(), now};
  Effects effects;
};

TEST_F(ReleasesTest, AWorkerMayBeOneBehindAndACoordinatorMayNot) {
  for (uint32_t release = 0; release <= kRelease + 2; ++release) {
    for (const pb::RoleFlag flag :
         {pb::ROLE_FLAG_AUTO, pb::ROLE_FLAG_STORAGE, pb::ROLE_FLAG_COORDINATOR}) {
      Server lenient({.min_release = 1}, {}, now);
      const bool fits =
          release == kRelease || (release == kRelease - 1 && flag != pb::ROLE_FLAG_COORDINATOR);
      const std::string why = connect(lenient, flag, release);
      EXPECT_EQ(why.empty(), fits) << release << " " << flag;
      if (fits) continue;
      EXPECT_THAT(why, HasSubstr(release > kRelease ? "upgrade the server" : "upgrade it"));
    }
  }
}

TEST_F(ReleasesTest, TheOperatorCanRaiseTheLimit) {
  Server strict({.min_release = kRelease}, {}, now);
  EXPECT_THAT(connect(strict, pb::ROLE_FLAG_AUTO, kRelease - 1), HasSubstr("upgrade it"));
  EXPECT_EQ(connect(strict, pb::ROLE_FLAG_AUTO, kRelease), "");
}

TEST_F(ReleasesTest, ARefusedMachineIsListedUntilItIsUpgradedOrStaysAway) {
  const std::string why = connect(server, pb::ROLE_FLAG_AUTO, 8);
  EXPECT_EQ(effects.notes.size(), 1U);
  connect(server, pb::ROLE_FLAG_AUTO, 8);
  EXPECT_TRUE(effects.notes.empty()) << "the log has it once";
  ASSERT_EQ(status().machines_size(), 1);
  EXPECT_EQ(status().machines(0).reason(), "refused: " + why);
  EXPECT_EQ(status().machines(0).version(), "0.8.0");
  now += Nodes::kRefusedFor + seconds(1);
  EXPECT_EQ(status().machines_size(), 0);
  connect(server, pb::ROLE_FLAG_AUTO, 8);
  connect(server, pb::ROLE_FLAG_AUTO, kRelease);
  EXPECT_EQ(status().machines(0).state(), "idle");
  EXPECT_FALSE(status().machines(0).is_refused());
}

TEST_F(ReleasesTest, AJobSaysThatItsCoordinatorMustBeUpgraded) {
  const std::string why = connect(server, pb::ROLE_FLAG_COORDINATOR, kRelease - 1);
  EXPECT_EQ(status().jobs(0).reason(), "waiting for a coordinator: m1 is refused, because " + why);
  pb::Envelope call = envelope_to_server();
  call.mutable_submit()->mutable_request()->set_model("lab/m");
  call.mutable_submit()->mutable_request()->add_tasks("tinyMMLU");
  EXPECT_EQ(to_error(ask(call).submit_reply().failure()).cause, Cause::kCoordinatorRefused);
  now += Nodes::kRefusedFor + seconds(1);
  (void)status();
  EXPECT_EQ(status().jobs(0).reason(), "waiting for a coordinator");
}

TEST(Nodes, ARefusedWorkerIsTheReasonOnlyWhileNoOtherIsConnected) {
  PoolForTest pool;
  pool.join("c1", pb::ROLE_FLAG_COORDINATOR);
  EXPECT_EQ(pool.nodes.why_no_worker(), "");
  (void)pool.nodes.refuse(PoolForTest::kStart, "m1", {}, "it is old");
  EXPECT_EQ(pool.nodes.why_no_worker(), "no worker is connected: m1 is refused, because it is old");
  pool.join("m2");
  EXPECT_EQ(pool.nodes.why_no_worker(), "");
}

TEST_F(ReleasesTest, AWatchThatTakesNoChangesIsRefused) {
  pb::Envelope call = envelope_to_server();
  call.mutable_watch()->set_job("j");
  EXPECT_THAT(ask(call).job_update().failure().message(), HasSubstr("upgrade it"));
  call.mutable_watch()->set_takes_changes(true);
  EXPECT_EQ(ask(call).job_update().row().job(), "j");
}

}  // namespace
}  // namespace muster::roles::server
