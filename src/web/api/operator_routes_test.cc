// What operators, and only they, are told about the pool.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "io/unix_time.h"
#include "web/accounts_stage_for_test.h"

namespace muster::web {
namespace {

using testing::HasSubstr;
using testing::Not;

class OperatorRoutesTest : public AccountsStage {
 protected:
  void SetUp() override {
    const int64_t now_ms = io::unix_ms_now();
    pool_.mutable_machines(0)->mutable_hardware()->set_host("adas-laptop");
    const auto add_offline = [&](const char* id, const char* host, bool is_lost, int64_t ago_ms) {
      pb::Machine& machine = *pool_.add_machines();
      machine.set_machine(id);
      machine.set_state("away");
      machine.set_is_lost(is_lost);
      machine.set_last_seen_ms(now_ms - ago_ms);
      machine.mutable_hardware()->set_host(host);
    };
    add_offline("c000000000000000", "crashed", true, 1000);
    add_offline("d000000000000000", "left", false, 1000);
    add_offline("e000000000000000", "long-ago", true, int64_t{2} * 86'400'000);
    pool_.mutable_outage()->set_from_ms(now_ms - 50'000);
    pool_.mutable_outage()->set_to_ms(now_ms - 5000);
    AccountsStage::SetUp();
    add("Olga", io::PersonRole::kOperator);
    olga_ = sign_in("Olga");
    while (ask(Browser(), "GET", "/pool").status == 503)
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }

  [[nodiscard]] std::string needs() const {
    return ask(olga_, "GET", "/operator/health").json()["needs"].dump();
  }

  Browser olga_;
};

TEST_P(OperatorRoutesTest, NeedsNameLostMachinesOutagesAndRegistrations) {
  EXPECT_THAT(needs(), HasSubstr("machine c0000000 (crashed) is gone"));
  EXPECT_THAT(needs(), HasSubstr("ended unexpectedly and was down for 45 s"));
  EXPECT_THAT(needs(), Not(HasSubstr("registration")));
  const Json eve{{"name", "Eve"}, {"email", "eve@example.org"}, {"password", kPassword}};
  ASSERT_EQ(ask(Browser(), "POST", "/auth/register", eve).status, 202);
  EXPECT_THAT(needs(), HasSubstr("1 registration awaits your confirmation"));
  const Json users = ask(olga_, "GET", "/operator/users?unconfirmed=true").json()["items"];
  ASSERT_EQ(users.size(), 1U);
  const std::string id = users[0]["id"];
  ASSERT_EQ(ask(olga_, "POST", "/operator/users/" + id + "/confirm").status, 200);
  EXPECT_THAT(needs(), Not(HasSubstr("registration")));
}

TEST_P(OperatorRoutesTest, OnlyOperatorsSeeOrFindHostNames) {
  add("Ada");
  const std::string own = std::string("/machines/") + kAdas;
  for (const std::string& path :
       {own, std::string("/machines"), std::string("/machines?q=laptop")}) {
    EXPECT_THAT(ask(olga_, "GET", path).body, HasSubstr("adas-laptop")) << path;
  }
  for (const Browser& other : {Browser(), sign_in("Ada")}) {
    for (const std::string& path : {own, std::string("/machines"), std::string("/me/machines")})
      EXPECT_THAT(ask(other, "GET", path).body, Not(HasSubstr("adas-laptop"))) << path;
    EXPECT_THAT(ask(other, "GET", "/machines?q=laptop").body, Not(HasSubstr(kAdas)));
  }
}

INSTANTIATE_TEST_SUITE_P(Databases, OperatorRoutesTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

}  // namespace
}  // namespace muster::web
