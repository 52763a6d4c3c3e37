// Who may store and read which pages, and how long they are kept.
#include "io/database/jobs/page_archive.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/cause.h"
#include "base/digest.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/page_rows.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"
#include "wire/model/reuse_scope.h"
#include "wire/pages/compression.h"
#include "wire/pages/page_transfer.h"
#include "wire/pool_role.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

using testing::HasSubstr;

constexpr int64_t kDayMs = 86'400'000;
constexpr const char* kReport = R"({"metrics": [{"task": "t", "metric": "acc", "value": 0.5}]})";

wire::PackedJob job_asking(const std::string& text) {
  eval::TaskData task{.task = "t"};
  task.items.emplace_back().requests = {{"context", text}};
  return wire::pack_pages({task}).value();
}

class PageArchiveTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    connection = open_connection(address());
    open({.retain = std::chrono::days(2)});
  }
  void open(PageArchive::Options options) {
    options.now_ms = [this] { return now_ms; };
    archive = std::make_unique<PageArchive>(address(), std::move(options));
  }

  Status upload(const pb::Holder& caller, const wire::PackedJob& job) {
    return wire::upload_pages(
        job, [&](const pb::MissingPages& asked) { return archive->missing(caller, asked); },
        [&](const pb::PutPage& asked) {
          puts += 1 + asked.further_size();
          return archive->put(caller, asked);
        });
  }
  pb::JobRow save_upload(const std::string& id, const wire::PackedJob& job,
                         pb::JobState state = pb::JOB_STATE_RUNNING) {
    pb::JobRow row;
    row.set_job(id);
    row.set_run(1);
    row.set_state(state);
    row.set_researcher("Ada");
    if (state != pb::JOB_STATE_RUNNING) row.set_ended_at_ms(now_ms);
    row.mutable_request()->set_manifest(job.manifest);
    save(row);
    return row;
  }
  void save(const pb::JobRow& row) { write_row(connection->session(), row); }
  Result<pb::GetPageReply> get(const pb::Holder& caller, const std::string& job,
                               const std::string& digest) {
    pb::GetPage asked;
    asked.set_job(job);
    asked.set_run(1);
    asked.set_digest(digest);
    return archive->get(caller, asked);
  }
  Result<pb::PutReportReply> report(const pb::Holder& caller, const std::string& job,
                                    const std::string& text = kReport) {
    pb::PutReport asked;
    asked.set_job(job);
    asked.set_report(text);
    return archive->report(caller, asked);
  }
  // After a sweep on that day.
  long long pages_on_day(int64_t day) {
    now_ms = kStartMs + day * kDayMs;
    return pages_after_sweep();
  }
  long long pages_after_sweep() {
    const Status swept = archive->sweep();
    EXPECT_TRUE(swept) << swept.error().message;
    long long count = 0;
    connection->session() << "SELECT COUNT(*) FROM pages", soci::into(count);
    return count;
  }

  static constexpr int64_t kStartMs = 1'800'000'000'000;
  const pb::Holder ada = wire::make_holder(pb::POOL_ROLE_RESEARCHER, "ADA"),
                   eve = wire::make_holder(pb::POOL_ROLE_RESEARCHER, "eve"),
                   an_operator = wire::make_holder(pb::POOL_ROLE_OPERATOR),
                   coordinator = wire::make_holder(pb::POOL_ROLE_COORDINATOR);
  int64_t now_ms = kStartMs;
  int puts = 0;
  std::unique_ptr<Connection> connection;
  std::unique_ptr<PageArchive> archive;
};

