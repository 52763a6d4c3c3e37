// Accounts and sessions, on both kinds of database.
#include "io/database/accounts/people.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <mutex>
#include <thread>

#include "base/json.h"
#include "io/database/accounts/audit_log.h"
#include "io/database/accounts/drawn_words.h"
#include "io/database/accounts/preferences.h"
#include "io/database/accounts/sessions.h"
#include "io/database/machines/token_archive.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"
#include "wire/pool_role.h"

namespace muster::io {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr int64_t kNow = 1'800'000'000'000, kDay = 86'400'000;
constexpr int kMany = 8;

class PeopleTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    writer_ = open_connection(address());
    connection_ = std::make_unique<SharedConnection>(address());
    people_ = std::make_unique<People>(*connection_);
    sessions_ = std::make_unique<Sessions>(*connection_);
  }
  // What so many hear who register at the same time, each by his number.
  std::map<People::Came, int> come_at_once(
      const std::function<People::Newcomer(const std::string&)>& newcomer) {
    std::map<People::Came, int> heard;
    std::mutex mutex;
    std::vector<std::thread> threads;
    for (int i = 0; i < kMany; ++i) {
      threads.emplace_back([&, i] {
        SharedConnection connection(address());
        const auto came = People(connection).register_person(newcomer(std::to_string(i)), at(kNow));
        const std::lock_guard lock(mutex);
        if (came) ++heard[*came];
      });
    }
    for (auto& thread : threads) thread.join();
    return heard;
  }

  static Asker at(int64_t ms, const std::string& name = "") { return {name, "192.0.2.7", ms}; }
  People::Came come(const std::string& name, const std::string& email, int64_t ms = kNow) {
    const auto came = people_->register_person({name, email, "hash of " + email}, at(ms));
    EXPECT_TRUE(came) << came.error().message;
    return *came;
  }
  // The data of the latest mail of a kind to an address.
  Json mail(const std::string& kind, const std::string& address) {
    std::string data;
    const std::string audience = "address:" + address;
    writer_->session() << "SELECT data FROM outbox WHERE kind = :kind AND audience = :audience AND "
                          "state = 'due' ORDER BY created_ms DESC LIMIT 1",
        soci::use(kind), soci::use(audience), soci::into(data);
    return data.empty() ? Json() : parse_json(data, 1 << 16).value_or(Json());
  }
  std::string word_of(const std::string& kind, const std::string& address) {
    const std::string link = mail(kind, address)["link"];
    return link.substr(link.find('=') + 1);
  }
  long long count(const std::string& query) {
    long long number = -1;
    writer_->session() << "SELECT COUNT(*) FROM " + query, soci::into(number);
    return number;
  }
  // As somebody who knows the account's password.
  People::Link confirm(const std::string& word, int64_t ms) {
    const auto person = *people_->find_by_verify_link(word, ms);
    return person ? *people_->use_verify_link(word, *person, at(ms)) : People::Link::kNotGood;
  }
  Person verified(const std::string& name, const std::string& email) {
    EXPECT_EQ(come(name, email), People::Came::kNew);
    EXPECT_EQ(confirm(word_of("verify", email), kNow), People::Link::kDone);
    return **people_->find_by_name(name, kNow);
  }

  std::unique_ptr<Connection> writer_;
  std::unique_ptr<SharedConnection> connection_;
  std::unique_ptr<People> people_;
  std::unique_ptr<Sessions> sessions_;
};

