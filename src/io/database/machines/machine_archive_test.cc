#include "io/database/machines/machine_archive.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <tuple>

#include "io/database/jobs/item_rows.h"
#include "io/database/machines/sighting_rows.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"

namespace muster::io {
namespace {

constexpr int64_t kDay = 86'400'000;

class MachineArchiveTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    writer = open_connection(address());
    connection = std::make_unique<SharedConnection>(address());
  }
  // A chunk of items, each answered by `one`, who agrees, and by `other`, who does not.
  void save(const std::string& job, uint32_t chunk, int items, int64_t at_ms,
            const std::string& one, const std::string& other) const {
    roles::SaveItems save{.job = job, .run = 1, .at_ms = at_ms, .chunk = {}};
    save.chunk.set_task("tinyMMLU");
    save.chunk.set_chunk(chunk);
    save.chunk.set_first(chunk * 10);
    save.chunk.set_items(20);
    for (int i = 0; i < items; ++i) {
      pb::ItemResult& result = *save.chunk.add_results();
      pb::ItemVote* vote = result.add_votes();
      vote->set_machine(one);
      vote->set_agrees(true);
      vote = result.add_votes();
      vote->set_machine(other);
      vote->set_charged(true);
    }
    write_items(writer->session(), save);
  }

  std::unique_ptr<Connection> writer;
  std::unique_ptr<SharedConnection> connection;
};

TEST_P(MachineArchiveTest, SaysWhoAnsweredHowMuch) {
  save("a", 0, 10, 3 * kDay, "m1", "m2");
  save("a", 1, 5, 3 * kDay + 1, "m1", "m3");
  save("b", 0, 7, 5 * kDay, "m2", "m3");
  // A chunk that is said again, when a late vote came, counts once.
  save("a", 0, 10, 3 * kDay, "m1", "m2");
  MachineArchive archive(*connection);
  const auto shares = *archive.of_run("a", 1);
  ASSERT_EQ(shares.size(), 3u);
  EXPECT_EQ(shares[0].machine, "m1");
  EXPECT_EQ(shares[0].sum.items, 15);
  EXPECT_EQ(shares[0].sum.agreed, 15);
  EXPECT_EQ(shares[0].last_ms, 3 * kDay + 1);
  EXPECT_EQ(shares[1].sum.charged, 10);

  const auto helped = *archive.of_machine("m2", 10);
  ASSERT_EQ(helped.size(), 2u);
  EXPECT_EQ(helped[0].job, "b");
  EXPECT_EQ(archive.of_machine("m2", 1)->size(), 1u);
  const auto days = *archive.days("m2", 0);
  ASSERT_EQ(days.size(), 2u);
  EXPECT_EQ(days[0].day, 3);
  EXPECT_EQ(days[1].sum.items, 7);
  EXPECT_EQ(archive.sum("m2", 4 * kDay)->items, 7);
  EXPECT_EQ(archive.sum("nobody", 0)->items, 0);
  const auto sums = archive.sums({"m1", "m2", "nobody"}, 4 * kDay);
  ASSERT_TRUE(sums) << sums.error().message;
  ASSERT_EQ(sums->size(), 1u);
  EXPECT_EQ(sums->at("m2").items, 7);
  EXPECT_EQ(archive.sums({}, 0)->size(), 0u);
}

TEST_P(MachineArchiveTest, SaysWhatAllOfAPersonsGave) {
  save("a", 0, 10, 3 * kDay, "m1", "m2");
  save("a", 1, 5, 4 * kDay, "m1", "m3");
  save("b", 0, 7, 5 * kDay, "m2", "m4");
  for (const auto& [machine, owner, removed_ms] :
       {std::tuple{"m1", "Ada", 0}, {"m2", "ADA", 1}, {"m3", "Bob", 0}}) {
    pb::MachineRow row;
    row.set_machine(machine);
    row.set_owner(owner);
    row.set_removed_at_ms(removed_ms);
    write_row(writer->session(), row);
    write_owner(writer->session(), row);
  }
  MachineArchive archive(*connection);
  const MachineArchive::Machines known{"Ada", {}}, adas{"Ada", {"m4", "m5"}};
  EXPECT_EQ(archive.sum(known, 0)->items, 32) << "what one gave that was removed since stays";
  const auto sum = archive.sum(adas, 0);
  ASSERT_TRUE(sum) << sum.error().message;
  EXPECT_EQ(sum->items, 39);
  EXPECT_EQ(sum->agreed, 22);
  EXPECT_EQ(sum->charged, 17);
  EXPECT_EQ(archive.sum(adas, 4 * kDay)->items, 19);
  const auto shares = archive.of_machines(adas, 10);
  ASSERT_TRUE(shares) << shares.error().message;
  ASSERT_EQ(shares->size(), 4u);
  EXPECT_EQ((*shares)[1].machine, "m4");
  EXPECT_EQ((*shares)[1].job, "b");
  EXPECT_EQ((*shares)[2].machine, "m1");
  EXPECT_EQ((*shares)[2].sum.items, 15) << "both chunks of the run";
  EXPECT_EQ((*shares)[2].last_ms, 4 * kDay);
  EXPECT_EQ(archive.of_machines(adas, 1)->size(), 1u);
}

