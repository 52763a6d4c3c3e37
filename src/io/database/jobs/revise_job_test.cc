#include "io/database/jobs/revise_job.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/file.h"
#include "io/database/accounts/mail_rows.h"
#include "io/database/connection/databases_for_test.h"
#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/archive.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/page_archive.h"
#include "io/database/jobs/voter_rows.h"
#include "io/database/schema/schema.h"
#include "io/database/tables.h"
#include "roles/server/run_changes.h"
#include "wire/model/shared_weights.h"
#include "wire/model/shared_weights_for_test.h"
#include "wire/pages/page_transfer.h"
#include "wire/pages/pages.h"
#include "wire/pool_role.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr int64_t kAcceptedMs = 1'800'000'000'000;

pb::JobRow done_run(const std::string& job, const std::string& researcher = "ada") {
  pb::JobRow row;
  row.set_job(job);
  row.set_run(1);
  row.set_epoch(3);
  row.set_state(pb::JOB_STATE_DONE);
  row.set_researcher(researcher);
  row.set_accepted_at_ms(kAcceptedMs);
  row.set_frozen_digest("frozen");
  row.set_total_items(7);
  row.mutable_model()->set_name("lab/model");
  row.mutable_model()->set_commit(std::string(40, 'a'));
  return row;
}

// It is too long to stay in its chunk, and does not compress well.
std::string long_text(const std::string& seed) {
  std::string text;
  for (int i = 0; i < 3000; ++i) text += sha256(seed + std::to_string(i)).hex();
  return text;
}

class ReviseJobTest : public DatabaseTest {
 protected:
  void SetUp() override {
    DatabaseTest::SetUp();
    connection_ = open_connection(address());
    ASSERT_TRUE(migrate(*connection_, 13));
    write_row(sql(), done_run("00", "old"));
    ASSERT_TRUE(bring_up_to_date(*connection_));
  }
  soci::session& sql() { return connection_->session(); }
  long long count(const std::string& rows) {
    long long number = 0;
    sql() << "SELECT COUNT(*) FROM " + rows, soci::into(number);
    return number;
  }

  // Stores the run with one item per text. Each has the votes of two machines.
  void store(const pb::JobRow& row, const std::vector<std::string>& texts,
             const std::string& task = "task") {
    write_row(sql(), row);
    roles::SaveItems save{row.job(), row.run(), kAcceptedMs, {}, wire::reuse_scope(row)};
    save.chunk.set_task(task);
    save.chunk.set_items(static_cast<uint32_t>(texts.size()));
    for (const std::string& text : texts) {
      pb::ItemResult& result = *save.chunk.add_results();
      result.set_marks(wire::item_mark::kSettled);
      result.set_request_digest(std::string(sha256(text).view()));
      result.add_responses()->set_text(text);
      for (const char* machine : {"m1", "m2"}) {
        pb::ItemVote& vote = *result.add_votes();
        vote.set_machine(machine);
        vote.set_agrees(true);
      }
    }
    write_items(sql(), save);
  }
  void store_upload(pb::JobRow row, const std::vector<std::string>& prompts) {
    std::vector<eval::TaskData> tasks;
    for (const std::string& prompt : prompts) {
      tasks.push_back({.task = prompt});
      tasks.back().items.emplace_back().requests = {{"context", prompt}};
    }
    const wire::PackedJob job = wire::pack_pages(tasks).value();
    PageArchive pages(address(), {});
    const pb::Holder owner = wire::make_holder(pb::POOL_ROLE_RESEARCHER, row.researcher());
    ASSERT_TRUE(wire::upload_pages(
        job, [&](const pb::MissingPages& asked) { return pages.missing(owner, asked); },
        [&](const pb::PutPage& asked) { return pages.put(owner, asked); }));
    row.mutable_request()->set_manifest(job.manifest);
    write_row(sql(), row);
  }
  std::set<std::string> revise(const roles::ReviseJob& revision) {
    Transaction transaction(*connection_);
    auto weights = revise_job(*connection_, revision);
    transaction.commit();
    return weights;
  }
  std::set<std::string> remove(const std::string& job) {
    return revise({.job = job, .removed = {1}});
  }
  void submit(const std::string& job, const std::string& researcher, const std::string& name) {
    const auto run = Archive(address()).run(job, 1, wire::JobViewer::all_seeing());
    revise(roles::server::add_submitter(run->value(), researcher, name).value());
  }
  int reusable(const pb::JobRow& asker, const std::string& text) {
    pb::FindAnswers asked;
    asked.add_request_digests(std::string(sha256(text).view()));
    return find_answers(sql(), asker, asked)->found_size();
  }
  std::vector<std::string> selected(const std::string& viewer, const std::string& text) {
    roles::FindJobs find;
    find.viewer.name = viewer;
    find.selected = text;
    const roles::FoundJobs found = ServerTables(*connection_).find(find).value();
    EXPECT_EQ(found.in_all, found.rows.size());
    return ids_of(found.rows);
  }
  std::vector<std::string> listed(const Archive::Filter& filter) {
    return ids_of(Archive(address()).runs(filter, {}, 10).value());
  }
  static std::vector<std::string> ids_of(const std::vector<pb::JobRow>& rows) {
    std::vector<std::string> ids;
    for (const pb::JobRow& row : rows) ids.push_back(row.job());
    return ids;
  }