TEST_P(PeopleTest, WhoRegistersConfirmsHisAddressOnce) {
  EXPECT_EQ(come("Ada", "Ada@example.org"), People::Came::kNew);
  const Json data = mail("verify", "Ada@example.org");
  EXPECT_EQ(data["name"], "Ada");
  EXPECT_EQ(data["expires_ms"], kNow + kDay);
  const std::string word = word_of("verify", "Ada@example.org");
  EXPECT_EQ(word.size(), 43u);
  EXPECT_EQ(count("email_tokens WHERE token_hash = '" + word + "'"), 0)
      << "only its digest is kept";
  EXPECT_EQ(count("email_tokens WHERE token_hash = '" + digest_of(word) + "'"), 1);
  EXPECT_EQ((*people_->find_by_login("ADA", kNow))->verified_ms, 0);
  EXPECT_EQ(confirm("another", kNow), People::Link::kNotGood);
  EXPECT_EQ(confirm(word, kNow + kDay), People::Link::kNotGood);
  EXPECT_EQ(confirm(word, kNow + 1), People::Link::kDone);
  EXPECT_EQ(confirm(word, kNow + 2), People::Link::kNotGood);
  EXPECT_EQ((*people_->find_by_login("ada@EXAMPLE.org", kNow))->verified_ms, kNow + 1);
}

TEST_P(PeopleTest, ANameIsOnePersonsAndAnAddressToo) {
  const Person ada = verified("Ada", "ada@example.org");
  EXPECT_EQ(come("ADA", "other@example.org"), People::Came::kNameTaken);
  EXPECT_EQ(come("Grace", "ADA@example.org"), People::Came::kAddressTaken);
  EXPECT_EQ(mail("known_address", "ada@example.org")["name"], "Ada");
  EXPECT_EQ(*people_->why_not("ada", kNow), "This name is taken. Choose another.");
  EXPECT_EQ(*people_->why_not("Eve", kNow), "");
}

// Else whoever registers with it would see whether it has an account.
TEST_P(PeopleTest, WhoRegistersWithAnothersAddressIsKeptAndNeverHasIt) {
  const Person ada = verified("Ada", "ada@example.org");
  EXPECT_EQ(come("X", "ADA@example.org"), People::Came::kAddressTaken);
  EXPECT_EQ(come("X", "ada@example.org", kNow + 1), People::Came::kAddressTaken) << "again";
  const Person x = **people_->find_by_name("X", kNow + 1);
  EXPECT_EQ(x.verified_ms, 0);
  EXPECT_EQ(x.created_ms, kNow + 1);
  EXPECT_EQ(come("X", "x@example.org", kNow + 2), People::Came::kNameTaken);
  EXPECT_EQ(come("Y", "ada@example.org", kNow + 2), People::Came::kAddressTaken);
  EXPECT_FALSE(*people_->find_by_name("X", kNow + 2)) << "the latest registration counts";
  EXPECT_EQ(come("Y", "y@example.org", kNow + 2 + kDay), People::Came::kNew) << "it made room";

  EXPECT_EQ(come("Z", "ada@example.org", kNow + 3), People::Came::kAddressTaken);
  const std::string z = (*people_->find_by_name("Z", kNow + 3))->id;
  EXPECT_EQ(count("email_tokens WHERE user_id = '" + z + "'"), 0) << "no link confirms it";
  for (const char* login : {"ada@example.org", "@ada@example.org"}) {
    const auto found = *people_->find_by_login(login, kNow + 3);
    EXPECT_TRUE(!found || found->id == ada.id || found->verified_ms == 0) << login;
  }
  ASSERT_TRUE(people_->ask_reset("ada@example.org", at(kNow + 3)));
  EXPECT_EQ((*people_->find_by_reset_link(word_of("reset", "ada@example.org"), kNow + 3))->id,
            ada.id);
  EXPECT_EQ(*people_->remove(ada, at(kNow + 4, "Ada")), People::Gone::kDone);
  EXPECT_EQ(count("users WHERE email LIKE 'ada@%'"), 0) << "nor does it keep her address";
  EXPECT_EQ(come("Grace", "ada@example.org", kNow + 5), People::Came::kNew);
}

