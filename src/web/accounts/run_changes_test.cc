// Who sees a run's name on the website, and who may rename, hide and remove the run.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "web/accounts_stage_for_test.h"

namespace muster::web {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class RunChangesTest : public AccountsStage {
 protected:
  static constexpr const char* kRun = "/jobs/0123456789abcdef/runs/1";

  void save_run(const std::string& researcher) {
    pb::PoolRow pool;
    pool.set_pool("9be1");
    io::write_row(writer_->session(), pool);
    pb::JobRow run;
    run.set_job("0123456789abcdef");
    run.set_run(1);
    run.set_state(pb::JOB_STATE_DONE);
    run.set_researcher(researcher);
    pb::Submitter& submitter = *run.add_submitters();
    submitter.set_researcher(researcher);
    submitter.set_name("first try");
    io::write_row(writer_->session(), run);
  }
  Browser join(const std::string& name, io::PersonRole role = io::PersonRole::kResearcher) {
    add(name, role);
    return sign_in(name);
  }
};

TEST_P(RunChangesTest, OnlyOwnerAndOperatorsSeeTheNameAndChangeTheRun) {
  const Browser ada = join("Ada"), bob = join("Bob"),
                olga = join("Olga", io::PersonRole::kOperator);
  save_run("Ada");
  for (const Browser& stranger : {bob, Browser()}) {
    EXPECT_FALSE(ask(stranger, "GET", "/jobs").json()["items"][0].contains("name"));
    EXPECT_FALSE(ask(stranger, "GET", kRun).json().contains("can_change"));
    const int refusal = stranger.cookie.empty() ? 401 : 403;
    EXPECT_EQ(ask(stranger, "PATCH", kRun, {{"name", "mine"}}).status, refusal);
    EXPECT_EQ(ask(stranger, "DELETE", kRun).status, refusal);
  }
  EXPECT_EQ(ask(Browser{ada.cookie, ""}, "DELETE", kRun).status, 403) << "no CSRF header";
  EXPECT_THAT(changed_, IsEmpty());

  EXPECT_EQ(ask(ada, "GET", "/jobs").json()["items"][0]["name"], "first try");
  EXPECT_EQ(ask(ada, "GET", kRun).json()["can_change"], true);
  EXPECT_EQ(ask(ada, "PATCH", kRun, {{"name", "second"}, {"private", true}}).status, 200);
  EXPECT_EQ(ask(olga, "DELETE", kRun).json(), Json({{"kept_for_others", false}}));
  EXPECT_THAT(changed_,
              ElementsAre(R"(job: "0123456789abcdef" acting_for: "Ada" make_private: true)",
                          R"(job: "0123456789abcdef" run: 1 acting_for: "Ada" name: "second")",
                          R"(job: "0123456789abcdef" run: 1 remove: true)"));
  const std::string audit = ask(olga, "GET", "/operator/audit").body;
  for (const char* action : {"job.private", "job.rename", "job.remove"}) {
    EXPECT_THAT(audit, HasSubstr(action));
  }
}

TEST_P(RunChangesTest, BadChangesDoNotReachTheServer) {
  const Browser ada = join("Ada");
  save_run("Ada");
  for (const Json& body : {Json{{"name", "two\nlines"}}, Json{{"name", std::string(101, 'x')}},
                           Json{{"name", 7}}, Json{{"name", "ok"}, {"private", false}}}) {
    EXPECT_EQ(ask(ada, "PATCH", kRun, body).status, 400) << body;
  }
  EXPECT_THAT(changed_, IsEmpty());
  server_says_ = "the run is still running";
  server_code_ = Code::kFailed;
  EXPECT_EQ(ask(ada, "DELETE", kRun).status, 409);
}

TEST_P(RunChangesTest, SubmitPassesTheName) {
  const Browser ada = join("Ada");
  Json asked{{"model", "org/model"}, {"tasks", {"tinyMMLU"}}, {"name", "two\nlines"}};
  EXPECT_EQ(ask(ada, "POST", "/jobs", asked).status, 400);
  asked["name"] = "baseline";
  EXPECT_EQ(ask(ada, "POST", "/jobs", asked).status, 201);
  ASSERT_EQ(submitted_.size(), 1);
  EXPECT_EQ(submitted_[0].name(), "baseline");
}

TEST_P(RunChangesTest, RunsOfThePoolsOwnTokensBelongToOperators) {
  const Browser bob = join("Bob"), olga = join("Olga", io::PersonRole::kOperator);
  for (const char* researcher : {"", "local"}) {
    save_run(researcher);
    EXPECT_THAT(ask(bob, "GET", "/jobs?mine=true").json()["items"], IsEmpty());
    const Json own = ask(olga, "GET", "/jobs?mine=true").json()["items"];
    ASSERT_EQ(own.size(), 1) << researcher;
    EXPECT_EQ(own[0]["mine"], true);
    EXPECT_EQ(ask(olga, "DELETE", kRun).status, 200);
  }
  EXPECT_THAT(changed_,
              ElementsAre(R"(job: "0123456789abcdef" run: 1 remove: true)",
                          R"(job: "0123456789abcdef" run: 1 acting_for: "local" remove: true)"));
}

INSTANTIATE_TEST_SUITE_P(Databases, RunChangesTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
