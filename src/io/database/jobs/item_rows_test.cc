// What became of items, in both kinds of database: as the server writes it, and as others read it.
#include "io/database/jobs/item_rows.h"

#include <gtest/gtest.h>

#include "io/collecting_inbox.h"
#include "io/database/connection/databases_for_test.h"
#include "io/database/jobs/archive.h"
#include "io/database/server_database.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

// Items that each have a mark and an answer of their own.
roles::SaveItems items_of(uint32_t chunk, uint32_t first, int count, uint32_t of,
                          double answer = -1) {
  roles::SaveItems save{.job = "ab", .run = 2, .at_ms = 1000 + chunk};
  save.chunk.set_task("tinyMMLU");
  save.chunk.set_chunk(chunk);
  save.chunk.set_first(first);
  save.chunk.set_items(of);
  save.chunk.set_task_digest(std::string(32, '\x0f'));
  for (int i = 0; i < count; ++i) {
    pb::ItemResult& result = *save.chunk.add_results();
    result.set_marks(wire::item_mark::kSettled + static_cast<uint32_t>(i % 2));
    result.add_responses()->set_loglikelihood(answer / (1 + i));
    result.add_votes()->set_machine("m" + std::to_string(i));
  }
  return save;
}

class ItemRowsTest : public DatabaseTest {
 protected:
  void SetUp() override {
    DatabaseTest::SetUp();
    database_ = *ServerDatabase::open(address(), answers_, {}, 1'800'000'000'000);
    archive_ = std::make_unique<Archive>(address());
  }
  void save(std::vector<roles::Change> changes) {
    database_->commit(pb::ROLE_SERVER, {next_++, std::move(changes)});
    const auto stored = answers_.wait<roles::Stored>();
    EXPECT_EQ(stored.outcome, roles::Outcome::kDone) << stored.why;
  }
  std::string marks() {
    const auto tasks = archive_->marks("ab", 2);
    EXPECT_TRUE(tasks) << tasks.error().message;
    return tasks && tasks->size() == 1 ? tasks->front().marks() : "no task";
  }

  CollectingInbox answers_;
  std::unique_ptr<ServerDatabase> database_;
  std::unique_ptr<Archive> archive_;
  roles::WriteId next_ = 1;
};