// Anybody may ask that, so it costs a look-up; whoever registers is told what is so now.
TEST_P(PeopleTest, WhoOwnsSomethingIsReadOnceAMinute) {
  EXPECT_EQ(*people_->why_not("Lab", kNow), "");
  pb::TokenRow token;
  token.set_id("00000000000000aa");
  token.set_owner("Lab");
  write_row(writer_->session(), token);
  EXPECT_EQ(*people_->why_not("Lab", kNow + 1), "");
  EXPECT_EQ(come("Lab", "lab@example.org", kNow + 1), People::Came::kNameTaken);
  EXPECT_EQ(*people_->why_not("Lab", kNow + People::kOwnersForMs), People::kOwnsSomething);
}

TEST_P(PeopleTest, WhoDoesNotConfirmInTimeMakesRoom) {
  EXPECT_EQ(come("Ada", "typo@example.org"), People::Came::kNew);
  const std::string first = word_of("verify", "typo@example.org");
  EXPECT_EQ(come("Ada", "ada@example.org", kNow + 1), People::Came::kNameTaken);
  // The same address again: the latest registration counts, and its link alone.
  EXPECT_EQ(come("Ada", "typo@example.org", kNow + 2), People::Came::kNew);
  EXPECT_EQ(confirm(first, kNow + 3), People::Link::kNotGood);
  EXPECT_EQ(*people_->why_not("Ada", kNow + 2 + kDay), "");
  EXPECT_EQ(come("Ada", "ada@example.org", kNow + 2 + kDay), People::Came::kNew);
  EXPECT_EQ(count("users"), 1);
}

TEST_P(PeopleTest, WhoMistypedHisAddressCorrectsIt) {
  EXPECT_EQ(come("Ada", "typo@example.org"), People::Came::kNew);
  const People::Newcomer again{"Ada", "ada@example.org", "hash of typo@example.org"};
  EXPECT_EQ(*people_->register_person(again, at(kNow + 1)), People::Came::kNew);
  EXPECT_EQ((*people_->find_by_name("Ada", kNow + 2))->email, "ada@example.org");
  EXPECT_EQ(confirm(word_of("verify", "typo@example.org"), kNow + 2), People::Link::kNotGood);
  EXPECT_EQ(confirm(word_of("verify", "ada@example.org"), kNow + 2), People::Link::kDone);
  EXPECT_EQ(*people_->register_person(again, at(kNow + 3)), People::Came::kNameTaken);
}

TEST_P(PeopleTest, NobodyBecomesTheOwnerOfWhatOthersBrought) {
  pb::TokenRow token;
  token.set_id("00000000000000aa");
  token.set_role(pb::POOL_ROLE_WORKER);
  token.set_owner("Lab");
  write_row(writer_->session(), token);
  EXPECT_EQ(come("LAB", "eve@example.org"), People::Came::kNameTaken);
  EXPECT_THAT(*people_->why_not("lab", kNow), HasSubstr("ask an operator"));
  // One that an operator's token let in: no token is in its owner's name.
  pb::MachineRow machine;
  machine.set_machine("00000000000000bb");
  machine.set_owner("Office");
  write_owner(writer_->session(), machine);
  EXPECT_EQ(come("office", "eve@example.org"), People::Came::kNameTaken);
  pb::JobRow run;
  run.set_job("00000000000000cc");
  run.set_state(pb::JOB_STATE_DONE);
  run.set_researcher("Gone");
  write_row(writer_->session(), run);
  EXPECT_EQ(come("GONE", "eve@example.org"), People::Came::kNameTaken);
  EXPECT_EQ(*people_->create({"lab", "lab@example.org", "hash", PersonRole::kLender}, at(kNow)),
            People::Came::kNew);
}

TEST_P(PeopleTest, OfManyAtOnceOneGetsTheName) {
  auto heard = come_at_once([](const std::string& number) {
    return People::Newcomer{"Ada", "ada" + number + "@example.org", "hash" + number};
  });
  EXPECT_EQ(heard[People::Came::kNew], 1);
  EXPECT_EQ(heard[People::Came::kNameTaken], kMany - 1);
  EXPECT_EQ(count("users"), 1);
  EXPECT_EQ(count("outbox"), 1);
}