TEST_P(MachineArchiveTest, SaysHowFastAMachineAnswers) {
  constexpr int64_t kNow = 5 * kDay;
  save("a", 0, 30, kNow - 50'000, "m1", "m2");
  save("a", 1, 30, kNow - 10'000, "m1", "m2");
  save("b", 0, 10, kNow - 70'000, "m3", "m4");
  MachineArchive archive(*connection);
  auto rates = archive.rates({"m1", "m3", "nobody"}, kNow);
  ASSERT_TRUE(rates) << rates.error().message;
  ASSERT_EQ(rates->size(), 1u);
  EXPECT_DOUBLE_EQ(rates->at("m1"), 1);
  EXPECT_EQ(archive.rates({}, kNow)->size(), 0u);
  // A chunk that took two minutes.
  run_sql("UPDATE machine_shares SET first_ms = at_ms - 110000 WHERE chunk = 1");
  rates = archive.rates({"m1"}, kNow);
  ASSERT_TRUE(rates) << rates.error().message;
  EXPECT_DOUBLE_EQ(rates->at("m1"), 0.75);
}

TEST_P(MachineArchiveTest, SaysWhenAMachineWasHere) {
  pb::MachineRow row;
  pb::Sighting sighting;
  for (const char* machine : {"m1", "m2"}) {
    row.set_machine(machine);
    row.set_owner("Ada");
    write_row(writer->session(), row);
    write_owner(writer->session(), row);
  }
  sighting.set_machine("m1");
  sighting.set_first_ms(3 * kDay);
  sighting.set_last_ms(4 * kDay);
  sighting.set_numeric_class("exact");
  write_row(writer->session(), sighting);
  MachineArchive archive(*connection);
  const auto known = archive.owned_by("ada");
  ASSERT_TRUE(known) << known.error().message;
  ASSERT_EQ(known->size(), 2u);
  EXPECT_EQ((*known)[0].owner, "Ada") << "as he was spelt";
  EXPECT_EQ((*known)[0].first_ms, 3 * kDay);
  EXPECT_EQ((*known)[0].last_ms, 4 * kDay);
  EXPECT_EQ((*known)[0].numeric_class, "exact");
  EXPECT_EQ((*known)[1].first_ms, 0) << "an earlier release wrote nothing of that";

  run_sql("UPDATE machines SET row = 'zz' WHERE machine = 'm2'");
  const auto unreadable = archive.owned_by("ada");
  ASSERT_FALSE(unreadable) << "else he is shown a machine less, without a word";
  EXPECT_EQ(unreadable.error().code, Code::kDisk);
}

TEST_P(MachineArchiveTest, MachinesAreCalledSomething) {
  MachineArchive archive(*connection);
  EXPECT_EQ(*archive.label("m1"), "");
  ASSERT_TRUE(archive.set_label("m1", "desk"));
  ASSERT_TRUE(archive.set_label("m1", "the desk"));
  EXPECT_EQ(*archive.label("m1"), "the desk");
  ASSERT_TRUE(archive.set_label("m2", "lab"));
  ASSERT_TRUE(archive.set_label("m3", ""));
  const std::map<std::string, std::string> all{{"m1", "the desk"}, {"m2", "lab"}};
  EXPECT_EQ(*archive.labels(), all);
}

INSTANTIATE_TEST_SUITE_P(Databases, MachineArchiveTest,
                         testing::Values(Kind::kSqlite, Kind::kPostgres), name_of_kind);

}  // namespace
}  // namespace muster::io