INSTANTIATE_TEST_SUITE_P(Both, PageArchiveTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(PageArchiveTest, KnowingADigestGivesNoAccess) {
  const wire::PackedJob secret = job_asking("secret");
  ASSERT_TRUE(upload(ada, secret));
  ASSERT_TRUE(upload(ada, secret));
  EXPECT_EQ(puts, 2) << "the page and the manifest, once";
  pb::JobRow row = save_upload("aa", secret);
  for (const pb::Holder* caller : {&ada, &an_operator, &coordinator}) {
    EXPECT_EQ(get(*caller, "aa", secret.manifest).value().packed(), secret.pages.back().packed);
  }
  EXPECT_EQ(read_page(connection->session(), wire::page_owner(row), secret.pages[0].digest).value(),
            secret.pages[0].packed);
  EXPECT_EQ(get(eve, "aa", secret.manifest).error().code, Code::kPermission);
  EXPECT_EQ(get(ada, "bb", secret.manifest).error().code, Code::kNotFound);

  row.set_job("bb");
  row.set_researcher("eve");
  save(row);
  EXPECT_THAT(get(coordinator, "bb", secret.manifest).error().message, HasSubstr("never uploaded"));
  ASSERT_TRUE(upload(eve, secret));
  EXPECT_EQ(puts, 4) << "Eve is not told that somebody has these pages";
  EXPECT_EQ(upload(wire::make_holder(pb::POOL_ROLE_RESEARCHER), secret).error().code,
            Code::kPermission);

  // Built-in tasks are public, but they do not open the other pages of the pool.
  const wire::PackedJob built = job_asking("public");
  ASSERT_TRUE(upload(coordinator, built));
  ASSERT_TRUE(upload(an_operator, secret));
  row.set_job("cc");
  row.clear_request();
  row.set_manifest(built.manifest);
  save(row);
  EXPECT_TRUE(get(ada, "cc", built.manifest));
  EXPECT_TRUE(get(ada, "cc", built.pages[0].digest));
  EXPECT_EQ(get(ada, "cc", secret.pages[0].digest).error().code, Code::kPermission);
}

TEST_P(PageArchiveTest, GatedTextIsForOperatorsAndNamedReaders) {
  eval::TaskData hidden{.task = "gated", .gated = true}, shown{.task = "open"};
  hidden.items.emplace_back().requests = {{"context", "secret"}};
  shown.items.emplace_back().requests = {{"context", "public"}};
  const wire::PackedJob job = wire::pack_pages({hidden, shown}).value();
  ASSERT_TRUE(upload(coordinator, job));
  pb::JobRow row = save_upload("aa", job);
  row.mutable_request()->clear_manifest();
  row.mutable_request()->mutable_lm_eval();
  row.set_manifest(job.manifest);
  const auto reads_answer = [&](const pb::Holder& caller, const std::string& task) {
    pb::ItemChunk chunk;
    chunk.set_task(task);
    pb::ItemResult& result = *chunk.add_results();
    result.add_values(1);
    result.add_answers("secret");
    result.add_responses()->set_text("secret");
    result.mutable_responses(0)->add_token_ids(7);
    GatedText().withhold(connection->session(), wire::job_viewer_of(caller), row, chunk);
    EXPECT_EQ(result.values_size(), 1);
    return result.answers_size() > 0 || result.responses(0).ByteSizeLong() > 0;
  };
  const auto reads = [&](const pb::Holder& caller) {
    EXPECT_TRUE(get(caller, "aa", job.pages[1].digest) && reads_answer(caller, "open"));
    const auto page = get(caller, "aa", job.pages[0].digest);
    EXPECT_TRUE(page || page.error().cause == Cause::kGatedData);
    EXPECT_EQ(reads_answer(caller, "gated"), page.has_value());
    return page.has_value();
  };
  for (const pb::JobState state : {pb::JOB_STATE_RUNNING, pb::JOB_STATE_FAILED}) {
    row.set_state(state);
    save(row);
    EXPECT_TRUE(reads(an_operator) && reads(coordinator));
    for (const std::string reader : {"*", "Eve", "bob"}) {
      pb::PoolRow pool;
      pool.add_gated_readers(reader);
      write_row(connection->session(), pool);
      EXPECT_EQ(reads(ada), reader == "*") << "she submitted it";
      EXPECT_EQ(reads(eve), reader != "bob");
    }
  }
  connection->session() << "DELETE FROM pages";
  EXPECT_FALSE(reads_answer(ada, "gated"));
  row.mutable_result()->add_tasks()->set_task("open");
  EXPECT_TRUE(reads_answer(ada, "open"));
}

TEST_P(PageArchiveTest, ABadPageOrOneOverTheQuotaIsNotStored) {
  open({.quota_bytes = 3 * PageArchive::kMinPageBytes});
  const auto put = [&](const pb::Holder& caller, const std::string& named,
                       const std::string& bytes) {
    pb::PutPage asked;
    asked.set_digest(std::string(sha256(named).view()));
    asked.set_packed(wire::compress(bytes, 1));
    return archive->put(caller, asked);
  };
  const std::string bomb(wire::kMostPageBytes + 1, 'x');
  EXPECT_EQ(put(ada, "one", "other").error().code, Code::kDataLoss);
  EXPECT_EQ(put(ada, bomb, bomb).error().code, Code::kDataLoss);
  for (const char* page : {"1", "2", "3", "3"}) EXPECT_TRUE(put(ada, page, page)) << page;
  const auto refused = put(ada, "4", "4");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::kUnsupported);
  EXPECT_THAT(refused.error().message, HasSubstr("16384 bytes on the server; the limit is 12288"));
  EXPECT_TRUE(put(eve, "4", "4"));
  for (const char* page : {"1", "2", "3", "4"}) EXPECT_TRUE(put(coordinator, page, page));
  EXPECT_EQ(pages_on_day(0), 8);
  connection->session() << "DELETE FROM pages WHERE owner = 'ada'";
  EXPECT_TRUE(put(ada, "4", "4")) << "a removal frees the quota";
}