// That a name is taken would tell the second that the address is nobody's yet.
TEST_P(PeopleTest, OfManyAtOnceWithOneAddressNobodyHearsOfAName) {
  auto heard = come_at_once([](const std::string& number) {
    return People::Newcomer{"Ada" + number, "ada@example.org", "hash" + number};
  });
  EXPECT_EQ(heard[People::Came::kNameTaken], 0);
  EXPECT_EQ(count("users"), 1);
}

TEST_P(PeopleTest, ASessionIsItsWordsUntilItEnds) {
  const Person ada = verified("Ada", "ada@example.org");
  const auto begun = **sessions_->begin(ada, "Firefox on Linux", at(kNow, "Ada"));
  EXPECT_EQ(count("sessions WHERE token_hash = '" + begun.word + "'"), 0);
  auto found = *sessions_->find(begun.word, kNow + 1);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->person.name, "Ada");
  EXPECT_EQ(found->session.csrf, begun.session.csrf);
  EXPECT_FALSE(*sessions_->find(begun.session.id, kNow + 1)) << "the digest is no word";
  // It lives on while it is used.
  EXPECT_TRUE(*sessions_->find(begun.word, kNow + 20 * kDay));
  EXPECT_TRUE(*sessions_->find(begun.word, kNow + 45 * kDay));
  EXPECT_FALSE(*sessions_->find(begun.word, kNow + 75 * kDay));
}

// As with a full disk: what he does is not noted.
TEST_P(PeopleTest, ASessionIsReadWhereNothingCanBeWritten) {
  const Person ada = verified("Ada", "ada@example.org");
  const int64_t later = kNow + Sessions::kNoteEveryMs;
  const auto one = **sessions_->begin(ada, "a", at(kNow));
  ASSERT_TRUE(sessions_->begin(ada, "b", at(later)));
  run_sql("CREATE UNIQUE INDEX refusal ON sessions (expires_ms)");
  const auto found = sessions_->find(one.word, later);
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_TRUE(*found);
}

TEST_P(PeopleTest, OthersSessionsAreNotHis) {
  const Person ada = verified("Ada", "ada@example.org"), eve = verified("Eve", "eve@example.org");
  const auto one = **sessions_->begin(ada, "a", at(kNow)),
             two = **sessions_->begin(ada, "b", at(kNow + 1));
  EXPECT_FALSE(*sessions_->end(eve.id, one.session.id));
  EXPECT_EQ(sessions_->list(ada.id, kNow)->size(), 2u);
  EXPECT_TRUE(sessions_->end_others(ada.id, two.session.id));
  EXPECT_FALSE(*sessions_->find(one.word, kNow));
  EXPECT_TRUE(*sessions_->find(two.word, kNow));
  EXPECT_TRUE(*sessions_->end(ada.id, two.session.id));
  EXPECT_FALSE(*sessions_->find(two.word, kNow));
}

TEST_P(PeopleTest, APersonHasABoundedNumberOfSessions) {
  const Person ada = verified("Ada", "ada@example.org");
  const auto first = **sessions_->begin(ada, "a", at(kNow));
  for (size_t i = 1; i <= Sessions::kMostOfAPerson; ++i) {
    ASSERT_TRUE(sessions_->begin(ada, "a", at(kNow + static_cast<int64_t>(i))));
  }
  EXPECT_EQ(sessions_->list(ada.id, kNow)->size(), Sessions::kMostOfAPerson);
  EXPECT_FALSE(*sessions_->find(first.word, kNow));
}

TEST_P(PeopleTest, ANewPasswordEndsSessionsAndTellsByMail) {
  const Person ada = verified("Ada", "ada@example.org");
  const auto here = **sessions_->begin(ada, "a", at(kNow)),
             there = **sessions_->begin(ada, "b", at(kNow));
  const auto word = *people_->set_password(ada, "new hash", here.session.id, at(kNow, "Ada"));
  ASSERT_TRUE(word);
  EXPECT_EQ((*sessions_->find(*word, kNow))->session.csrf, here.session.csrf) << "her page goes on";
  EXPECT_FALSE(*sessions_->find(here.word, kNow)) << "somebody may have a copy of it";
  EXPECT_FALSE(*sessions_->find(there.word, kNow));
  EXPECT_EQ(mail("changed", "ada@example.org")["what"], "password");
  EXPECT_EQ((*people_->find(ada.id, kNow))->password, "new hash");
}

