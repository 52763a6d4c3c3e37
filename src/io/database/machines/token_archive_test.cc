#include "io/database/machines/token_archive.h"

#include <gtest/gtest.h>

#include "identity/token.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"
#include "io/database/tables.h"

namespace muster::io {
namespace {

constexpr int64_t kNow = 1'795'600'000'000;

class TokenArchiveTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    writer = open_connection(address());
    connection = std::make_unique<SharedConnection>(address());
  }
  static pb::TokenRow row_of(const identity::Token& token) {
    pb::TokenRow row;
    row.set_id(token.id);
    row.set_hash(std::string(token.hash().view()));
    row.set_role(pb::POOL_ROLE_RESEARCHER);
    row.set_owner("Ada");
    row.set_expires_at_ms(kNow + 1);
    return row;
  }

  std::unique_ptr<Connection> writer;
  std::unique_ptr<SharedConnection> connection;
};

// By the same word the pool's server lets nobody in either.
TEST_P(TokenArchiveTest, AWordIsGoodUntilItsTokenHasEnded) {
  const struct {
    const char* what;
    void (*change)(pb::TokenRow&);
    bool is_good;
  } cases[] = {
      {"new", [](pb::TokenRow&) {}, true},
      {"of any number of uses", [](pb::TokenRow& row) { row.set_used(7); }, true},
      {"used", [](pb::TokenRow& row) { row.set_uses(2), row.set_used(1); }, true},
      {"spent", [](pb::TokenRow& row) { row.set_uses(2), row.set_used(2); }, false},
      {"expired", [](pb::TokenRow& row) { row.set_expires_at_ms(kNow); }, false},
      {"revoked", [](pb::TokenRow& row) { row.set_revoked_at_ms(1); }, false},
      {"of another secret", [](pb::TokenRow& row) { row.set_hash("another"); }, false},
  };
  TokenArchive archive(*connection);
  for (const auto& one : cases) {
    const auto token = identity::Token::make(sha256("authority"));
    pb::TokenRow row = row_of(token);
    one.change(row);
    write_row(writer->session(), row);
    const auto found = archive.find_good(token.word(), kNow);
    ASSERT_TRUE(found) << found.error().message;
    EXPECT_EQ(found->has_value(), one.is_good) << one.what;
  }
  EXPECT_EQ(*archive.count_used("Ada"), 3);
  EXPECT_EQ(*archive.count_used("ADA"), 3);
  EXPECT_EQ(archive.list("ada", pb::POOL_ROLE_RESEARCHER, {}, 100)->size(), std::size(cases));
  EXPECT_EQ(*archive.count_used("Eve"), 0);
}

TEST_P(TokenArchiveTest, AUseIsNotedOnceAMinuteAndGoesWithItsToken) {
  TokenArchive archive(*connection);
  const pb::TokenRow row = row_of(identity::Token::make(sha256("authority")));
  write_row(writer->session(), row);
  EXPECT_TRUE(archive.last_uses("Ada")->empty());
  const struct {
    int64_t at_ms, noted_ms;
  } uses[] = {{kNow, kNow},
              {kNow + 59'999, kNow},
              {kNow + 60'000, kNow + 60'000},
              {kNow - 60'000, kNow - 60'000}};  // The clock was set back.
  for (const auto& use : uses) {
    ASSERT_TRUE(archive.note_use(row.id(), use.at_ms));
    EXPECT_EQ(archive.last_uses("ada")->at(row.id()), use.noted_ms);
  }
  EXPECT_TRUE(archive.last_uses("Eve")->empty());
  JobRows none(writer->session());
  ServerTables(*writer).apply(roles::DropToken{row.id()}, none);
  write_row(writer->session(), row);
  EXPECT_TRUE(archive.last_uses("Ada")->empty());
}

INSTANTIATE_TEST_SUITE_P(Databases, TokenArchiveTest,
                         testing::Values(Kind::kSqlite, Kind::kPostgres), name_of_kind);

}  // namespace
}  // namespace muster::io