TEST_P(PageArchiveTest, FurtherPagesAreCheckedLikeTheFirst) {
  const wire::PackedJob built = job_asking("public"), other = job_asking("an operator's");
  ASSERT_TRUE(upload(coordinator, built));
  ASSERT_TRUE(upload(an_operator, other));
  pb::JobRow row;
  row.set_job("cc");
  row.set_run(1);
  row.set_manifest(built.manifest);
  save(row);
  pb::GetPage asked;
  asked.set_job("cc");
  asked.set_digest(built.manifest);
  for (const auto* job : {&built, &other}) asked.add_further(job->pages[0].digest);
  EXPECT_THAT(archive->get(eve, asked).value().further(),
              testing::ElementsAre(built.pages[0].packed));

  pb::PutPage forged;
  forged.set_digest(built.manifest);
  forged.set_packed(std::string(built.pages[1].packed));
  forged.add_further()->set_digest(other.manifest);
  forged.mutable_further(0)->set_packed(forged.packed());
  EXPECT_EQ(archive->put(eve, forged).error().code, Code::kDataLoss);
  EXPECT_EQ(pages_on_day(0), 4);
}

TEST_P(PageArchiveTest, PagesWithoutARunGoAnHourAfterTheirOwnersLastUpload) {
  constexpr int64_t kMinuteMs = 60'000;
  const auto pages_at_minute = [&](int64_t minute) {
    now_ms = kStartMs + minute * kMinuteMs;
    return pages_after_sweep();
  };
  const wire::PackedJob ended = job_asking("ended");
  for (const wire::PackedJob& job : {ended, job_asking("killed")}) ASSERT_TRUE(upload(ada, job));
  ASSERT_TRUE(upload(eve, ended));
  save_upload("aa", ended, pb::JOB_STATE_DONE);
  EXPECT_EQ(pages_at_minute(50), 6);
  ASSERT_TRUE(upload(ada, job_asking("slow")));
  EXPECT_EQ(pages_at_minute(61), 6) << "Eve's are gone, although Ada's run has the same";
  EXPECT_EQ(pages_at_minute(111), 2);
  ASSERT_TRUE(upload(ada, job_asking("killed again")));
  EXPECT_EQ(pages_at_minute(172), 2);
  EXPECT_TRUE(get(ada, "aa", ended.pages[0].digest));
}