TEST_P(PeopleTest, AResetLinkIsGoodOnceForAnHourAndEndsAllSessions) {
  const Person ada = verified("Ada", "ada@example.org");
  const auto here = **sessions_->begin(ada, "a", at(kNow));
  ASSERT_TRUE(people_->ask_reset("nobody@example.org", at(kNow)));
  EXPECT_TRUE(mail("reset", "nobody@example.org").is_null());
  EXPECT_EQ(count("email_tokens WHERE purpose = 'reset'"), 1) << "the answer takes as long";
  ASSERT_TRUE(people_->ask_reset("ADA@example.org", at(kNow)));
  const std::string word = word_of("reset", "ada@example.org");
  EXPECT_EQ((*people_->find_by_reset_link(word, kNow + 1))->name, "Ada");
  EXPECT_FALSE(*people_->find_by_reset_link(word, kNow + People::kResetMs));
  EXPECT_EQ(confirm(word, kNow), People::Link::kNotGood) << "of another purpose";
  EXPECT_EQ(*people_->use_reset_link(word, "new", at(kNow + 1)), People::Link::kDone);
  EXPECT_EQ(*people_->use_reset_link(word, "newer", at(kNow + 2)), People::Link::kNotGood);
  EXPECT_EQ((*people_->find(ada.id, kNow))->password, "new");
  EXPECT_FALSE(*sessions_->find(here.word, kNow));
}

// A check takes a while, in which she may reset her password: who had stolen it comes too late.
TEST_P(PeopleTest, WhatWasCheckedAgainstAnOldPasswordIsNotDone) {
  EXPECT_EQ(come("Ada", "ada@example.org"), People::Came::kNew);
  const std::string word = word_of("verify", "ada@example.org");
  const Person before = **people_->find_by_verify_link(word, kNow);
  ASSERT_TRUE(people_->ask_reset("ada@example.org", at(kNow)));
  EXPECT_EQ(*people_->use_reset_link(word_of("reset", "ada@example.org"), "new", at(kNow)),
            People::Link::kDone);
  EXPECT_EQ(*people_->use_verify_link(word, before, at(kNow)), People::Link::kOtherPassword);
  EXPECT_FALSE(*sessions_->begin(before, "a", at(kNow)));
  EXPECT_FALSE(*people_->set_password(before, "the thief's", "", at(kNow)));
  EXPECT_FALSE(*people_->ask_email(before, "eve@example.org", at(kNow)));
  EXPECT_EQ(*people_->remove(before, at(kNow)), People::Gone::kOtherPassword);
  EXPECT_EQ(count("sessions"), 0);
  EXPECT_TRUE(mail("verify", "eve@example.org").is_null());
  EXPECT_EQ((*people_->find(before.id, kNow))->password, "new");
}

// Who had stolen the old one may have asked for an address of his own.
TEST_P(PeopleTest, WithAPasswordGoesAnAddressThatWasAskedFor) {
  Person ada = verified("Ada", "ada@example.org");
  ASSERT_TRUE(*people_->ask_email(ada, "eve@example.org", at(kNow, "Ada")));
  ASSERT_TRUE(*people_->set_password(ada, "new hash", "", at(kNow + 1, "Ada")));
  EXPECT_EQ(confirm(word_of("verify", "eve@example.org"), kNow + 2), People::Link::kNotGood);
  ada = **people_->find(ada.id, kNow + 3);
  ASSERT_TRUE(*people_->ask_email(ada, "mallory@example.org", at(kNow + 3, "Ada")));
  ASSERT_TRUE(people_->ask_reset("ada@example.org", at(kNow + 4)));
  EXPECT_EQ(*people_->use_reset_link(word_of("reset", "ada@example.org"), "newer", at(kNow + 5)),
            People::Link::kDone);
  EXPECT_EQ(confirm(word_of("verify", "mallory@example.org"), kNow + 6), People::Link::kNotGood);
  EXPECT_EQ((*people_->find(ada.id, kNow + 6))->email, "ada@example.org");
}

