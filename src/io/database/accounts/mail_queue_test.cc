#include "io/database/accounts/mail_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "io/collecting_inbox.h"
#include "io/database/accounts/local_time.h"
#include "io/database/accounts/mail_rows.h"
#include "io/database/accounts/people.h"
#include "io/database/accounts/preferences.h"
#include "io/database/schema/migrated_database_for_test.h"

namespace muster::io {
namespace {

using State = roles::SettleMails::State;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::StartsWith;

constexpr int64_t kNow = 1'795'600'000'000, kLease = 60'000;

class MailQueueTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    connection = std::make_unique<SharedConnection>(address());
    queue = std::make_unique<MailQueue>(*connection, inbox);
  }
  void TearDown() override {
    queue.reset();
    connection.reset();
    MigratedDatabaseTest::TearDown();
  }
  void post(const std::string& id, const std::string& audience, int64_t due_ms = kNow,
            const std::string& together = "") const {
    write_row(open_connection(address())->session(),
              {id, "job_done", audience, "{}", together, due_ms, due_ms});
  }
  std::vector<roles::DueMail> take(int64_t now_ms, size_t most = 100) {
    queue->take(pb::ROLE_MAILER, {++call, now_ms, now_ms + kLease, most});
    const auto taken = inbox.wait<roles::MailsTaken>();
    EXPECT_EQ(taken.call, call);
    EXPECT_TRUE(taken.mails) << taken.mails.error().message;
    return taken.mails.value_or(std::vector<roles::DueMail>());
  }
  static std::vector<std::string> ids(const std::vector<roles::DueMail>& mails) {
    std::vector<std::string> ids;
    for (const auto& due : mails) ids.push_back(due.mail.id);
    return ids;
  }
  void settle(const roles::SettleMails& settle) {
    queue->settle(pb::ROLE_MAILER, settle);
    const auto stored = inbox.wait<roles::Stored>();
    EXPECT_EQ(stored.outcome, roles::Outcome::kDone) << stored.why;
  }

  CollectingInbox inbox;
  std::unique_ptr<SharedConnection> connection;
  std::unique_ptr<MailQueue> queue;
  uint64_t call = 0;
};

TEST_P(MailQueueTest, GivesWhatIsDueToOneUntilItsTimeIsOver) {
  EXPECT_THAT(take(kNow), IsEmpty());
  post("a", "address:ada@example.org");
  post("b", "address:ada@example.org", kNow - 1);
  post("c", "address:ada@example.org", kNow + 1);
  post("a", "address:bob@example.org");
  const auto mails = take(kNow);
  EXPECT_THAT(ids(mails), ElementsAre("b", "a"));
  EXPECT_EQ(mails[1].mail.audience, "address:ada@example.org") << "the first one stays";
  EXPECT_THAT(ids(take(kNow + 1)), ElementsAre("c"));
  EXPECT_THAT(take(kNow + kLease - 1), IsEmpty());
  EXPECT_THAT(ids(take(kNow + kLease)), ElementsAre("b", "a"));
}

TEST_P(MailQueueTest, GivesAllThatBelongsTogether) {
  post("a", "address:ada@example.org", kNow, "k1");
  post("b", "address:bob@example.org", kNow);
  post("c", "address:ada@example.org", kNow, "k1");
  post("d", "address:ada@example.org", kNow, "k2");
  EXPECT_THAT(ids(take(kNow, 1)), ElementsAre("a", "c"));
  EXPECT_THAT(ids(take(kNow, 1)), ElementsAre("b"));
}

TEST_P(MailQueueTest, WhatSomebodyHasIsNotGivenWithOthersOfItsLetter) {
  post("a", "address:ada@example.org", kNow, "k1");
  post("b", "address:ada@example.org", kNow, "k1");
  EXPECT_THAT(ids(take(kNow)), ElementsAre("a", "b"));
  post("c", "address:ada@example.org", kNow, "k1");
  post("d", "address:ada@example.org", kNow + 1, "k1");
  EXPECT_THAT(ids(take(kNow)), ElementsAre("c"));
}

TEST_P(MailQueueTest, SettlesAndPostsTogether) {
  post("a", "address:ada@example.org");
  post("b", "address:ada@example.org");
  post("c", "address:ada@example.org");
  take(kNow);
  settle({1,
          {{"a", State::kSent, 1, kNow, ""},
           {"b", State::kDue, 1, kNow + 10, "451 later"},
           {"c", State::kDead, 1, kNow, "550 never"}},
          {{"d", "job_done", "operators", "{}", "", kNow, kNow + 5}}});
  // The same once more changes nothing, whatever came of it since.
  settle({2, {{"a", State::kDue, 0, kNow, ""}}, {}});
  const auto mails = take(kNow + 10);
  EXPECT_THAT(ids(mails), ElementsAre("d", "b"));
  EXPECT_EQ(mails[1].attempts, 1u);
}

