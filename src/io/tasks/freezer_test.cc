// Where a coordinator gets the requests of a run from.
#include "io/tasks/freezer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <map>
#include <set>

#include "eval/task_data.h"
#include "io/collecting_inbox.h"
#include "io/tasks/frozen_run.h"
#include "wire/pages/page_item.h"
#include "wire/pages/pages.h"

namespace muster::io {
namespace {

using testing::HasSubstr;

class MemoryPages final : public PageServer {
 public:
  Result<pb::MissingPagesReply> missing(const pb::MissingPages& asked) override {
    MUSTER_TRY_STATUS(state);
    pb::MissingPagesReply reply;
    for (const std::string& digest : asked.digests()) {
      if (!pages.contains(digest)) reply.add_digests(digest);
    }
    return reply;
  }
  Result<pb::PutPageReply> put(const pb::PutPage& asked) override {
    pages[asked.digest()] = asked.packed();
    for (const pb::PutPage::Further& page : asked.further()) pages[page.digest()] = page.packed();
    return pb::PutPageReply();
  }
  Result<pb::GetPageReply> get(const pb::GetPage& asked) override {
    MUSTER_TRY_STATUS(state);
    if (!pages.contains(asked.digest())) return fail(Code::kNotFound, "no such page");
    pb::GetPageReply reply;
    reply.set_packed(pages.at(asked.digest()));
    return reply;
  }
  // Every reply is full after two digests.
  Result<pb::FindAnswersReply> find(const pb::FindAnswers& asked) override {
    MUSTER_TRY_STATUS(lookup);
    pb::FindAnswersReply reply;
    for (int i = 0; i < std::min(2, asked.request_digests_size()); ++i) {
      reply.set_looked_up(reply.looked_up() + 1);
      const std::string& digest = asked.request_digests(i);
      if (answered.contains(digest)) reply.add_found()->set_request_digest(digest);
    }
    return reply;
  }

  Status state, lookup;
  std::map<std::string, std::string> pages;
  std::set<std::string> answered;
};

// Two rows of PIQA.
class TwoRows final : public eval::DataSource {
 public:
  Result<eval::Rows> read(const eval::Split&) override {
    if (download.valid()) download.wait();
    MUSTER_TRY_STATUS(state);
    eval::Rows rows;
    for (const char* goal : {"Boil water.", "Open a jar."}) {
      rows.rows.push_back(Json{{"goal", goal}, {"sol1", "a"}, {"sol2", "b"}, {"label", 1}});
    }
    return rows;
  }
  Result<std::string> irt_file() override { return fail(Code::kTryLater, "no file"); }

  Status state;
  std::shared_future<void> download;
};

class FreezerTest : public testing::Test {
 protected:
  static roles::FreezeRequests built_in(const std::string& task) {
    roles::FreezeRequests command;
    command.row.mutable_request()->add_tasks(task);
    command.row.mutable_request()->set_limit(2);
    return command;
  }
  roles::FreezeRequests upload(const std::vector<eval::Request>& requests) {
    eval::TaskData task{.task = "mine"};
    for (const eval::Request& request : requests) task.items.push_back({.requests = {request}});
    const wire::PackedJob job = wire::pack_pages({task}).value();
    for (const wire::PackedPage& page : job.pages) server.pages[page.digest] = page.packed;
    roles::FreezeRequests command;
    pb::JobRequest& request = *command.row.mutable_request();
    request.set_manifest(job.manifest);
    request.add_tasks("mine");
    request.add_kinds(wire::kinds_in({task}).front());
    return command;
  }
  Result<roles::RequestsFrozen> freeze(const roles::FreezeRequests& command) {
    SharedTasks of_new_coordinator;
    return freeze_run(command, server, data, of_new_coordinator);
  }
  Result<roles::RequestsFrozen> freeze_shared(const roles::FreezeRequests& command) {
    return freeze_run(command, server, data, shared);
  }
  static eval::Item item_of(const roles::RequestsFrozen& frozen, size_t index) {
    return frozen.tasks.value()->at(0).items.at(index);
  }

