#include "io/database/kept/run_store.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>

#include <cstdlib>
#include <filesystem>
#include <vector>

#include "base/digest.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/page_archive.h"
#include "io/database/kept/copy_run.h"
#include "io/database/kept/kept_pages.h"
#include "io/database/schema/packed_chunk.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"
#include "wire/results/item_marks.h"
#include "wire/runs/unfinished_run.h"

namespace muster::io {
namespace {

std::string question_digest(int number) {
  return std::string(sha256(std::to_string(number)).view());
}

pb::JobRow local_run(const std::string& job, int64_t accepted_at_ms,
                     pb::JobState state = pb::JOB_STATE_DONE) {
  pb::JobRow row;
  row.set_job(job);
  row.set_run(1);
  row.set_state(state);
  row.set_accepted_at_ms(accepted_at_ms);
  if (state != pb::JOB_STATE_RUNNING) row.set_ended_at_ms(accepted_at_ms + 1);
  row.mutable_model()->set_name("lab/model");
  row.mutable_model()->set_commit(std::string(40, 'a'));
  return row;
}

// The databases of one local command.
struct LocalCommand {
  LocalCommand(const Path& folder, const std::string& name)
      : file(folder / (name + ".db")), own(Connection::to(DatabaseAddress::of_file(file))) {
    EXPECT_TRUE(own->open());
    EXPECT_TRUE(bring_up_to_date(*own));
    store = RunStore::open({.file = folder / "runs/runs.db",
                            .own_file = file,
                            .on_problem = [this](const Error& e) { problems.push_back(e); }})
                .value();
  }

  // The run answers the questions from `first` on with `texts`.
  void write(const pb::JobRow& row, const std::vector<std::string>& texts, int first = 0) const {
    write_row(own->session(), row);
    roles::SaveItems save{row.job(), row.run(), row.accepted_at_ms(), {}, wire::reuse_scope(row)};
    save.chunk.set_task("task");
    save.chunk.set_items(static_cast<uint32_t>(texts.size()));
    for (const std::string& text : texts) {
      pb::ItemResult& result = *save.chunk.add_results();
      result.set_marks(wire::item_mark::kSettled);
      result.set_request_digest(question_digest(first++));
      result.add_responses()->set_text(text);
      result.add_votes()->set_machine("m");
      result.mutable_votes(0)->set_agrees(true);
    }
    write_items(own->session(), save);
  }
  void finish(const pb::JobRow& row, const std::vector<std::string>& texts) const {
    write(row, texts);
    store->take_ended_runs(*own);
  }
  // Like write(), but other commands can see the run. It is interrupted when the object ends.
  void begin(const pb::JobRow& row, const std::vector<std::string>& texts, int first = 0) const {
    write(row, texts, first);
    roles::Commit commit{.changes = {roles::SaveJob{.row = row}}};
    EXPECT_TRUE(store->take_changes(commit));
  }
  [[nodiscard]] roles::FoundJobs find(roles::FindJobs find) const {
    find.viewer = wire::JobViewer::all_seeing();
    return store->complete(find, ServerTables(*own).find(find).value()).value();
  }
  [[nodiscard]] std::string text_of(const std::string& job, uint32_t run) const {
    const auto found = find({.named = job, .with_items = true, .run = run, .task = "task"});
    return found.chunk.results().empty() ? "" : found.chunk.results(0).responses(0).text();
  }
  [[nodiscard]] long long own_rows(const std::string& table) const {
    long long count = 0;
    own->session() << "SELECT COUNT(*) FROM " << table, soci::into(count);
    return count;
  }

  Path file;
  std::unique_ptr<Connection> own;
  std::unique_ptr<RunStore> store;
  std::vector<Error> problems;
};

class RunStoreTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = (std::filesystem::temp_directory_path() / "muster-kept-XXXXXX").string();
    ASSERT_NE(::mkdtemp(name.data()), nullptr);
    folder_ = name;
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  [[nodiscard]] std::unique_ptr<Connection> open_store() const {
    auto store = Connection::to(DatabaseAddress::of_file(folder_ / "runs/runs.db"));
    EXPECT_TRUE(store->open());
    return store;
  }
  // What `muster jobs` shows, with the run's number.
  [[nodiscard]] std::string listed(const std::string& job) const {
    const auto reader =
        RunStore::open({.file = folder_ / "runs/runs.db", .shows_unfinished = true});
    const auto found =
        reader.value()->complete({.named = job, .viewer = wire::JobViewer::all_seeing()}, {});
    if (found.value().rows.empty()) return "";
    const pb::JobRow& row = found->rows.front();
    return std::string(wire::state_word(row)) + " " + std::to_string(row.run());
  }
  [[nodiscard]] long long stored_answers() const {
    long long count = 0;
    open_store()->session() << "SELECT COUNT(*) FROM answers", soci::into(count);
    return count;
  }