TEST_P(MailQueueTest, FindsWhoReadsIt) {
  People people(*connection);
  const Asker asker{"", "", kNow};
  for (const auto& [name, role] : {std::pair{"Ada", PersonRole::kOperator},
                                   {"Bob", PersonRole::kOperator},
                                   {"Eve", PersonRole::kResearcher}}) {
    const std::string email = std::string(name) + "@example.org";
    ASSERT_EQ(*people.create({.name = name, .email = email, .password = "", .role = role}, asker),
              People::Came::kNew);
  }
  const auto eve = *people.find_by_name("Eve", kNow);
  ASSERT_TRUE(Preferences(*connection).write(eve->id, {{"job_done", "daily"}}));
  post("a", "person:eve");
  post("b", "operators");
  post("c", "person:nobody");
  post("d", "operators+ada");
  post("e", "operators+Eve");
  const auto mails = take(kNow);
  ASSERT_EQ(mails.size(), 5u);
  ASSERT_EQ(mails[0].readers.size(), 1u);
  EXPECT_EQ(mails[0].readers[0].address, "Eve@example.org");
  EXPECT_EQ(mails[0].readers[0].how, "daily");
  ASSERT_EQ(mails[1].readers.size(), 2u);
  EXPECT_EQ(mails[1].readers[0].name, "Ada");
  EXPECT_EQ(mails[1].readers[0].how, "");
  EXPECT_THAT(mails[2].readers, IsEmpty());
  EXPECT_EQ(mails[3].readers.size(), 2u) << "she is one of them";
  ASSERT_EQ(mails[4].readers.size(), 3u);
  EXPECT_EQ(mails[4].readers[2].name, "Eve");
}

// What waits until eight, or for a mail server, is for whoever is there by then.
TEST_P(MailQueueTest, GivesWhatWasDividedToItsReaderAsHeIsByThen) {
  People people(*connection);
  const auto add = [&](const std::string& name) {
    const std::string email = name + "@example.org";
    EXPECT_EQ(*people.create({.name = name, .email = email, .password = ""}, {"", "", kNow}),
              People::Came::kNew);
    const Person person = **people.find_by_name(name, kNow);
    write_row(open_connection(address())->session(),
              {"job_done.j.1." + person.id, "job_done", "address:" + email,
               Json{{"reader", person.id}}.dump(), "", kNow, kNow});
    return person;
  };
  const auto stop = [&](const Person& person) {
    EXPECT_TRUE(Preferences(*connection).write(person.id, {{"job_done", "off"}}));
  };
  const Person gone = add("Ada"), stopped = add("Bob"), moved = add("Eve");
  ASSERT_EQ(*people.remove(gone, {"Ada", "", kNow}), People::Gone::kDone);
  stop(stopped);
  open_connection(address())->session()
      << "UPDATE users SET email = 'eve@example.net' WHERE user_id = :id",
      soci::use(moved.id);
  const auto mails = take(kNow);
  ASSERT_EQ(mails.size(), 2u);
  EXPECT_EQ(mails[0].mail.kind, "changed");
  EXPECT_EQ(mails[0].mail.audience, "address:Ada@example.org") << "it is about her account";
  EXPECT_EQ(mails[1].mail.audience, "address:eve@example.net");

  settle({1, {{mails[1].mail.id, State::kDue, 1, kNow, "451 later"}}, {}});
  stop(moved);
  EXPECT_THAT(take(kNow), IsEmpty());
}

// A mail server that was away for a day leaves nobody with a link of yesterday.
TEST_P(MailQueueTest, ALinkLivesFromWhenItsMailGoesOut) {
  constexpr int64_t kLater = kNow + 25 * People::kResetMs;
  People people(*connection);
  const Asker asker{"", "", kNow};
  const std::string address = "ada@example.org";
  ASSERT_EQ(*people.create({.name = "Ada", .email = address, .password = ""}, asker),
            People::Came::kNew);
  ASSERT_TRUE(people.ask_reset(address, asker));
  const auto mails = take(kLater);
  ASSERT_EQ(mails.size(), 1u);
  const Json data = *parse_json(mails[0].mail.data, 1 << 16);
  EXPECT_EQ(data["expires_ms"], kLater + People::kResetMs);
  const std::string link = data["link"], word = link.substr(link.find('=') + 1);
  EXPECT_TRUE(*people.find_by_reset_link(word, kLater + People::kResetMs - 1));
  EXPECT_FALSE(*people.find_by_reset_link(word, kLater + People::kResetMs));

  // It had arrived, though its server did not say so: the link was used.
  ASSERT_EQ(*people.use_reset_link(word, "new", {"", "", kLater}), People::Link::kDone);
  settle({1, {{mails[0].mail.id, State::kDue, 1, kLater, "no answer"}}, {}});
  const auto rest = take(kLater);
  ASSERT_EQ(rest.size(), 1u);
  EXPECT_EQ(rest[0].mail.kind, "changed");
}