TEST_P(PageArchiveTest, PagesAreKeptWhileTheyAreInUse) {
  const wire::PackedJob running = job_asking("running"), again = job_asking("again");
  ASSERT_TRUE(upload(ada, running));
  ASSERT_TRUE(upload(ada, again));
  save_upload("cc", again, pb::JOB_STATE_DONE);
  for (int i = 0; i < 20; ++i) {
    const wire::PackedJob ended = job_asking(std::to_string(i));
    ASSERT_TRUE(upload(ada, ended));
    save_upload("dd" + std::to_string(i), ended, pb::JOB_STATE_DONE);
  }
  save_upload("aa", running);
  save_upload("bb", job_asking("never uploaded"));
  EXPECT_EQ(pages_on_day(2), 44);
  ASSERT_TRUE(upload(ada, again));
  EXPECT_EQ(pages_on_day(3), 4);
  EXPECT_EQ(pages_on_day(10), 2) << "those of the running job";
  now_ms += 5 * kDayMs;
  save_upload("aa", running, pb::JOB_STATE_DONE);
  EXPECT_EQ(pages_on_day(17), 2) << "it ended on day 15";
  EXPECT_EQ(pages_on_day(18), 0);
}

TEST_P(PageArchiveTest, AppendedPagesAreKeptWhileTheirJobRuns) {
  const wire::PackedJob open = wire::pack_open_job("t", "id").value(), other = job_asking("turn");
  ASSERT_TRUE(upload(ada, open));
  ASSERT_TRUE(upload(ada, other));
  pb::JobRow row = save_upload("aa", open);
  row.add_appended()->set_digest(other.pages.front().digest);
  save(row);
  EXPECT_EQ(pages_on_day(10), 2) << "the other job's manifest is unused";
  EXPECT_TRUE(get(ada, "aa", other.pages.front().digest));
}

TEST_P(PageArchiveTest, OnlyTheOwnerOfAFinishedUploadReports) {
  const wire::PackedJob job = job_asking("text");
  save_upload("aa11", job);
  EXPECT_THAT(report(ada, "aa11").error().message, HasSubstr("only a finished job"));
  pb::JobRow row = save_upload("aa11", job, pb::JOB_STATE_DONE);
  for (const pb::Holder* caller : {&eve, &an_operator, &coordinator}) {
    EXPECT_EQ(report(*caller, "aa11").error().code, Code::kPermission);
  }
  EXPECT_EQ(report(ada, "aa11", "{}").error().code, Code::kDataLoss);
  EXPECT_EQ(report(ada, "a' OR 1").error().code, Code::kNotFound);
  EXPECT_FALSE(read_report(connection->session(), "aa11", 1).value());

  ASSERT_TRUE(report(ada, "aa11"));
  ASSERT_TRUE(report(ada, "aa", R"({"metrics": [{"task": "t", "metric": "f1", "value": 1}]})"));
  const StoredReport stored =
      read_report(connection->session(), "aa11", 1).value().value_or(StoredReport());
  EXPECT_EQ(stored.reporter, "Ada");
  EXPECT_EQ(stored.at_ms, now_ms);
  EXPECT_EQ(stored.report.metrics.at(0).metric, "f1");

  row.set_job("aa22");
  row.clear_request();
  save(row);
  EXPECT_THAT(report(ada, "aa22").error().message, HasSubstr("built-in tasks"));
  EXPECT_THAT(report(ada, "aa").error().message, HasSubstr("several"));
}

TEST_P(PageArchiveTest, NothingIsFoundWithoutReuse) {
  const pb::JobRow row = save_upload("aa", job_asking("text"));
  roles::SaveItems earlier{.job = "bb", .run = 1};
  earlier.reuse = wire::reuse_scope(row);
  pb::ItemResult& result = *earlier.chunk.add_results();
  result.set_marks(wire::item_mark::kSettled);
  result.set_request_digest(std::string(32, 'd'));
  for (int vote = 0; vote < 2; ++vote) result.add_votes()->set_agrees(true);
  earlier.chunk.set_items(1);
  write_items(connection->session(), earlier);
  pb::FindAnswers asked;
  asked.set_job("aa");
  asked.add_request_digests(result.request_digest());
  EXPECT_EQ(archive->find(asked).value().found_size(), 1);
  open({.reuse = false});
  EXPECT_EQ(archive->find(asked).value().found_size(), 0);
}

}  // namespace
}  // namespace muster::io