  MemoryPages server;
  TwoRows data;
  SharedTasks shared;
};

TEST_F(FreezerTest, OnlyAnOpenJobBeginsWithoutItems) {
  const wire::PackedJob job = wire::pack_open_job("mine", "id").value();
  server.pages[job.manifest] = job.pages.back().packed;
  roles::FreezeRequests command = upload({{"a", "b"}});
  command.row.mutable_request()->set_is_open(true);
  EXPECT_EQ(freeze(command).error().code, Code::kDataLoss);
  command.row.mutable_request()->set_manifest(job.manifest);
  EXPECT_TRUE(freeze(command).value().tasks.value()->at(0).items.empty());
  command.row.mutable_request()->set_is_open(false);
  EXPECT_EQ(freeze(command).error().code, Code::kDataLoss);
}

TEST_F(FreezerTest, AppendedItemsContinueEarlierOnesAfterAFailedAttempt) {
  roles::ReadAppended command;
  command.row.mutable_model()->set_generation_obstacle("it sets typical_p");
  command.row.mutable_model()->set_obstacle_scope(pb::OBSTACLE_SCOPE_SAMPLING);
  const auto add_page = [&](const std::string& text, bool samples, uint32_t shared_bytes) {
    const eval::Generation settings{.max_tokens = 1, .do_sample = samples};
    pb::Page page;
    pb::PageItem& item = *page.add_items() =
        wire::to_page_item({.requests = {{text, "", eval::Kind::kGenerate, settings}}});
    if (shared_bytes > 0) item.set_parent(0);
    item.set_shared_context_bytes(shared_bytes);
    wire::PageWriter writer;
    command.pages.push_back(
        wire::to_appended_page(writer.add(page.SerializeAsString(), 1).value()));
    const wire::PackedJob packed = writer.finish().value();
    server.pages[packed.pages.front().digest] = packed.pages.front().packed;
  };
  OpenRuns runs;
  add_page("one", false, 0);
  command.earlier = runs.read(command, server).value().items.value();
  command.pages.clear();
  add_page(" two", true, 3);
  add_page("ce", false, 2);
  server.lookup = fail(Code::kUnavailable, "down");
  EXPECT_EQ(runs.read(command, server).error().code, Code::kTryLater);
  server.lookup = {};
  const auto items = runs.read(command, server).value().items.value();
  ASSERT_EQ(items->size(), 2U);
  EXPECT_EQ(items->at(1).requests.front().context, "once");
  server.answered.emplace(items->facts()->at(1).digest.view());
  roles::AppendedRead read = runs.read(command, server).value();
  EXPECT_EQ(read.reusable.take().value().item, 2U);
  EXPECT_THAT(read.refused, testing::ElementsAre(testing::Pair(1U, HasSubstr("typical_p"))));
}

TEST_F(FreezerTest, CheckpointsShareABuildThatBeganAfterTheirSubmission) {
  roles::FreezeRequests command = built_in("piqa");
  const auto first = freeze_shared(command).value();
  data.state = fail(Code::kTryLater, "the data was read again");
  server.pages.clear();
  command.row.mutable_request()->set_model("ORG/model@step2");
  const auto second = freeze_shared(command).value();
  EXPECT_EQ(second.tasks.value()->at(0).items.facts(), first.tasks.value()->at(0).items.facts());
  EXPECT_TRUE(server.pages.contains(second.manifest));
  roles::FreezeRequests shorter = command, later = command;
  shorter.row.mutable_request()->set_limit(1);
  EXPECT_FALSE(freeze_shared(shorter));
  later.row.set_accepted_at_ms(INT64_MAX);
  EXPECT_FALSE(freeze_shared(later));
}

TEST_F(FreezerTest, AnUploadIsSharedOnlyByItsOwnerAndWithoutModelDefaults) {
  roles::FreezeRequests command = upload({{"a", "", eval::Kind::kGenerate, {.max_tokens = 3}}});
  const auto first = freeze_shared(command).value();
  server.pages.clear();
  command.row.mutable_model()->mutable_generation()->set_repetition_penalty(1.5);
  const auto second = freeze_shared(command).value();
  EXPECT_EQ(item_of(first, 0).requests[0].generation.repetition_penalty, 1);
  EXPECT_EQ(item_of(second, 0).requests[0].generation.repetition_penalty, 1.5);
  command.row.set_researcher("other");
  EXPECT_FALSE(freeze_shared(command));
}

TEST_F(FreezerTest, BuiltTasksAreFreedUnlessHeldOrRecent) {
  const auto build = [](int64_t number) {
    roles::FreezeRequests command = built_in("piqa");
    command.row.mutable_request()->set_limit(number + 2);
    return command;
  };
  const auto held = freeze_shared(build(0));
  ASSERT_TRUE(held && freeze_shared(build(1)));
  for (size_t i = 0; i < SharedTasks::kMaxRecent; ++i)
    ASSERT_TRUE(freeze_shared(build(static_cast<int64_t>(i) + 2)));
  data.state = fail(Code::kTryLater, "the Hub is unreachable");
  EXPECT_FALSE(freeze_shared(build(1)));
  EXPECT_TRUE(freeze_shared(build(2)));
  EXPECT_TRUE(freeze_shared(build(0)));
}

TEST_F(FreezerTest, AnUploadIsFreedWithItsLastJob) {
  const roles::FreezeRequests running = upload({{"", "running"}}), ended = upload({{"", "ended"}});
  const auto held = freeze_shared(running);
  ASSERT_TRUE(held && freeze_shared(ended));
  server.pages.clear();
  EXPECT_FALSE(freeze_shared(ended));
  EXPECT_TRUE(freeze_shared(running));
}

TEST_F(FreezerTest, ASuccessorReadsThePagesInsteadOfTheData) {
  roles::FreezeRequests command = built_in("piqa");
  const auto first = freeze(command);
  ASSERT_TRUE(first) << first.error().message;
  EXPECT_TRUE(server.pages.contains(first->manifest));
  data.state = fail(Code::kTryLater, "the Hub is unreachable");
  EXPECT_EQ(freeze(command).error().code, Code::kTryLater);
  command.row.set_manifest(first->manifest);
  const auto second = freeze(command);
  ASSERT_TRUE(second) << second.error().message;
  EXPECT_EQ(second->manifest, first->manifest);
  EXPECT_TRUE(item_of(*second, 1).requests == item_of(*first, 1).requests);
}

TEST_F(FreezerTest, OnlyAJobWithPagesWaitsForTheServer) {
  for (const Code code : {Code::kUnavailable, Code::kDisk, Code::kPermission}) {
    server.state = fail(code, "not now");
    EXPECT_EQ(freeze(built_in("piqa")).error().code, Code::kTryLater);
    EXPECT_EQ(freeze(upload({{"a", "b"}})).error().code, Code::kTryLater);
  }
  const auto bundled = freeze(built_in("tinyMMLU"));
  ASSERT_TRUE(bundled) << bundled.error().message;
  EXPECT_EQ(bundled->manifest, "");
}

TEST_F(FreezerTest, AnUploadMustBeWhatItsRequestSays) {
  const roles::FreezeRequests honest = upload({{"", "text", eval::Kind::kRolling}});
  EXPECT_EQ(freeze(honest).value().manifest, "") << "an upload must never look built";
  roles::FreezeRequests renamed = honest, other_kind = honest;
  renamed.row.mutable_request()->set_tasks(0, "tinyMMLU");
  EXPECT_THAT(freeze(renamed).error().message, HasSubstr("tasks are not those"));
  other_kind.row.mutable_request()->set_kinds(0, pb::REQUEST_KIND_LOGLIKELIHOOD);
  EXPECT_THAT(freeze(other_kind).error().message, HasSubstr("not of the kinds"));
  server.pages.clear();
  EXPECT_EQ(freeze(honest).error().code, Code::kNotFound);
}

TEST_F(FreezerTest, ReusableAnswersAreMatchedToTheirItems) {
  roles::FreezeRequests command = upload({{"", "a"}, {"", "b"}, {"", "b"}, {"", "c"}, {"", "d"}});
  for (const char* text : {"b", "d"}) {
    server.answered.emplace(eval::request_digest({{"", text}}).view());
  }
  roles::ReusableAnswers reusable = freeze(command).value().reusable;
  std::vector<uint32_t> items;
  while (const auto answer = reusable.take()) items.push_back(answer->item);
  EXPECT_THAT(items, testing::ElementsAre(1, 2, 4));
  command.row.mutable_request()->set_force(true);
  EXPECT_TRUE(freeze(command).value().reusable.empty());
}

TEST_F(FreezerTest, JobWaitsForABusyLookupButNotForOneThatFails) {
  const roles::FreezeRequests command = upload({{"", "a"}});
  for (const Code code : {Code::kUnavailable, Code::kTryLater}) {
    server.lookup = fail(code, "busy");
    EXPECT_EQ(freeze(command).error().code, Code::kTryLater);
  }
  server.lookup = fail(Code::kDataLoss, "damaged");
  EXPECT_TRUE(freeze(command));
}

TEST_F(FreezerTest, AnswersAreLookedUpWithTheModelsDefaults) {
  roles::FreezeRequests command = upload({{"a", "", eval::Kind::kGenerate, {.max_tokens = 3}}});
  command.row.mutable_model()->mutable_generation()->set_repetition_penalty(1.5);
  const std::vector<eval::Request> requests = item_of(freeze(command).value(), 0).requests;
  EXPECT_EQ(requests[0].generation.repetition_penalty, 1.5);
  server.answered.emplace(eval::request_digest(requests).view());
  EXPECT_FALSE(freeze(command).value().reusable.empty());
}

TEST_F(FreezerTest, DownloadsHoldUpNoOtherWork) {
  constexpr int kDownloads = 9;
  std::promise<void> downloaded;
  data.download = downloaded.get_future().share();
  data.state = fail(Code::kInterrupted, "stopped");
  CollectingInbox inbox;
  Freezer freezer(inbox, server, data);
  for (int i = 0; i < kDownloads; ++i) freezer.freeze(pb::ROLE_COORDINATOR, built_in("piqa"));
  freezer.freeze(pb::ROLE_COORDINATOR, upload({{"a", "b"}}));
  const auto tasks = inbox.wait<roles::RequestsFrozen>().tasks.value();
  const auto responses = std::make_shared<roles::SettledResponses>(1);
  responses->front() = {{pb::Response()}};
  freezer.evaluate(pb::ROLE_COORDINATOR, {.tasks = tasks, .responses = responses});
  EXPECT_EQ(inbox.wait<roles::Evaluated>().metrics.value().tasks(0).task(), "mine");
  downloaded.set_value();
  for (int i = 0; i < kDownloads; ++i) {
    EXPECT_EQ(inbox.wait<roles::RequestsFrozen>().tasks.error().code, Code::kTryLater);
  }
}

}  // namespace
}  // namespace muster::io