// Operators read what went out, and nobody is let in by it.
TEST_P(MailQueueTest, OfWhatWasSentAllIsKeptButTheLink) {
  write_row(open_connection(address())->session(),
            {"reset.1", "reset", "address:ada@example.org",
             R"({"name":"Ada","link":"/reset?token=word","expires_ms":7})", "", kNow, kNow});
  settle({1, {{"reset.1", State::kSent, 1, kNow, ""}}, {}});
  std::string data;
  open_connection(address())->session() << "SELECT data FROM outbox", soci::into(data);
  EXPECT_EQ(data, R"({"name":"Ada","expires_ms":7})");
}

// It comes in his morning, and tells times by his clock.
TEST_P(MailQueueTest, AReadersTimeZoneCounts) {
  People people(*connection);
  const Asker asker{"", "", kNow};
  ASSERT_EQ(*people.create({.name = "Ada", .email = "ada@example.org", .password = ""}, asker),
            People::Came::kNew);
  ASSERT_TRUE(people.set_zone(**people.find_by_name("Ada", kNow), "Europe/Berlin"));
  post("a", "person:Ada");
  post("b", "address:ada@example.org");
  const auto mails = take(kNow);
  ASSERT_EQ(mails.size(), 2u);
  EXPECT_EQ(mails[0].readers.at(0).morning_ms, next_morning("Europe/Berlin", kNow));
  EXPECT_EQ(mails[1].mail.data, R"({"minutes_ahead":60})");

  settle({1, {{"b", State::kDue, 1, kNow, "451 later"}}, {}});
  ASSERT_TRUE(people.set_zone(**people.find_by_name("Ada", kNow), "UTC"));
  EXPECT_EQ(take(kNow).at(0).mail.data, "{}") << "she has moved meanwhile";
}

TEST_P(MailQueueTest, AMachineIsCalledAsItsOwnerCallsIt) {
  run_sql("INSERT INTO machine_labels (machine, label) VALUES ('4be09a17', 'desk')");
  for (const std::string machine : {"4be09a17", "91aa02fe"}) {
    write_row(open_connection(address())->session(),
              {"machine_silent." + machine, "machine_silent", "address:ada@example.org",
               Json{{"machine", machine}}.dump(), "", kNow, kNow});
  }
  const auto mails = take(kNow);
  ASSERT_EQ(mails.size(), 2u);
  EXPECT_EQ(mails[0].mail.data, R"({"machine":"4be09a17","label":"desk"})");
  EXPECT_EQ(mails[1].mail.data, R"({"machine":"91aa02fe"})");
}

TEST_P(MailQueueTest, WhatIsWeeklyComesThoughTheClockWasSetBack) {
  constexpr int64_t kDay = 86'400'000;
  People people(*connection);
  ASSERT_EQ(
      *people.create({.name = "Ada", .email = "ada@example.org", .password = ""}, {"", "", kNow}),
      People::Came::kNew);
  const Person ada = **people.find_by_name("Ada", kNow);
  ASSERT_TRUE(Preferences(*connection).write(ada.id, {{"weekly", "at-once"}}));
  run_sql("INSERT INTO machine_owners (machine, owner) VALUES ('m1', 'ada')");
  run_sql(
      "INSERT INTO machine_shares (job, run, task, chunk, machine, at_ms, items, agreed, charged) "
      "VALUES ('a', 1, 'tinyMMLU', 0, 'm1', " +
      std::to_string(kNow - 3 * kDay) + ", 10, 10, 0)");  // Last week's: it is Wednesday.
  EXPECT_THAT(take(kNow + 100 * kDay), IsEmpty());
  const auto mails = take(kNow);
  ASSERT_EQ(mails.size(), 1u);
  EXPECT_EQ(mails[0].mail.kind, "weekly");
}

// A database that was restored has forgotten a run, and counts the next one by the same number.
TEST_P(MailQueueTest, AMailThatHasTheNameOfAnEarlierOneIsAnother) {
  post("a", "address:ada@example.org");
  const std::string first = take(kNow).at(0).message_id;
  EXPECT_THAT(first, StartsWith("a."));
  EXPECT_EQ(take(kNow + kLease).at(0).message_id, first) << "the same at every attempt";
  run_sql("DELETE FROM outbox");
  post("a", "address:ada@example.org");
  EXPECT_NE(take(kNow).at(0).message_id, first);
}

TEST_P(MailQueueTest, TheKeyIsDrawnOnce) {
  const auto key = [&] {
    return *connection->write(
        [](soci::session& sql) -> Result<std::string> { return mail_key(sql); });
  };
  const std::string first = key();
  EXPECT_GE(first.size(), 32u);
  EXPECT_EQ(key(), first);
}

INSTANTIATE_TEST_SUITE_P(Databases, MailQueueTest, testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

}  // namespace
}  // namespace muster::io