TEST_P(PeopleTest, AnAddressChangesWhenTheNewOneIsConfirmed) {
  Person ada = verified("Ada", "ada@example.org");
  verified("Eve", "eve@example.org");
  ASSERT_TRUE(*people_->ask_email(ada, "eve@example.org", at(kNow, "Ada")));
  EXPECT_EQ(mail("known_address", "eve@example.org")["name"], "Eve");
  EXPECT_EQ(count("outbox WHERE kind = 'verify' AND audience = 'address:eve@example.org'"), 1)
      << "of her own registration: no other link went to her";
  EXPECT_EQ((*people_->find(ada.id, kNow))->pending_email, "eve@example.org")
      << "she does not hear by it that Eve is here";
  ASSERT_TRUE(*people_->ask_email(ada, "new@example.org", at(kNow + 1, "Ada")));
  ada = **people_->find(ada.id, kNow + 1);
  EXPECT_EQ(ada.email, "ada@example.org");
  EXPECT_EQ(ada.pending_email, "new@example.org");
  EXPECT_EQ(confirm(word_of("verify", "new@example.org"), kNow), People::Link::kDone);
  EXPECT_EQ((*people_->find(ada.id, kNow))->email, "new@example.org");
  for (const char* address : {"ada@example.org", "new@example.org"}) {
    EXPECT_EQ(mail("changed", address)["what"], "address") << address;
  }
}

// Of one that another has no mail with a link goes out, from when on others live.
TEST_P(PeopleTest, AnAddressIsWaitedForAsLongWhoeverHasIt) {
  const Person ada = verified("Ada", "ada@example.org");
  ASSERT_TRUE(*people_->ask_email(ada, "new@example.org", at(kNow, "Ada")));
  run_sql("UPDATE email_tokens SET expires_ms = expires_ms + 3600000 WHERE purpose = 'email'");
  const int64_t end = kNow + People::kVerifyMs;
  EXPECT_EQ((*people_->find(ada.id, end - 1))->pending_email, "new@example.org");
  EXPECT_EQ((*people_->find(ada.id, end))->pending_email, "");
}

// Whoever registers with it anew each day would keep her from it for good.
TEST_P(PeopleTest, AnAddressThatNobodyConfirmedIsFree) {
  const Person ada = verified("Ada", "ada@example.org");
  EXPECT_EQ(come("Eve", "new@example.org"), People::Came::kNew);
  ASSERT_TRUE(*people_->ask_email(ada, "new@example.org", at(kNow + 1, "Ada")));
  const std::string word = word_of("verify", "new@example.org");
  EXPECT_EQ(come("Eve", "new@example.org", kNow + 2), People::Came::kNew);
  EXPECT_EQ(confirm(word, kNow + 3), People::Link::kDone);
  EXPECT_EQ((*people_->find(ada.id, kNow + 3))->email, "new@example.org");
  EXPECT_FALSE(*people_->find_by_name("Eve", kNow + 3));

  const Person bob = verified("Bob", "bob@example.org");
  ASSERT_TRUE(*people_->ask_email(bob, "next@example.org", at(kNow - 1, "Bob")));
  const std::string late = word_of("verify", "next@example.org");
  verified("Eve", "next@example.org");
  EXPECT_EQ(confirm(late, kNow + 5), People::Link::kAddressTaken);
}