  Path folder_;
};

TEST_F(RunStoreTest, AnExperimentFollowsItsRunToAnotherNumber) {
  const std::string job(16, 'a');
  const LocalCommand first(folder_, "first"), second(folder_, "second");
  PageArchive own(DatabaseAddress::of_file(second.file), {});
  KeptPages pages(own, *second.store);
  pb::Holder user;
  user.set_role(pb::POOL_ROLE_OPERATOR);
  pb::PutExperiment asked;
  pb::ExperimentRun& run = *asked.mutable_experiment()->add_entries()->add_runs();
  run.set_job(job);
  run.set_run(1);

  second.write(local_run(job, 20, pb::JOB_STATE_RUNNING), {});
  asked.set_key("while it runs");
  ASSERT_TRUE(pages.keep_experiment(user, asked));
  first.finish(local_run(job, 10), {"a"});
  second.finish(local_run(job, 20), {"b"});
  asked.set_key("after its end");
  ASSERT_TRUE(pages.keep_experiment(user, asked));

  const pb::GetExperimentsReply kept = pages.experiments(user, {}).value();
  ASSERT_EQ(kept.experiments_size(), 2);
  for (const pb::Experiment& one : kept.experiments()) EXPECT_EQ(one.entries(0).runs(0).run(), 2U);
}

TEST_F(RunStoreTest, AnEndedRunMovesWithItsLongTextsAndARunningOneStays) {
  const LocalCommand first(folder_, "first"), second(folder_, "second");
  const std::string long_text(2 * kMinSharedTextBytes, 'x');
  first.write(local_run("b2", 20, pb::JOB_STATE_RUNNING), {"running"});
  first.finish(local_run("a1", 10), {long_text});
  EXPECT_EQ(first.own_rows("jobs"), 1);
  EXPECT_EQ(first.own_rows("item_blobs"), 1);
  EXPECT_EQ(second.text_of("a1", 1), long_text);
  EXPECT_EQ(second.find({}).in_all, 1u);

  const roles::FoundJobs all = first.find({});
  ASSERT_EQ(all.rows.size(), 2u);
  EXPECT_EQ(all.rows.front().job(), "b2");
  EXPECT_EQ(all.in_all, 2u);
}

TEST_F(RunStoreTest, TwoCommandsWithTheSameRunNumberEachKeepAndReadTheirOwnRun) {
  const LocalCommand first(folder_, "first"), second(folder_, "second"), third(folder_, "third");
  first.finish(local_run("a1", 10), {"first"});
  second.finish(local_run("a1", 20), {"second"});
  EXPECT_EQ(first.text_of("a1", 1), "first");
  EXPECT_EQ(second.text_of("a1", 1), "second");
  EXPECT_EQ(third.text_of("a1", 1), "first");
  EXPECT_EQ(third.text_of("a1", 2), "second");
  EXPECT_EQ(first.find({.named = "a1"}).rows.at(0).accepted_at_ms(), 10);
  EXPECT_EQ(third.find({.named = "a1"}).rows.at(0).run(), 2u);

  pb::Reason reason;
  reason.set_job("a1");
  reason.set_run(1);
  reason.set_text("written after the end");
  roles::Commit late{.changes = {roles::SaveReason{reason}}};
  EXPECT_TRUE(second.store->take_changes(late));
  EXPECT_TRUE(late.changes.empty());
  EXPECT_EQ(third.find({.named = "a1"}).reasons.at(0).run(), 2u);
}

TEST_F(RunStoreTest, ARunThatWasCopiedBeforeACrashIsNotStoredTwice) {
  const LocalCommand command(folder_, "own");
  const pb::JobRow row = local_run("a1", 10);
  command.write(row, {"text"});
  EXPECT_EQ(copy_run(command.file, row, *open_store()).value(), 1u);
  command.store->take_ended_runs(*command.own);
  EXPECT_EQ(command.own_rows("jobs"), 0);
  EXPECT_EQ(LocalCommand(folder_, "other").find({.named = "a1"}).rows.at(0).run(), 1u);
}

TEST_F(RunStoreTest, ARemovedRunIsGoneAndItsNumberIsNotUsedAgain) {
  const LocalCommand first(folder_, "first"), second(folder_, "second");
  first.finish(local_run("a1", 10), {"first"});
  roles::Commit removal{.changes = {roles::ReviseJob{.job = "a1", .removed = {1}}}};
  EXPECT_TRUE(second.store->take_changes(removal));
  EXPECT_TRUE(second.find({}).rows.empty());
  second.finish(local_run("a1", 20), {"second"});
  EXPECT_EQ(second.find({}).rows.at(0).run(), 2u);
}

TEST_F(RunStoreTest, ARunStaysWithItsServerIfANewerReleaseHasMigratedTheStore) {
  const LocalCommand command(folder_, "own");
  open_store()->session() << "UPDATE schema_version SET version = version + 1";
  command.finish(local_run("a1", 10), {"text"});
  ASSERT_EQ(command.problems.size(), 1u);
  EXPECT_EQ(command.problems.front().code, Code::kUnsupported);
  EXPECT_EQ(command.text_of("a1", 1), "text");
  EXPECT_FALSE(RunStore::open({.file = command.store->file(), .own_file = command.file}));
}

TEST_F(RunStoreTest, AnswersComeFromBothDatabasesButNotFromAnotherSetup) {
  const LocalCommand command(folder_, "own");
  command.finish(local_run("a1", 10), {"kept 0", "kept 1"});
  command.write(local_run("b2", 20, pb::JOB_STATE_RUNNING), {"own 1", "own 2"}, 1);
  PageArchive own(DatabaseAddress::of_file(command.file), {});
  KeptPages pages(own, *command.store);
  const auto texts_for = [&](const std::string& setup) {
    pb::JobRow asker = local_run("c3", 30, pb::JOB_STATE_RUNNING);
    asker.mutable_request()->set_setup(setup);
    write_row(command.own->session(), asker);
    pb::FindAnswers asked;
    asked.set_job("c3");
    asked.set_run(1);
    for (int i = 0; i < 4; ++i) asked.add_request_digests(question_digest(i));
    const pb::FindAnswersReply reply = pages.find(asked).value();
    EXPECT_EQ(reply.looked_up(), 4u);
    std::vector<std::string> texts;
    for (const pb::ItemResult& item : reply.found()) texts.push_back(item.responses(0).text());
    return texts;
  };
  EXPECT_EQ(texts_for(""), (std::vector<std::string>{"kept 0", "own 1", "own 2"}));
  EXPECT_TRUE(texts_for("another device").empty());
}

TEST_F(RunStoreTest, TheAnswersOfAnInterruptedRunAreReusableUntilItIsRemoved) {
  {
    const LocalCommand command(folder_, "first");
    command.begin(local_run("a1", 10, pb::JOB_STATE_RUNNING), {"a", "b"});
    EXPECT_EQ(listed("a1"), "running 1");
    EXPECT_EQ(stored_answers(), 0);
  }
  const LocalCommand second(folder_, "second");
  EXPECT_EQ(stored_answers(), 2);
  roles::Commit removal{.changes = {roles::ReviseJob{.job = "a1", .removed = {1}}}};
  EXPECT_TRUE(second.store->take_changes(removal));
  EXPECT_EQ(listed("a1"), "");
  EXPECT_EQ(stored_answers(), 0);
}

TEST_F(RunStoreTest, AResumedRunThatFinishesFollowsALaterInterruptedOne) {
  LocalCommand(folder_, "first").begin(local_run("a1", 10, pb::JOB_STATE_RUNNING), {"a"});
  LocalCommand(folder_, "second").begin(local_run("a1", 20, pb::JOB_STATE_RUNNING), {"b"}, 1);
  EXPECT_EQ(listed("a1"), "interrupted 2");
  LocalCommand(folder_, "first").finish(local_run("a1", 10), {"a"});
  EXPECT_EQ(listed("a1"), "done 3");
  EXPECT_EQ(stored_answers(), 2);
}

TEST_F(RunStoreTest, AnInterruptedRunHidesAFinishedOneOnlyIfItWouldReplaceIt) {
  pb::JobRow again = local_run("a1", 20, pb::JOB_STATE_RUNNING);
  LocalCommand(folder_, "first").finish(local_run("a1", 10), {"a"});
  LocalCommand(folder_, "beside").begin(again, {"a"});
  EXPECT_EQ(listed("a1"), "done 1");
  EXPECT_EQ(stored_answers(), 1);

  again.set_accepted_at_ms(30);
  again.mutable_request()->set_force(true);
  LocalCommand(folder_, "forced").begin(again, {"a"});
  EXPECT_EQ(listed("a1"), "interrupted 3");
}

TEST_F(RunStoreTest, ARunThatItsCommandCouldNotStoreIsKeptOnceByTheNext) {
  {
    const LocalCommand command(folder_, "first");
    command.begin(local_run("a1", 10, pb::JOB_STATE_RUNNING), {});
    EXPECT_EQ(listed("a1"), "running 1");
    command.write(local_run("a1", 10), {"a"});
  }
  EXPECT_EQ(listed("a1"), "done 1");
  const LocalCommand repeated(folder_, "first");
  repeated.store->take_ended_runs(*repeated.own);
  EXPECT_EQ(listed("a1"), "done 1");
  EXPECT_EQ(repeated.text_of("a1", 1), "a");
}

TEST_F(RunStoreTest, StoringARunHoldsTheLock) {
  const LocalCommand command(folder_, "own");
  const Descriptor lock(::open((folder_ / "runs/lock").c_str(), O_RDWR | O_CLOEXEC));
  const auto is_locked = [&] { return ::flock(lock.fd, LOCK_EX | LOCK_NB) != 0; };
  bool was_locked = false;
  const auto store =
      RunStore::open({.file = folder_ / "runs/runs.db", .own_file = command.file, .on_kept = [&] {
                        was_locked = is_locked();
                      }});
  command.write(local_run("aa", 1000), {"text"});
  store.value()->take_ended_runs(*command.own);
  EXPECT_TRUE(was_locked) << "between the commit and the checkpoint";
  EXPECT_FALSE(is_locked());
}

}  // namespace
}  // namespace muster::io
