#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"
#include "web/http/visitor_for_test.h"
#include "web/website.h"

namespace muster::web {

inline constexpr const char* kPassword = "correct Horse 7 staple";
// Its hash with the least memory and one pass, so that a test's sign-in takes no time.
inline constexpr const char* kPasswordHash =
    "$argon2id$v=19$m=8,t=1,p=1$pqoSTm6iLVM5NNPuiVc4mw$XxJYn2mJ1j+7FqXUQWwsGTcQWr4lE5yQMjYLPWtad6E";

// A browser, with its cookie and what its page knows.
struct Browser {
  std::string cookie, csrf;
  [[nodiscard]] std::string fields() const {
    std::string text = "Content-Type: application/json\r\nSec-Fetch-Site: same-origin\r\n";
    if (!cookie.empty()) text += "Cookie: " + cookie + "\r\n";
    if (!csrf.empty()) text += "X-Muster-CSRF: " + csrf + "\r\n";
    return text;
  }
};

// A website on a database of its own, with a pool of two machines, before which people sign in.
class AccountsStage : public io::MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    writer_ = open_connection(address());
    auto website = Website::open(
        {.address = {"127.0.0.1", 0},
         .database = address(),
         .status = [this] { return Result<pb::PoolStatus>(pool_); },
         .acts = {.make_token =
                      [this](const pb::CreateToken& asked, std::string_view asked_at) {
                        return make_token(asked, asked_at);
                      },
                  .revoke_token = [this](const std::string& id) { return revoke_token(id); },
                  .submit = [this](const pb::Submit& asked) { return submit(asked); },
                  .cancel =
                      [this](const pb::CancelJob& asked) {
                        cancelled_.push_back(asked);
                        return may();
                      },
                  .remove_machine =
                      [this](const pb::RemoveMachine& asked) {
                        removed_.push_back(asked.ShortDebugString());
                        return Status();
                      },
                  .pardon = [](const pb::Pardon&) { return Status(); },
                  .without_default_examples =
                      [](pb::JobRequest request, const Error&) {
                        request.clear_default_fewshot();
                        return std::optional(std::move(request));
                      },
                  .change_job =
                      [this](const pb::ChangeJob& asked) {
                        changed_.push_back(asked.ShortDebugString());
                        return may().map([] { return pb::ChangeJobReply(); });
                      }},
         .trusted_proxies = {"127.0.0.1"},
         .on_news = [](const std::string&) {},
         .current_rules = current_rules_});
    ASSERT_TRUE(website) << website.error().message;
    website_ = std::move(*website);
  }

  CurrentRules current_rules_;  // A test sets it before SetUp().

  // ---- As the pool's server does.

  static constexpr const char *kAdas = "00000000000000a1", *kBobs = "00000000000000b2";
  static pb::PoolStatus pool_of_two() {
    pb::PoolStatus status;
    status.set_pool("9be1");
    for (const auto& [machine, owner] : {std::pair{kAdas, "Ada"}, {kBobs, "Bob"}}) {
      pb::Machine& one = *status.add_machines();
      one.set_machine(machine);
      one.set_owner(owner);
      one.set_state("idle");
      one.set_role_flag(pb::ROLE_FLAG_AUTO);
    }
    return status;
  }
  Result<pb::SubmitReply> submit(const pb::Submit& asked) {
    if (lacks_examples_ && asked.request().default_fewshot()) {
      return fail(Code::kTryLater, "benchmark data is unavailable");
    }
    submitted_.push_back(asked);
    pb::SubmitReply reply;
    reply.set_job("0123456789abcdef");
    reply.set_run(1);
    reply.set_attached(submitted_.size() > 1);
    reply.set_state(pb::JOB_STATE_RUNNING);
    return reply;
  }

  [[nodiscard]] Status may() const {
    if (server_says_.empty()) return {};
    return fail(server_code_, server_says_);
  }
  Result<MadeToken> make_token(const pb::CreateToken& asked, std::string_view asked_at) {
    std::exchange(meanwhile_, [] {})();
    MUSTER_TRY_STATUS(may());
    MadeToken made;
    made.row.set_id("00000000000000a" + std::to_string(made_++));
    made.row.set_role(asked.role());
    made.row.set_owner(asked.owner());
    made.row.set_created_by(asked.acting_for());
    made.row.set_label(asked.label());
    made.row.set_uses(asked.uses());
    made.row.set_created_at_ms(1000 + made_);
    made.row.set_expires_at_ms(INT64_MAX);
    made.word = "muster_word";
    if (asked.role() == pb::POOL_ROLE_WORKER) {
      made.commands = {{"program", "muster worker --ip " + std::string(asked_at)}};
    }
    io::write_row(writer_->session(), made.row);
    return made;
  }
  Status revoke_token(const std::string& id) {
    std::exchange(meanwhile_, [] {})();
    MUSTER_TRY_STATUS(may());
    revoked_.push_back(id);
    return {};
  }

  // ---- As browsers and programs ask.

  [[nodiscard]] Said ask(const std::string& method, const std::string& path,
                         const std::string& fields, const std::string& body = "") const {
    return web::ask(website_->port(), method, "/api/v1" + path, "Host: pool.example\r\n" + fields,
                    body);
  }
  [[nodiscard]] Said ask(const Browser& browser, const std::string& method, const std::string& path,
                         const Json& body = nullptr) const {
    return ask(method, path, browser.fields(), body.is_null() ? "" : body.dump());
  }
  void add(const std::string& name, io::PersonRole role = io::PersonRole::kResearcher) {
    io::SharedConnection connection(address());
    io::People people(connection);
    ASSERT_EQ(*people.create({name, name + "@example.org", kPasswordHash, role}, {"", "", 1000}),
              io::People::Came::kNew);
  }
  [[nodiscard]] Browser sign_in(const std::string& login,
                                const std::string& password = kPassword) const {
    const Said said =
        ask(Browser(), "POST", "/auth/sign-in", {{"login", login}, {"password", password}});
    EXPECT_EQ(said.status, 200) << said.body;
    const Json json = said.json();
    return {said.cookie(), json.contains("csrf") ? json["csrf"].get<std::string>() : ""};
  }
  // The word in the link of the latest mail to an address.
  std::string word_for(const std::string& kind, const std::string& email) {
    std::string data;
    const std::string audience = "address:" + email;
    writer_->session() << "SELECT data FROM outbox WHERE kind = :kind AND audience = :audience "
                          "ORDER BY created_ms DESC LIMIT 1",
        soci::use(kind), soci::use(audience), soci::into(data);
    const auto json = parse_json(data, 1 << 16);
    if (!json) return "";
    const std::string link = (*json)["link"];
    return link.substr(link.find('=') + 1);
  }

  std::unique_ptr<io::Connection> writer_;
  pb::PoolStatus pool_ = pool_of_two();  // Changed before SetUp() alone: the website reads it.
  std::string server_says_;              // Why it refuses what is asked of it; empty: it does not.
  Code server_code_ = Code::kPermission;
  bool lacks_examples_ = false;  // It refuses jobs that ask for lm-eval's default examples.
  int made_ = 0;
  std::function<void()> meanwhile_ = [] {};  // Once, before the server makes or revokes a token.
  std::vector<std::string> revoked_, removed_, changed_;
  std::vector<pb::CancelJob> cancelled_;
  std::vector<pb::Submit> submitted_;
  std::unique_ptr<Website> website_;
};

}  // namespace muster::web