TEST_P(PeopleTest, WhoIsDeletedLeavesNoName) {
  const Person ada = verified("Ada", "ada@example.org");
  const auto here = **sessions_->begin(ada, "a", at(kNow, "Ada"));
  EXPECT_EQ(*people_->remove(ada, at(kNow, "Ada")), People::Gone::kDone);
  EXPECT_FALSE(*sessions_->find(here.word, kNow));
  EXPECT_FALSE(*people_->find_by_login("ada@example.org", kNow));
  EXPECT_EQ(count("users WHERE name <> '' OR email <> '' OR password <> ''"), 0);
  EXPECT_EQ(mail("changed", "ada@example.org")["what"], "account");
  EXPECT_EQ(*people_->remove(verified("Eve", "eve@example.org"), at(kNow, "Eve")),
            People::Gone::kDone);
  AuditLog audit(*connection_);
  const auto acts = audit.list({}, {}, 100);
  ASSERT_TRUE(acts) << acts.error().message;
  EXPECT_GT(acts->size(), 2u);
  for (const Act& act : *acts) {
    EXPECT_EQ(act.actor, "") << act.action;
    EXPECT_TRUE(act.target.starts_with('u')) << act.action << " " << act.target;
  }
}

TEST_P(PeopleTest, WhoIsDeletedLeavesNoMailsThatWereSent) {
  const Person ada = verified("Ada", "ada@example.org");
  verified("Eve", "eve@example.org");
  run_sql("UPDATE outbox SET state = 'sent'");
  EXPECT_EQ(*people_->remove(ada, at(kNow, "Ada")), People::Gone::kDone);
  EXPECT_EQ(count("outbox WHERE audience = 'address:ada@example.org' AND state = 'sent'"), 0);
  EXPECT_EQ(count("outbox WHERE audience = 'address:eve@example.org'"), 1);
}

TEST_P(PeopleTest, ThereIsAlwaysAnOperator) {
  ASSERT_EQ(*people_->create({"ops", "ops@example.org", "hash", PersonRole::kOperator}, at(kNow)),
            People::Came::kNew);
  const Person ops = **people_->find_by_name("ops", kNow);
  EXPECT_TRUE(*people_->is_only_operator(ops));
  EXPECT_EQ(*people_->change(ops.id, {PersonRole::kLender, {}}, at(kNow)),
            People::Changed::kOnlyOperator);
  EXPECT_EQ(*people_->change(ops.id, {{}, true}, at(kNow)), People::Changed::kOnlyOperator);
  EXPECT_EQ(*people_->remove(ops, at(kNow)), People::Gone::kOnlyOperator);
  const Person ada = verified("Ada", "ada@example.org");
  EXPECT_EQ(*people_->change(ada.id, {PersonRole::kOperator, {}}, at(kNow, "ops")),
            People::Changed::kDone);
  EXPECT_EQ(*people_->change(ops.id, {{}, true}, at(kNow, "Ada")), People::Changed::kDone);
  EXPECT_EQ(*people_->change("u0", {{}, true}, at(kNow)), People::Changed::kNotFound);
}

TEST_P(PeopleTest, WhoIsDisabledIsSignedOut) {
  const Person ada = verified("Ada", "ada@example.org");
  const auto here = **sessions_->begin(ada, "a", at(kNow));
  EXPECT_EQ(*people_->change(ada.id, {{}, true}, at(kNow, "ops")), People::Changed::kDone);
  EXPECT_FALSE(*sessions_->find(here.word, kNow));
  EXPECT_EQ(*people_->change(ada.id, {{}, false}, at(kNow, "ops")), People::Changed::kDone);
  EXPECT_EQ((*people_->find(ada.id, kNow))->disabled_ms, 0);
  EXPECT_FALSE(*sessions_->find(here.word, kNow)) << "he signs in anew";
}