INSTANTIATE_TEST_SUITE_P(Both, ItemRowsTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(ItemRowsTest, MarksOfATaskAreALineInWhateverOrderItsChunksCome) {
  EXPECT_EQ(marks(), "no task");
  save({items_of(1, 3, 2, 6)});
  EXPECT_EQ(marks(), "000PQ0");
  save({items_of(2, 5, 1, 6), items_of(0, 0, 3, 6)});
  EXPECT_EQ(marks(), "PQPPQP");
  save({items_of(0, 0, 3, 6)});
  EXPECT_EQ(marks(), "PQPPQP") << "what is said twice is there once";
  EXPECT_EQ(archive_->marks("ab", 2)->front().task_digest(), std::string(32, '\x0f'));
  EXPECT_TRUE(archive_->marks("ab", 1)->empty());
}

TEST_P(ItemRowsTest, TheMarksOfAnOpenJobGrowAndNeverShrink) {
  save({items_of(0, 0, 1, 1), items_of(4, 4, 1, 6)});
  EXPECT_EQ(marks(), "P000P0");
  save({items_of(2, 2, 1, 3)});
  EXPECT_EQ(marks(), "P0P0P0");
  save({items_of(9000, 9000, 1, 9001)});
  EXPECT_EQ(marks(), "P0P0P0" + std::string(8994, '0') + "P");
}

TEST_P(ItemRowsTest, AChunkOfALargeTaskWritesOnlyItsOwnPartsOfTheMarks) {
  save({items_of(9, 2047, 2, 192'000), items_of(10, 2049, 1, 192'000),
        items_of(99, 191'999, 1, 192'000)});
  std::string expected(192'000, '0');
  expected.replace(2047, 3, "PQP").back() = 'P';
  EXPECT_TRUE(marks() == expected);
  long long stored = 0;
  open_connection(address())->session() << "SELECT SUM(LENGTH(marks)) FROM item_marks",
      soci::into(stored);
  EXPECT_LT(stored, 3000);
}

TEST_P(ItemRowsTest, ChunksAreFoundByTheItemsThatTheyHave) {
  save({items_of(0, 0, 3, 6), items_of(1, 3, 2, 6), items_of(2, 5, 1, 6)});
  const auto firsts = [&](uint32_t from, uint32_t to) {
    std::vector<uint32_t> firsts;
    const auto chunks = archive_->items("ab", 2, "tinyMMLU", from, to).value();
    for (const KeptChunk& kept : chunks) firsts.push_back(kept.chunk.first());
    return firsts;
  };
  using Firsts = std::vector<uint32_t>;
  EXPECT_EQ(firsts(0, 6), (Firsts{0, 3, 5}));
  EXPECT_EQ(firsts(2, 4), (Firsts{0, 3}));
  EXPECT_EQ(firsts(4, 5), Firsts{3});
  EXPECT_EQ(firsts(6, 9), Firsts{});
  const auto kept = archive_->items("ab", 2, "tinyMMLU", 3, 4)->front();
  EXPECT_EQ(kept.chunk.task_digest(), std::string(32, '\x0f'));
  EXPECT_EQ(kept.chunk.results(1).responses(0).loglikelihood(), -0.5);
  EXPECT_EQ(kept.chunk.results(1).votes(0).machine(), "m1");
  EXPECT_EQ(kept.at_ms, 1001);
}

TEST_P(ItemRowsTest, WhatSettlesLaterIsAddedToAChunkThatHasBegun) {
  roles::SaveItems first = items_of(0, 0, 3, 6), second = first;
  first.chunk.mutable_results(2)->Clear();
  save({first});
  EXPECT_EQ(marks(), "PQ0000");
  second.at_ms = 9999;
  for (const int kept : {0, 1}) second.chunk.mutable_results(kept)->Clear();
  save({second});
  EXPECT_EQ(marks(), "PQP000");
  const auto kept = archive_->items("ab", 2, "tinyMMLU", 0, 1)->front();
  EXPECT_EQ(kept.chunk.results(0).votes(0).machine(), "m0");
  EXPECT_EQ(kept.chunk.results(0).at_ms(), 1000);
  EXPECT_EQ(kept.chunk.results(2).at_ms(), 9999);
}

TEST_P(ItemRowsTest, WhatIsSaidAnewTakesItsPlaceAndWasSaidFirstWhenItWas) {
  save({items_of(0, 0, 2, 2)});
  roles::SaveItems anew = items_of(0, 0, 2, 2, -5);
  anew.at_ms = 9999;
  anew.chunk.mutable_results(0)->set_marks(wire::item_mark::kSettled | wire::item_mark::kDisagreed);
  save({anew});
  EXPECT_EQ(marks(), "RQ");
  const auto kept = archive_->items("ab", 2, "tinyMMLU", 0, 1)->front();
  EXPECT_EQ(kept.chunk.results(0).responses(0).loglikelihood(), -5);
  EXPECT_EQ(kept.at_ms, 1000);
}

TEST_P(ItemRowsTest, TheServerFindsThemForWhoAsksByTheRun) {
  pb::JobRow row;
  row.set_job("ab");
  row.set_run(2);
  row.set_state(pb::JOB_STATE_DONE);
  roles::SaveJob latest{row};
  latest.row.set_run(3);
  save({roles::SaveJob{row}, latest, items_of(0, 0, 2, 2)});
  const auto find = [&](uint32_t run) {
    roles::FindJobs find{.named = "a"};
    find.with_items = true;
    find.run = run;
    database_->find(pb::ROLE_SERVER, find);
    return answers_.wait<roles::JobsFound>().found.value();
  };
  EXPECT_EQ(find(2).rows.at(0).run(), 2u);
  EXPECT_EQ(find(2).marks.at(0).marks(), "PQ");
  EXPECT_EQ(find(0).rows.at(0).run(), 3u);
  EXPECT_TRUE(find(0).marks.empty());
  EXPECT_TRUE(find(7).rows.empty());
}

TEST_P(ItemRowsTest, AChunkThatIsDamagedIsNamed) {
  save({items_of(0, 0, 2, 2)});
  const auto writer = open_connection(address());
  writer->session() << "UPDATE item_blobs SET data = 'ab' || data";
  const auto items = archive_->items("ab", 2, "tinyMMLU", 1, 2);
  ASSERT_FALSE(items);
  EXPECT_EQ(items.error().code, Code::kDisk) << "a fault of ours, which the log is to have";
  EXPECT_EQ(
      items.error().message,
      "the results of items 1 to 2 of tinyMMLU in job ab cannot be read: the data is corrupt");
}

}  // namespace
}  // namespace muster::io