  std::unique_ptr<Connection> connection_;
};

INSTANTIATE_TEST_SUITE_P(Both, ReviseJobTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(ReviseJobTest, NamesSelectOnlyTheirSubmittersRuns) {
  for (const char* job : {"a000001", "a000002", "b3"}) write_row(sql(), done_run(job));
  submit("00", "old", "from schema 13");
  submit("a000001", "ada", "l\u00e9%/one");
  submit("a000002", "ada", "l\u00e9%/two");
  submit("b3", "ada", "l\u00e9%s");
  submit("b3", "Bob", "his");
  EXPECT_THAT(selected("old", "from schema 13"), ElementsAre("00"));
  EXPECT_THAT(selected("ada", "l\u00e9%"), ElementsAre("a000001", "a000002"));
  EXPECT_THAT(selected("ada", "l\u00e9%/two"), ElementsAre("a000002"));
  EXPECT_THAT(selected("ada", "his"), IsEmpty());
  EXPECT_THAT(selected("bob", "his"), ElementsAre("b3"));
  EXPECT_THAT(selected("eve", "a00000"), ElementsAre("a000001", "a000002"));

  EXPECT_THAT(listed({.text = "HI", .viewer = {.name = "bob"}}), ElementsAre("b3"));
  EXPECT_THAT(listed({.text = "his", .viewer = {.name = "ada"}}), IsEmpty());
  EXPECT_THAT(listed({.text = "his"}), IsEmpty());
  EXPECT_THAT(listed({.researcher = "bob", .viewer = {.name = "bob"}}), ElementsAre("b3"));
  EXPECT_THAT(listed({.researcher = "bob"}), IsEmpty());
}

TEST_P(ReviseJobTest, RemovalErasesWhatNoOtherRunUses) {
  const std::string own = long_text("own"), common = long_text("common");
  store(done_run("b2", "bob"), {common});
  store(done_run("a1"), {own, common});
  submit("a1", "ada", "first");
  for (const char* id : {"job_done.a1.1", "job_done.a1.1.reader", "job_done.a1.10"})
    write_row(sql(), roles::PostMail{.id = id, .kind = "job_done"});
  sql() << "UPDATE run_voters SET revoked = 1 WHERE machine = 'm2'";
  const int64_t revision = Archive(address()).recount_revision().value();

  for ([[maybe_unused]] const int attempt : {1, 2}) remove("a1");
  for (const char* table :
       {"jobs", "item_marks", "item_blobs", "run_texts", "answers", "submitters"})
    EXPECT_EQ(count(table + std::string(" WHERE job = 'a1'")), 0) << table;
  EXPECT_EQ(count("texts"), 1);
  EXPECT_EQ(count("outbox"), 1);
  EXPECT_EQ(read_chunk(sql(), {"b2", 1, "task", 0}).results(0).responses(0).text(), common);
  EXPECT_EQ(reusable(done_run("c3"), own), 0);
  EXPECT_THAT(revoked_voters(sql(), "a1", 1), ElementsAre("m2"));
  EXPECT_FALSE(next_run_to_recount(sql()).value().job == "a1");
  EXPECT_EQ(count("machine_shares WHERE job = 'a1' AND task = '' AND items = 2"), 2);
  EXPECT_GT(Archive(address()).recount_revision().value(), revision);

  const roles::JobHistory history = read_history(sql(), "a1");
  EXPECT_EQ(history.last_run, 1U);
  EXPECT_EQ(history.last_epoch, 3U);
  const auto counted = read_removed_runs(sql(), kAcceptedMs - 1);
  ASSERT_EQ(counted.size(), 1U);
  EXPECT_EQ(counted[0].researcher, "ada");
  EXPECT_EQ(counted[0].items, 7U);
}

TEST_P(ReviseJobTest, PagesAndWeightsGoWithTheirLastRun) {
  pb::JobRow first = done_run("a1");
  const pb::SharedFile file = wire::shared_file_for_test("model/vocab.txt", "words");
  *first.mutable_model()->mutable_shared()->add_files() = file;
  pb::JobRow second = first;
  second.set_job("b2");
  store_upload(second, {"common"});
  const long long pages_of_second = count("pages");
  store_upload(first, {"common", "own"});
  ASSERT_GT(count("pages"), pages_of_second);

  EXPECT_THAT(remove("a1"), IsEmpty());
  EXPECT_EQ(count("pages"), pages_of_second);
  EXPECT_THAT(remove("b2"), ElementsAre(wire::shared_file_key("ada", file)));
  EXPECT_EQ(count("pages"), 0);
}

TEST_P(ReviseJobTest, APrivateRunServesOnlyItsOwnersPrivateRuns) {
  store(done_run("a000001"), {"answer"});
  pb::JobRow later = done_run("c3");
  ASSERT_EQ(reusable(done_run("b2", "bob"), "answer"), 1);
  pb::Submitter ada;
  ada.set_researcher("ada");
  revise({.job = "a000001", .owners = {{1, "ada", {ada}}}, .makes_private = true});
  EXPECT_EQ(reusable(done_run("b2", "bob"), "answer"), 0);
  EXPECT_EQ(reusable(later, "answer"), 0);
  later.mutable_request()->set_is_private(true);
  EXPECT_EQ(reusable(later, "answer"), 1);
  EXPECT_THAT(listed({}), ElementsAre("00"));
  EXPECT_THAT(selected("ada", "a000001"), ElementsAre("a000001"));
  remove("a000001");
  EXPECT_TRUE(read_history(sql(), "a000001").is_private);
}

TEST_P(ReviseJobTest, AnSqliteFileShrinksAndKeepsNoTrace) {
  const std::string task = "a-secret-task";
  const auto contents = [&] {
    return read_file(folder / "server.db", 1U << 30).value_or("") +
           read_file(folder / "server.db-wal", 1U << 30).value_or("");
  };
  for (const char* job : {"a1", "b2"}) {
    reclaim_space(*connection_);
    const size_t before = contents().size();
    const std::string seed = job;
    store(done_run(job), {long_text(seed + "x"), long_text(seed + "y")}, task);
    ASSERT_EQ(contents().find(task) == std::string::npos, is_postgres());
    remove(job);
    reclaim_space(*connection_);
    EXPECT_EQ(contents().find(task), std::string::npos);
    EXPECT_LE(contents().size(), before + 16384);
  }
}

}  // namespace
}  // namespace muster::io
