// Accounts over HTTP, on both kinds of database: who is signed in, and what nobody else may do.
#include <gmock/gmock.h>

#include <set>
#include <thread>

#include "web/accounts_stage_for_test.h"
#include "wire/pool_role.h"

namespace muster::web {
namespace {

using testing::HasSubstr;
using testing::Not;

class AccountsTest : public AccountsStage {};

TEST_P(AccountsTest, FromRegisteringToSigningOut) {
  const Json asked{{"name", "Grace"}, {"email", "grace@example.org"}, {"password", kPassword}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/register", asked).status, 202);
  const Json credentials{{"login", "Grace"}, {"password", kPassword}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/sign-in", credentials).status, 403) << "not confirmed";
  const std::string word = word_for("verify", "grace@example.org");
  const Json confirmed{{"token", word}, {"password", kPassword}};
  const Said said = ask(Browser(), "POST", "/auth/verify", confirmed);
  EXPECT_EQ(said.status, 200) << said.body;
  EXPECT_EQ(said.json()["user"]["email_verified"], true);
  EXPECT_EQ(ask("GET", "/me", "Cookie: " + said.cookie() + "\r\n").status, 200) << "signed in";
  EXPECT_EQ(ask(Browser(), "POST", "/auth/verify", confirmed).status, 410);
  const Browser grace = sign_in("grace@example.org");
  EXPECT_THAT(grace.cookie, HasSubstr("muster="));
  const Said me = ask(grace, "GET", "/me");
  EXPECT_EQ(me.json()["name"], "Grace");
  EXPECT_THAT(me.head, HasSubstr("Cache-Control: private, no-store"));
  EXPECT_EQ(ask(grace, "GET", "/session").json()["csrf"], grace.csrf);
  EXPECT_EQ(ask(grace, "POST", "/auth/sign-out").status, 204);
  EXPECT_EQ(ask(grace, "GET", "/me").status, 401);
  EXPECT_EQ(ask(grace, "GET", "/session").json()["user"], nullptr);
}

// The latest mail to her is of the stranger's registration.
TEST_P(AccountsTest, ALinkConfirmsNoStrangersPassword) {
  constexpr const char* kHis = "another Horse 8 staple";
  for (const char* password : {kPassword, kHis}) {
    const Json asked{{"name", "Grace"}, {"email", "grace@example.org"}, {"password", password}};
    EXPECT_EQ(ask(Browser(), "POST", "/auth/register", asked).status, 202);
  }
  const Json confirmed{{"token", word_for("verify", "grace@example.org")}, {"password", kPassword}};
  const Said said = ask(Browser(), "POST", "/auth/verify", confirmed);
  EXPECT_EQ(said.status, 403);
  EXPECT_EQ(said.json()["errors"][0]["pointer"], "/password");
  EXPECT_THAT(said.body, HasSubstr("register again"));
  const Json his{{"login", "Grace"}, {"password", kHis}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/sign-in", his).status, 403) << "not confirmed";
}

// She knows the password of the account that has yet to be confirmed. Nobody else gets its name.
TEST_P(AccountsTest, WhoMistypedHerAddressRegistersAgain) {
  const auto register_with = [&](const std::string& email, const std::string& password) {
    const Json asked{{"name", "Grace"}, {"email", email}, {"password", password}};
    return ask(Browser(), "POST", "/auth/register", asked).status;
  };
  EXPECT_EQ(register_with("typo@example.org", kPassword), 202);
  EXPECT_EQ(register_with("eve@example.org", "another Horse 8 staple"), 409);
  EXPECT_EQ(register_with("grace@example.org", kPassword), 202);
  EXPECT_NE(word_for("verify", "grace@example.org"), "");
}

TEST_P(AccountsTest, ANewAddressIsConfirmedWithThePassword) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const Json asked{{"email", "new@example.org"}, {"password", kPassword}};
  EXPECT_EQ(ask(ada, "POST", "/me/email", asked).status, 202);
  Json confirmed{{"token", word_for("verify", "new@example.org")}, {"password", "wrong"}};
  EXPECT_EQ(ask(ada, "POST", "/auth/verify", confirmed).status, 403);
  confirmed["password"] = kPassword;
  const Said said = ask(ada, "POST", "/auth/verify", confirmed);
  EXPECT_EQ(said.json()["user"]["email"], "new@example.org") << said.body;
  EXPECT_EQ(said.json()["csrf"], ada.csrf);
  EXPECT_EQ(ask(ada, "PATCH", "/me", {{"zone", "Europe/Berlin"}}).status, 200)
      << "the tab that asked for it goes on";
}

TEST_P(AccountsTest, ABrowserGoesOnAsNobodyElse) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const Json asked{{"name", "Grace"}, {"email", "grace@example.org"}, {"password", kPassword}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/register", asked).status, 202);
  const Json confirmed{{"token", word_for("verify", "grace@example.org")}, {"password", kPassword}};
  const Said said = ask(ada, "POST", "/auth/verify", confirmed);
  EXPECT_EQ(said.json()["user"]["name"], "Grace") << said.body;
  EXPECT_NE(said.cookie(), "");
  EXPECT_EQ(ask(ada, "GET", "/me").status, 401);
}

// She registers with his address, and asks whatever anybody may: it is as with one that nobody has.
TEST_P(AccountsTest, NobodyHearsWhetherAnAddressHasAnAccount) {
  add("Ada");
  add("Eve");
  const Browser eve = sign_in("Eve");
  const auto heard = [&](const std::string& name, const std::string& email) {
    std::vector<Json> said;
    const auto hear = [&](const Said& one) {
      const Json json = one.body.empty() ? Json() : one.json();
      said.push_back(
          Json::array({one.status, get_or_null(json, "detail"), get_or_null(json, "free")}));
    };
    const Json asked{{"name", name}, {"email", email}, {"password", kPassword}};
    for (int time = 0; time < 2; ++time) hear(ask(Browser(), "POST", "/auth/register", asked));
    for (const std::string& login : {name, email, email, email, email}) {
      const Json credentials{{"login", login}, {"password", kPassword + std::string("!")}};
      hear(ask(Browser(), "POST", "/auth/sign-in", credentials));
    }
    hear(ask(Browser(), "POST", "/auth/sign-in", {{"login", name}, {"password", kPassword}}));
    hear(ask(Browser(), "GET", "/auth/names/" + name));
    hear(ask(eve, "POST", "/me/email", {{"email", email}, {"password", kPassword}}));
    EXPECT_EQ(ask(eve, "GET", "/me").json()["email_pending"], email);
    return said;
  };
  EXPECT_EQ(heard("X", "Ada@example.org"), heard("Y", "nobody@example.org"));
  const Json by_address{{"login", "nobody@example.org"}, {"password", kPassword}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/sign-in", by_address).status, 401)
      << "as where another has the address, and another password";
}

// Its machines are there, and have answered nothing: no table has them.
TEST_P(AccountsTest, NobodyRegistersAsTheOwnerOfMachines) {
  while (ask(Browser(), "GET", "/pool").status == 503) std::this_thread::yield();
  const Json asked{{"name", "ADA"}, {"email", "eve@example.org"}, {"password", kPassword}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/register", asked).status, 409);
  EXPECT_EQ(ask(Browser(), "GET", "/auth/names/ada").json()["free"], false);
  EXPECT_EQ(ask(Browser(), "GET", "/auth/names/grace").json()["free"], true);
}

TEST_P(AccountsTest, WrongNameAndWrongPasswordAreOneSentence) {
  add("Ada");
  const Said name =
      ask(Browser(), "POST", "/auth/sign-in", {{"login", "nobody"}, {"password", kPassword}});
  const Said password =
      ask(Browser(), "POST", "/auth/sign-in", {{"login", "Ada"}, {"password", "wrong"}});
  EXPECT_EQ(name.status, 401);
  EXPECT_EQ(password.status, 401);
  EXPECT_EQ(name.json()["detail"], password.json()["detail"]);
}

// PostgreSQL takes a text to end at a zero: each of these would be Ada, with tries of its own.
TEST_P(AccountsTest, ANameWithAZeroInItIsNobodys) {
  add("Ada");
  for (const char end : {'1', '2'}) {
    const std::string login = std::string("Ada") + '\0' + end;
    const Said said =
        ask(Browser(), "POST", "/auth/sign-in", {{"login", login}, {"password", kPassword}});
    EXPECT_EQ(said.status, 400);
    EXPECT_EQ(said.json()["errors"][0]["pointer"], "/login");
  }
}

TEST_P(AccountsTest, AnotherSitesPageChangesNothing) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const std::string cookie = "Cookie: " + ada.cookie + "\r\n",
                    type = "Content-Type: application/json\r\n",
                    csrf = "X-Muster-CSRF: " + ada.csrf + "\r\n";
  const struct {
    const char* what;
    std::string fields;
    int status;
  } cases[] = {
      {"no word of the session's", cookie + type + "Sec-Fetch-Site: same-origin\r\n", 403},
      {"another word", cookie + type + "Sec-Fetch-Site: same-origin\r\nX-Muster-CSRF: x\r\n", 403},
      {"another site", cookie + type + csrf + "Sec-Fetch-Site: cross-site\r\n", 403},
      {"a sister site", cookie + type + csrf + "Sec-Fetch-Site: same-site\r\n", 403},
      {"another origin", cookie + type + csrf + "Origin: https://evil.example\r\n", 403},
      {"no origin", cookie + type + csrf, 403},
      {"a form", cookie + csrf + "Sec-Fetch-Site: same-origin\r\nContent-Type: text/plain\r\n",
       415},
      {"our origin", cookie + type + csrf + "Origin: https://pool.example\r\n", 200},
  };
  for (const auto& one : cases) {
    EXPECT_EQ(ask("PATCH", "/me", one.fields, R"({"zone":"Europe/Berlin"})").status, one.status)
        << one.what;
  }
  const Said in = ask("POST", "/auth/sign-in", type + "Sec-Fetch-Site: cross-site\r\n",
                      R"({"login":"Ada","password":"correct Horse 7 staple"})");
  EXPECT_EQ(in.status, 403) << "nor signs anybody in";
}

TEST_P(AccountsTest, ANewPasswordEndsTheOtherSessions) {
  add("Ada");
  const Browser here = sign_in("Ada"), there = sign_in("Ada");
  EXPECT_EQ(ask(here, "GET", "/me/sessions").json()["items"].size(), 2u);
  const Json wrong{{"old", "wrong"}, {"new", "another Horse 8 staple"}};
  EXPECT_EQ(ask(here, "POST", "/me/password", wrong).json()["errors"][0]["pointer"], "/old");
  const Json right{{"old", kPassword}, {"new", "another Horse 8 staple"}};
  const Browser goes_on{ask(here, "POST", "/me/password", right).cookie(), here.csrf};
  EXPECT_EQ(ask(there, "GET", "/me").status, 401);
  EXPECT_EQ(ask(here, "GET", "/me").status, 401) << "somebody may have a copy of the cookie";
  EXPECT_EQ(ask(goes_on, "PATCH", "/me", {{"zone", "Europe/Berlin"}}).status, 200);
  EXPECT_NE(sign_in("Ada", "another Horse 8 staple").cookie, "");
}

TEST_P(AccountsTest, NobodyWritesToEverybodyByAnAccount) {
  add("Eve");
  const Browser eve = sign_in("Eve");
  const auto ask_for = [&](const std::string& email) {
    return ask(eve, "POST", "/me/email", {{"email", email}, {"password", kPassword}}).status;
  };
  for (const char* email : {"a@example.org", "b@example.org", "c@example.org"}) {
    EXPECT_EQ(ask_for(email), 202);
  }
  EXPECT_EQ(ask_for("d@example.org"), 429);
}

// Who had stolen the old one may have made some. Machines stay.
TEST_P(AccountsTest, WithAPasswordGoTheTokensOfPrograms) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const std::string id =
      ask(ada, "POST", "/me/tokens", {{"name", "ci"}, {"days", 30}}).json()["id"];
  EXPECT_EQ(ask(ada, "POST", "/me/join-tokens", {{"uses", 1}, {"hours", 24}}).status, 201);
  const Json changed{{"old", kPassword}, {"new", "another Horse 8 staple"}};
  EXPECT_EQ(ask(ada, "POST", "/me/password", changed).status, 204);
  EXPECT_THAT(revoked_, testing::ElementsAre(id));
  EXPECT_EQ(ask(Browser(), "POST", "/auth/forgot", {{"email", "Ada@example.org"}}).status, 202);
  const Json reset{{"token", word_for("reset", "Ada@example.org")},
                   {"password", "another Horse 9 staple"}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/reset", reset).status, 204);
  EXPECT_THAT(revoked_, testing::ElementsAre(id, id));

  server_says_ = "not now";
  const Json again{{"old", "another Horse 9 staple"}, {"new", kPassword}};
  const Said said = ask(sign_in("Ada", "another Horse 9 staple"), "POST", "/me/password", again);
  EXPECT_EQ(said.status, 503);
  EXPECT_THAT(said.body, HasSubstr("Your password was changed"));
  EXPECT_EQ(ask("GET", "/me", "Cookie: " + said.cookie() + "\r\n").status, 200);
  EXPECT_NE(sign_in("Ada").cookie, "");
}

// By them programs come in as she: names are compared without case.
TEST_P(AccountsTest, WithAPasswordGoTokensThatSpellHerNameOtherwise) {
  add("Ada");
  pb::TokenRow row;
  row.set_role(pb::POOL_ROLE_RESEARCHER);
  for (const char* owner : {"ADA", "Eve"}) {
    row.set_id(std::string("of ") + owner);
    row.set_owner(owner);
    io::write_row(writer_->session(), row);
  }
  const Json changed{{"old", kPassword}, {"new", "another Horse 8 staple"}};
  EXPECT_EQ(ask(sign_in("Ada"), "POST", "/me/password", changed).status, 204);
  EXPECT_THAT(revoked_, testing::ElementsAre("of ADA"));
}

TEST_P(AccountsTest, SigningInAgainEndsTheSessionBefore) {
  add("Ada");
  const Browser before = sign_in("Ada");
  const Said again =
      ask(before, "POST", "/auth/sign-in", {{"login", "Ada"}, {"password", kPassword}});
  EXPECT_EQ(again.status, 200);
  EXPECT_NE(again.cookie(), before.cookie);
  EXPECT_EQ(ask(before, "GET", "/me").status, 401);
}

TEST_P(AccountsTest, UnderTlsTheCookieIsAnother) {
  add("Ada");
  const Said said =
      ask("POST", "/auth/sign-in",
          Browser().fields() + "X-Forwarded-Proto: https\r\nX-Forwarded-For: 192.0.2.7\r\n",
          R"({"login":"Ada","password":"correct Horse 7 staple"})");
  EXPECT_THAT(said.head, AllOf(HasSubstr("Set-Cookie: __Host-muster="), HasSubstr("; Secure")));
  const std::string cookie = "Cookie: " + said.cookie() + "\r\n";
  EXPECT_EQ(ask("GET", "/me", cookie).status, 401) << "not over plain text";
  EXPECT_EQ(ask("GET", "/me", cookie + "X-Forwarded-Proto: https\r\n").status, 200);
}

TEST_P(AccountsTest, WhoTriesTooOftenWaits) {
  add("Ada");
  Said last;
  for (int i = 0; i < 6; ++i) {
    last = ask(Browser(), "POST", "/auth/sign-in", {{"login", "Ada"}, {"password", "wrong"}});
  }
  EXPECT_EQ(last.status, 429);
  EXPECT_THAT(last.head, HasSubstr("Retry-After: "));
}

// Everybody knows her name: by her address she comes in, and where she is in she goes on.
TEST_P(AccountsTest, WhoTriesAtHerNameDoesNotKeepHerOut) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const Json wrong{{"login", "Ada"}, {"password", "wrong"}};
  while (ask(Browser(), "POST", "/auth/sign-in", wrong).status != 429) {
  }
  EXPECT_NE(sign_in("Ada@example.org").cookie, "");
  const Json changed{{"old", kPassword}, {"new", "another Horse 8 staple"}};
  EXPECT_EQ(ask(ada, "POST", "/me/password", changed).status, 204);
}

TEST_P(AccountsTest, AForgottenPasswordIsSetByALink) {
  add("Ada");
  const Browser before = sign_in("Ada");
  EXPECT_EQ(ask(Browser(), "POST", "/auth/forgot", {{"email", "nobody@example.org"}}).status, 202);
  EXPECT_EQ(ask(Browser(), "POST", "/auth/forgot", {{"email", "Ada@example.org"}}).status, 202);
  const Json asked{{"token", word_for("reset", "Ada@example.org")},
                   {"password", "another Horse 8 staple"}};
  EXPECT_EQ(ask(Browser(), "POST", "/auth/reset", asked).status, 204);
  EXPECT_EQ(ask(Browser(), "POST", "/auth/reset", asked).status, 410);
  EXPECT_EQ(ask(before, "GET", "/me").status, 401);
  EXPECT_NE(sign_in("Ada", "another Horse 8 staple").cookie, "");
}

TEST_P(AccountsTest, TokensAreThePoolsAndOnesOwn) {
  add("Ada");
  add("Eve");
  const Browser ada = sign_in("Ada"), eve = sign_in("Eve");
  const Said made = ask(ada, "POST", "/me/tokens", {{"name", "ci"}, {"days", 30}});
  EXPECT_EQ(made.status, 201) << made.body;
  const std::string id = made.json()["id"];
  EXPECT_THAT(made.head, HasSubstr("Location: /api/v1/me/tokens/" + id));
  EXPECT_EQ(made.json()["secret"], "muster_word");
  EXPECT_EQ(made.json()["used_at_ms"], nullptr);
  run_sql("INSERT INTO token_uses (token, used_ms) VALUES ('" + id + "', 7)");
  const Json listed = ask(ada, "GET", "/me/tokens").json()["items"][0];
  EXPECT_EQ(listed["name"], "ci");
  EXPECT_EQ(listed["used_at_ms"], 7);
  EXPECT_EQ(ask(eve, "GET", "/me/tokens").json()["items"].size(), 0u);
  EXPECT_EQ(ask(eve, "DELETE", "/me/tokens/" + id).status, 404);
  EXPECT_EQ(ask(ada, "DELETE", "/me/join-tokens/" + id).status, 404) << "it is of another kind";
  EXPECT_EQ(ask(ada, "DELETE", "/me/tokens/" + id).status, 204);
  EXPECT_THAT(revoked_, testing::ElementsAre(id));
  const Json lends = ask(ada, "POST", "/me/join-tokens", {{"uses", 1}, {"hours", 24}}).json();
  EXPECT_EQ(lends["commands"][0]["command"], "muster worker --ip pool.example");
  EXPECT_EQ(lends["owner"]["name"], "Ada");
  EXPECT_EQ(ask(ada, "GET", "/me/join-tokens/" + lends["id"].get<std::string>()).json()["state"],
            "open");
}

// Those that let nobody in go for new ones, the others never do.
TEST_P(AccountsTest, NobodyFillsTheTableOfTokens) {
  constexpr int kMostUsed = 1000;
  add("Ada");
  add("Eve");
  const Browser ada = sign_in("Ada"), eve = sign_in("Eve");
  const auto make = [&](const Browser& browser) {
    return ask(browser, "POST", "/me/tokens", {{"name", "ci"}, {"days", 30}}).status;
  };
  pb::TokenRow row;
  row.set_role(pb::POOL_ROLE_RESEARCHER);
  row.set_owner("Ada");
  row.set_revoked_at_ms(1);
  io::Transaction transaction(*writer_);
  for (int i = 0; i < kMostUsed; ++i) {
    row.set_id("revoked-" + std::to_string(i));
    row.set_used(i + 1 < kMostUsed ? 1 : 0);
    io::write_row(writer_->session(), row);
  }
  transaction.commit();
  EXPECT_EQ(make(ada), 201) << "the last one let nobody in";
  row.set_used(1);
  io::write_row(writer_->session(), row);
  EXPECT_EQ(make(ada), 409);
  EXPECT_EQ(ask(ada, "POST", "/me/join-tokens", {{"uses", 1}, {"hours", 1}}).status, 409);
  EXPECT_EQ(make(eve), 201);
}

TEST_P(AccountsTest, WhoIsSentAwayTakesNoTokenAlong) {
  add("ops", io::PersonRole::kOperator);
  for (const char* name : {"Ada", "Bob", "Eve"}) add(name);
  const Browser ops = sign_in("ops"), ada = sign_in("Ada"), bob = sign_in("Bob"),
                eve = sign_in("Eve");
  const auto make = [&](const Browser& browser) {
    return ask(browser, "POST", "/me/tokens", {{"name", "ci"}, {"days", nullptr}}).status;
  };
  const auto disable = [&](const Browser& browser) {
    const std::string id = ask(browser, "GET", "/me").json()["id"];
    EXPECT_EQ(ask(ops, "PATCH", "/operator/users/" + id, {{"disabled", true}}).status, 200);
  };
  const auto revoked = [&] {
    return std::set<std::string>(revoked_.begin(), revoked_.end()).size();
  };
  EXPECT_EQ(make(ada), 201);
  disable(ada);
  EXPECT_EQ(revoked(), 0u) << "the server suspends it instead";

  EXPECT_EQ(make(eve), 201);
  meanwhile_ = [&] { EXPECT_EQ(make(eve), 201); };
  EXPECT_EQ(ask(eve, "POST", "/me/delete", {{"password", kPassword}}).status, 202);
  EXPECT_EQ(revoked(), 2u);

  meanwhile_ = [&] { disable(bob); };
  EXPECT_EQ(make(bob), 401) << "the server had begun with it before";
  EXPECT_EQ(revoked(), 3u);
}

// Of these clicks each waits until the server has answered the next one.
TEST_P(AccountsTest, WhoWaitsForTheServerLeavesSomebodyForReaders) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  std::vector<int> answers;
  size_t clicks = 0;
  const std::function<void()> click = [&] {
    if (++clicks < HttpServer::kWorkers) meanwhile_ = click;
    answers.push_back(ask(ada, "POST", "/me/join-tokens", {{"uses", 1}, {"hours", 1}}).status);
  };
  click();
  EXPECT_THAT(answers, testing::ElementsAre(503, 201, 201, 201));
}

TEST_P(AccountsTest, WithoutTheRightToMakeTokensItSaysSo) {
  add("Ada");
  server_says_ = "only an operator of the pool may do that";
  const Said said = ask(sign_in("Ada"), "POST", "/me/tokens", {{"name", "ci"}, {"days", nullptr}});
  EXPECT_EQ(said.status, 503);
  EXPECT_THAT(said.body, HasSubstr("This website cannot create or revoke tokens"));
}

// Its word is in the answer that nobody gets.
TEST_P(AccountsTest, ATokenThatCannotBeNotedIsTakenBack) {
  add("Olga", io::PersonRole::kOperator);
  const Browser olga = sign_in("Olga");
  meanwhile_ = [&] { run_sql("ALTER TABLE audit_log RENAME TO away"); };
  EXPECT_EQ(ask(olga, "POST", "/me/tokens", {{"name", "ci"}, {"days", 30}}).status, 500);
  EXPECT_EQ(revoked_.size(), 1u);
  const Json asked{{"role", "worker"}, {"owner", "Lab"}, {"uses", 1}, {"hours", 24}};
  EXPECT_EQ(ask(olga, "POST", "/operator/tokens", asked).status, 500);
  EXPECT_EQ(revoked_.size(), 2u);
}

TEST_P(AccountsTest, AServerThatIsFullOfTokensIsNoFaultOfOurs) {
  add("Ada");
  server_says_ = "there are a hundred thousand tokens";
  server_code_ = Code::kFailed;
  const Said said = ask(sign_in("Ada"), "POST", "/me/tokens", {{"name", "ci"}, {"days", 30}});
  EXPECT_EQ(said.status, 409);
  EXPECT_EQ(said.json()["detail"], server_says_);
}

TEST_P(AccountsTest, AProgramComesWithAToken) {
  add("Ada");
  for (const char* field : {"Bearer muster_word", "Bearer ", "Basic QTpC", "Bearer x y"}) {
    EXPECT_EQ(ask("GET", "/me", std::string("Authorization: ") + field + "\r\n").status, 401)
        << field;
  }
  const Browser ada = sign_in("Ada");
  EXPECT_EQ(ask("GET", "/me", "Cookie: " + ada.cookie + "\r\nAuthorization: Bearer x\r\n").status,
            401)
      << "then cookies are not looked at";
}

TEST_P(AccountsTest, OnlyOperatorsSeeEverybody) {
  add("ops", io::PersonRole::kOperator);
  add("Ada");
  const Browser ops = sign_in("ops"), ada = sign_in("Ada");
  EXPECT_EQ(ask(ada, "GET", "/operator/users").status, 403);
  EXPECT_EQ(ask(Browser(), "GET", "/operator/users").status, 401);
  const Json users = ask(ops, "GET", "/operator/users?limit=1").json();
  EXPECT_EQ(users["items"][0]["name"], "Ada");
  const std::string next = users["next"], id = users["items"][0]["id"];
  EXPECT_EQ(ask(ops, "GET", "/operator/users?limit=1&cursor=" + next).json()["items"][0]["name"],
            "ops");
  EXPECT_EQ(ask(ops, "PATCH", "/operator/users/" + id, {{"disabled", true}})
                .json()["disabled_at_ms"]
                .is_number(),
            true);
  EXPECT_EQ(ask(ada, "GET", "/me").status, 401);
  EXPECT_EQ(
      ask(Browser(), "POST", "/auth/sign-in", {{"login", "Ada"}, {"password", kPassword}}).status,
      403);
  EXPECT_EQ(ask(ops, "PATCH", "/operator/users/u0", {{"disabled", true}}).status, 404);
  const std::string own = ask(ops, "GET", "/me").json()["id"];
  EXPECT_EQ(ask(ops, "PATCH", "/operator/users/" + own, {{"role", "lender"}}).status, 409);
  EXPECT_EQ(ask(ops, "GET", "/operator/audit?action=user.change").json()["items"][0]["detail"],
            "disabled");
}

TEST_P(AccountsTest, WhoIsDeletedIsGone) {
  add("ops", io::PersonRole::kOperator);
  add("Ada");
  const Browser ada = sign_in("Ada");
  EXPECT_EQ(ask(ada, "POST", "/me/join-tokens", {{"uses", 1}, {"hours", 24}}).status, 201);
  EXPECT_EQ(ask(ada, "POST", "/me/delete", {{"password", "wrong"}}).status, 403);
  const Said said = ask(ada, "POST", "/me/delete", {{"password", kPassword}});
  EXPECT_EQ(said.status, 202) << said.body;
  EXPECT_FALSE(revoked_.empty()) << "his machines are sent away";
  EXPECT_EQ(ask(ada, "GET", "/me").status, 401);
  EXPECT_EQ(
      ask(Browser(), "POST", "/auth/sign-in", {{"login", "Ada"}, {"password", kPassword}}).status,
      401);
  EXPECT_EQ(ask(sign_in("ops"), "POST", "/me/delete", {{"password", kPassword}}).status, 409);
}

INSTANTIATE_TEST_SUITE_P(Databases, AccountsTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