TEST_P(PeopleTest, AreListedByNameAPageAtATime) {
  for (const char* name : {"Carol", "ada", "Bob"})
    verified(name, std::string(name) + "@example.org");
  const auto first = *people_->list("", "", 2);
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[0].person.name, "ada");
  EXPECT_EQ(first[0].seen_ms, 0);
  const auto second = *people_->list("", "bob", 2);
  ASSERT_EQ(second.size(), 1u);
  EXPECT_EQ(second[0].person.name, "Carol");
  EXPECT_EQ(people_->list("BOB@", "", 9)->size(), 1u);
  EXPECT_EQ(people_->list("%", "", 9)->size(), 0u) << "it is text, no pattern";
  sessions_->begin(first[0].person, "a", at(kNow + 5, "ada"));
  pb::JobRow run;
  run.set_job("00000000000000cc");
  run.set_state(pb::JOB_STATE_DONE);
  run.set_researcher("ADA");  // As a token of the command line spelt her.
  write_row(writer_->session(), run);
  const auto listed = *people_->find_listed(first[0].person.id, kNow);
  EXPECT_EQ(listed->seen_ms, kNow + 5);
  EXPECT_EQ(listed->runs, 1);
}

TEST_P(PeopleTest, TheAuditLogSaysWhoDidWhat) {
  const Person ada = verified("Ada", "ada@example.org");
  sessions_->begin(ada, "a", at(kNow + 1, "Ada"));
  ASSERT_TRUE(people_->note_token(ada, "token.create", "00aa", "ci", at(kNow + 2, "Ada")));
  AuditLog audit(*connection_);
  const auto acts = *audit.list({}, {}, 2);
  ASSERT_EQ(acts.size(), 2u);
  EXPECT_EQ(acts[0].action, "token.create");
  EXPECT_EQ(acts[0].actor, "Ada");
  EXPECT_EQ(acts[0].address, "192.0.2.7");
  const auto rest = *audit.list({}, AuditLog::Place{acts[1].at_ms, acts[1].id}, 9);
  ASSERT_EQ(rest.size(), 1u);
  EXPECT_EQ(rest[0].action, "register");
  EXPECT_EQ(audit.list({.actor = "Ada", .action = "sign-in"}, {}, 9)->size(), 1u);
  EXPECT_EQ(audit.list({.target = "'; DROP TABLE users"}, {}, 9)->size(), 0u);
}

TEST_P(PeopleTest, PreferencesAreKeptByKind) {
  Preferences preferences(*connection_);
  EXPECT_THAT(*preferences.read("u1"), IsEmpty());
  ASSERT_TRUE(preferences.write("u1", {{"job_done", "off"}, {"weekly", "daily"}}));
  ASSERT_TRUE(preferences.write("u1", {{"job_done", "daily"}}));
  EXPECT_THAT(*preferences.read("u1"),
              ElementsAre(std::pair<const std::string, std::string>{"job_done", "daily"},
                          std::pair<const std::string, std::string>{"weekly", "daily"}));
}

TEST_P(PeopleTest, WhatIsHalfDoneIsNotDone) {
  run_sql("DROP TABLE outbox");
  EXPECT_EQ(people_->register_person({"Ada", "ada@example.org", "hash"}, at(kNow)).error().code,
            Code::kDisk);
  EXPECT_EQ(count("users"), 0);
  EXPECT_EQ(count("email_tokens"), 0);
}

INSTANTIATE_TEST_SUITE_P(Databases, PeopleTest, testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

// A server that writes is waited for, and then said to be busy: it is not the disk's fault.
TEST(SqliteConnection, ABusyDatabaseIsToBeAskedAgain) {
  const Path file = Path(testing::TempDir()) / ("busy-" + std::to_string(::getpid()) + ".db");
  std::filesystem::remove(file);
  const auto one = Connection::to(DatabaseAddress::of_file(file)),
             two = Connection::to(DatabaseAddress::of_file(file));
  ASSERT_TRUE(one->open());
  ASSERT_TRUE(two->open());
  two->session() << "PRAGMA busy_timeout = 1";
  const Transaction writing(*one);
  try {
    const Transaction other(*two);
    FAIL() << "two write at once";
  } catch (const std::exception& error) {
    EXPECT_TRUE(two->passes(error)) << error.what();
  }
}

}  // namespace
}  // namespace muster::io
