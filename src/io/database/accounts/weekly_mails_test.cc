#include "io/database/accounts/weekly_mails.h"

#include <gtest/gtest.h>

#include "base/json.h"
#include "io/database/accounts/people.h"
#include "io/database/accounts/preferences.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"

namespace muster::io {
namespace {

constexpr int64_t kHour = 3'600'000, kDay = 24 * kHour;
constexpr int64_t kMonday = 1'795'420'800'000;  // 2026-11-23, 08:00 UTC.

class WeeklyMailsTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    connection = open_connection(address());
    SharedConnection shared(address());
    People people(shared);
    for (const std::string name : {"Ada", "Bob", "Eve"}) {
      ASSERT_EQ(*people.create({.name = name, .email = name + "@example.org", .password = ""},
                               {"", "", 1000}),
                People::Came::kNew);
      if (name == "Eve") continue;  // She has not chosen it.
      const auto person = *people.find_by_name(name, 1000);
      ASSERT_TRUE(Preferences(shared).write(person->id, {{"weekly", "at-once"}}));
    }
  }
  void answer(const std::string& machine, const std::string& owner, uint32_t chunk,
              int64_t at_ms) const {
    roles::SaveItems save{.job = "a", .run = 1, .at_ms = at_ms, .chunk = {}};
    save.chunk.set_task("tinyMMLU");
    save.chunk.set_chunk(chunk);
    save.chunk.set_items(100);
    for (int i = 0; i < 10; ++i) {
      pb::ItemVote& vote = *save.chunk.add_results()->add_votes();
      vote.set_machine(machine);
      vote.set_agrees(i > 0);
    }
    write_items(connection->session(), save);
    pb::MachineRow row;
    row.set_machine(machine);
    row.set_owner(owner);
    write_row(connection->session(), row);
    write_owner(connection->session(), row);
  }
  // What is in the outbox for him; null: nothing.
  [[nodiscard]] Json mail_to(const std::string& name) const {
    const std::string audience = "person:" + name;
    std::string data;
    long long count = 0;
    connection->session() << "SELECT COUNT(*) FROM outbox WHERE audience = :audience",
        soci::use(audience), soci::into(count);
    if (count == 0) return nullptr;
    EXPECT_EQ(count, 1);
    connection->session() << "SELECT data FROM outbox WHERE audience = :audience",
        soci::use(audience), soci::into(data);
    return *parse_json(data, 1 << 16);
  }

  std::unique_ptr<Connection> connection;
};

TEST_P(WeeklyMailsTest, TellsWhatTheLastWeekGaveOnce) {
  answer("m1", "Ada", 0, kMonday - 1);
  answer("m2", "Ada", 1, kMonday - 7 * kDay);
  answer("m1", "Ada", 2, kMonday);                 // Next week's.
  answer("m2", "ADA", 3, kMonday - 7 * kDay - 1);  // That of the week before.
  answer("m3", "Eve", 4, kMonday - 1);
  for (const int64_t after : {int64_t{0}, kHour}) {
    post_weekly_mails(connection->session(), "", kMonday + after);
  }
  run_sql("UPDATE users SET zone = 'Asia/Tokyo'");  // There it was Monday on Sunday.
  post_weekly_mails(connection->session(), "", kMonday + kDay);
  const Json told = mail_to("Ada");
  EXPECT_EQ(told["items"], 20);
  EXPECT_EQ(told["agreed"], 18);
  EXPECT_EQ(told["count"], 2);
  EXPECT_EQ(told["machines"][0]["machine"], "m1");
  EXPECT_EQ(mail_to("Bob"), nullptr) << "his machines gave nothing";
  EXPECT_EQ(mail_to("Eve"), nullptr);
}

// Summer ended on that Sunday: from one Monday morning to the next it is an hour more.
TEST_P(WeeklyMailsTest, NoHourIsLostWhereClocksAreSet) {
  constexpr int64_t kMorning = kMonday - 28 * kDay - kHour;  // 2026-10-26, 08:00 in Berlin.
  run_sql("UPDATE users SET zone = 'Europe/Berlin'");
  answer("m1", "Ada", 0, kMorning - 7 * kDay - kHour);
  post_weekly_mails(connection->session(), "", kMorning);
  EXPECT_EQ(mail_to("Ada")["items"], 10);
}

// As in the release before: none comes twice in the week of an upgrade.
TEST_P(WeeklyMailsTest, IsCalledByItsDay) {
  answer("m1", "Ada", 0, kMonday - 1);
  post_weekly_mails(connection->session(), "", kMonday);
  const std::string ending = "%." + std::to_string(kMonday / kDay);
  long long count = 0;
  connection->session() << "SELECT COUNT(*) FROM outbox WHERE message_id LIKE :ending",
      soci::use(ending), soci::into(count);
  EXPECT_EQ(count, 1);
}

TEST_P(WeeklyMailsTest, WaitsSixDaysForAMailerThatWasAway) {
  answer("m1", "Ada", 0, kMonday - 1);
  post_weekly_mails(connection->session(), "", kMonday + 6 * kDay + 1);
  EXPECT_EQ(mail_to("Ada"), nullptr) << "the next one is near";
  post_weekly_mails(connection->session(), "", kMonday + 6 * kDay);
  EXPECT_EQ(mail_to("Ada")["items"], 10);
}

INSTANTIATE_TEST_SUITE_P(Databases, WeeklyMailsTest,
                         testing::Values(Kind::kSqlite, Kind::kPostgres), name_of_kind);

}  // namespace
}  // namespace muster::io
