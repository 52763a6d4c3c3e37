// Which machine gets which texts, from the first grant to the end of a job.
#include <gmock/gmock.h>

#include "eval/images/files_for_test.h"
#include "eval/images/image_file.h"
#include "roles/coordinator/results/activity.h"
#include "roles/coordinator/scheduling/leasing.h"
#include "roles/coordinator/scheduling/retiring.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/situation_stage.h"
#include "wire/bounds.h"
#include "wire/records/no_keys.h"

namespace muster::roles::coordinator {
namespace {

using Indices = std::vector<uint32_t>;

class TextLeasingTest : public SituationStage {
 protected:
  explicit TextLeasingTest(const StageSetting& its = {.items = 2000, .max_tokens = 256})
      : SituationStage(its) {
    settling.begin(now, effects);
  }

  void join(const std::string& machine, uint32_t texts, uint32_t engines = 1,
            uint64_t cache_tokens = 0) {
    ready({machine});
    pb::TextCapacity capacity;
    capacity.set_texts(texts);
    capacity.set_cache_tokens(cache_tokens);
    machines.speeds.note_capacity(machine, capacity);
    (void)machines.note_engines(machine, engines, "");
  }
  void report_running(const std::string& machine, uint32_t texts) {
    pb::EngineLoad load;
    load.set_running_texts(texts);
    machines.speeds.note_load(machine, load);
  }
  void set_pace(const std::string& machine, Duration per_token) {
    machines.note_text(machine, {.tokens = 100, .cost = 1, .time = 100 * per_token});
  }

  void grant() {
    effects = {};
    leasing.grant_all(now, situation(), effects);
    for (const Send& send : effects.send) {
      for (const pb::ItemRequests& item : send.envelope.grant().items())
        terms[{send.envelope.to().machine(), item.item()}] = send.envelope.grant().terms();
    }
  }
  // The machine's texts, or its checks, in the order of their grants.
  [[nodiscard]] Indices held(const std::string& machine, bool checks = false) const {
    Indices indices;
    for (const Item* item : leased_texts(items, leases, machine)) {
      if ((item->votes.size() > 0) == checks) indices.push_back(item->index());
    }
    return indices;
  }
  [[nodiscard]] Indices withdrawn_items() const {
    Indices indices;
    for (const Send& send : effects.send) {
      for (const uint32_t item : send.envelope.withdraw().items()) indices.push_back(item);
    }
    return indices;
  }
  // Under its latest grant of the item.
  void reply(const std::string& machine, uint32_t index) {
    OpenedRecord opened{sha256(machine), machine, {}};
    opened.record.set_epoch(key.epoch());
    pb::Answer& answer = *opened.record.mutable_answer();
    answer.set_item(index);
    answer.set_request_digest(items[index].digest());
    answer.set_numeric_class("A");
    *answer.mutable_grant() = terms.at({machine, index});
    pb::Response& response = *answer.add_responses();
    response.add_token_ids(7);
    response.add_logprobs(-1);
    response.set_tokens(1);
    response.set_ending(pb::ENDING_END_TOKEN);
    ASSERT_TRUE(settling.take_answer(now, opened, machine.substr(0, 1), effects));
  }
  void reply_to_oldest(const std::string& machine, size_t count) {
    const Indices texts = held(machine);
    for (size_t i = 0; i < count; ++i) reply(machine, texts.at(i));
  }
  // Time passes while all machines report progress.
  void work_for(Duration time) {
    now += time;
    for (const auto& [id, lease] : leases.all()) {
      leases.note_delivered(id);
      leases.renew(id, now + Lease::kWithoutProgress);
    }
  }

  NoKeys keys;
  Rng rng{1};
  Journal journal{key, keys};
  Leasing leasing{key, keys, items, leases, machines, rng};
  Settling settling{key,
                    setting.redundancy,
                    LoneVoters::kNone,
                    {items, leases, machines, owners, standings, journal, leasing}};
  std::map<std::pair<std::string, uint32_t>, pb::SignedRecord> terms;
};

TEST_F(TextLeasingTest, EachEngineGetsItsBatchAndAShortQueue) {
  join("a1", 256);
  join("b1", 16, 4);
  grant();
  EXPECT_EQ(held("a1").size(), 256U + 64);
  EXPECT_EQ(held("b1").size(), 4U * (16 + 4));
}

TEST_F(TextLeasingTest, TheQueueIsRefilledOnceItIsHalfEmptyAndChecksJoinAtOnce) {
  join("a1", 64);
  join("b1", 64);
  grant();
  work_for(seconds(10));
  reply_to_oldest("a1", 7);
  grant();
  EXPECT_EQ(held("a1").size(), 73U);
  EXPECT_EQ(held("b1", true).size(), 7U);
  EXPECT_EQ(held("b1").size(), 80U);
  reply_to_oldest("a1", 1);
  grant();
  EXPECT_EQ(held("a1").size(), 80U);
  EXPECT_TRUE(held("a1", true).empty());
}

TEST_F(TextLeasingTest, ARetiringMachineKeepsOnlyTheTextsThatItIsRunning) {
  join("a1", 64);
  grant();
  Indices running = held("a1");
  ASSERT_EQ(running.size(), 80U);
  running.resize(64);
  hear(0, "a1");
  grant();
  EXPECT_EQ(held("a1"), running);
}

TEST_F(TextLeasingTest, ARetiringMachinesTokensTellWhenItsFirstTextsEnd) {
  join("a1", 4);
  grant();
  hear(0, "a1");
  ReturnTimes times;
  const auto after_a_second = [&](uint64_t tokens) {
    work_for(seconds(1));
    pb::EngineLoad load;
    load.set_running_texts(4);
    load.set_generated_tokens(tokens);
    machines.speeds.note_load("a1", load);
    return times.update(now, situation());
  };
  for (const uint64_t tokens : {1008, 1016, 1024}) EXPECT_EQ(after_a_second(tokens), std::nullopt);
  EXPECT_EQ(after_a_second(1032), 124.0) << "256 tokens at 2 a second, less 4 s";
}

TEST_F(TextLeasingTest, TextsThatEndQuicklyGetALongerQueue) {
  join("a1", 64);
  grant();
  work_for(seconds(2));
  reply_to_oldest("a1", 40);
  grant();
  EXPECT_EQ(held("a1").size(), 64U + 32);
}

TEST_F(TextLeasingTest, TheCacheLimitsABatchUntilTheEngineRunsMore) {
  join("a1", 256, 1, uint64_t{20} * (256 + 100 / 4));
  grant();
  EXPECT_EQ(held("a1").size(), 20U + 5);
  report_running("a1", 24);
  grant();
  EXPECT_EQ(held("a1").size(), 24U + 6);
  pb::Activity activity;
  add_engine_load(situation(), now, activity);
  EXPECT_EQ(activity.running_texts(), 24U);
  EXPECT_EQ(activity.max_texts(), 24U);
}

TEST_F(TextLeasingTest, AWorkerThatReportsNoCapacityRunsOneText) {
  join("a1", 0);
  EXPECT_EQ(plan_batches(situation(), now).at("a1").capacity, 1U);
}

TEST_F(TextLeasingTest, AfterAFailureOneTextIsTriedAndThenHalfTheBatch) {
  join("a1", 256);
  machines.speeds.limit_batch("a1", 320);
  machines.back_off(now, "a1");
  now += seconds(10);
  grant();
  ASSERT_EQ(held("a1").size(), 1U);
  reply_to_oldest("a1", 1);
  grant();
  EXPECT_EQ(held("a1").size(), 160U);
}

TEST_F(TextLeasingTest, ALeaseLastsWhileItsMachineAnswersOtherTexts) {
  join("a1", 1);
  grant();
  work_for(seconds(1000));
  reply_to_oldest("a1", 1);
  work_for(seconds(4 * 256 - 1));
  EXPECT_TRUE(leasing.expire(now, effects).empty());
  work_for(seconds(1));
  EXPECT_EQ(leasing.expire(now, effects).size(), 1U);
}

class LongPromptsTest : public TextLeasingTest {
 protected:
  LongPromptsTest() : TextLeasingTest({.items = 60, .bytes = 200'000, .max_tokens = 256}) {}
};

TEST_F(LongPromptsTest, FourMiBAreSentBeforeTheWorkerConfirmsThem) {
  join("a1", 256);
  grant();
  EXPECT_EQ(held("a1").size(), 21U);
  work_for(seconds(1));
  grant();
  EXPECT_EQ(held("a1").size(), 42U);
}

class FewTextsTest : public TextLeasingTest {
 protected:
  explicit FewTextsTest(size_t redundancy = 2)
      : TextLeasingTest({.redundancy = redundancy, .items = 100, .max_tokens = 256}) {}

  // a1 has all texts and would need 256 s for the longest. b1 is four times as fast.
  void hold_all_slowly() {
    join("a1", 256);
    set_pace("a1", seconds(1));
    grant();
    join("b1", 256);
    set_pace("b1", milliseconds(250));
  }
};

TEST_F(FewTextsTest, AHugeClaimGainsNoLargerShare) {
  join("a1", UINT32_MAX);
  join("b1", 64);
  grant();
  EXPECT_EQ(held("a1").size(), 50U);
  EXPECT_EQ(held("b1").size(), 50U);
}

TEST_F(FewTextsTest, SharesFollowSpeedUpToEachCapacity) {
  for (const char* machine : {"a1", "b1"}) join(machine, 256);
  join("c1", 10);
  set_pace("a1", seconds(1));
  set_pace("b1", milliseconds(800));
  set_pace("c1", milliseconds(1));
  grant();
  EXPECT_EQ(held("a1").size(), 40U);
  EXPECT_EQ(held("b1").size(), 50U);
  EXPECT_EQ(held("c1").size(), 10U);
}

TEST_F(FewTextsTest, AMachineThatIsLoadingKeepsItsShare) {
  join("a1", 256);
  arrive({"b1"});
  grant();
  EXPECT_EQ(held("a1").size(), 50U);
}

TEST_F(FewTextsTest, WaitingTextsMoveAndTheirFormerHoldersAnswerIsLate) {
  join("a1", 80);
  grant();
  const Indices before = held("a1");
  ASSERT_EQ(before.size(), 100U);
  join("b1", 80);
  grant();
  const Indices moved = held("b1");
  EXPECT_EQ(moved.size(), 20U);
  EXPECT_EQ(held("a1").size(), 80U);
  EXPECT_THAT(withdrawn_items(), testing::UnorderedElementsAreArray(moved));
  EXPECT_THAT(moved, testing::IsSubsetOf(before.begin() + kMostLeaseItems, before.end()));
  reply("a1", moved[0]);
  EXPECT_EQ(items[moved[0]].needed, 2U);
}

TEST_F(FewTextsTest, OnlyAProvenMachineCopiesAYoungLease) {
  hold_all_slowly();
  grant();
  EXPECT_TRUE(held("b1").empty());
  trust("b1");
  work_for(seconds(1));
  grant();
  ASSERT_EQ(held("b1").size(), 100U);
  const uint32_t text = held("b1")[0];
  reply("b1", text);
  EXPECT_EQ(withdrawn_items(), Indices{text});
  grant();
  EXPECT_EQ(held("a1", true), Indices{text});
  EXPECT_EQ(held("a1").size(), 99U);
}

TEST_F(FewTextsTest, ATextThatWillEndSoonIsNotCopiedUntilItsMachineIsOverdue) {
  hold_all_slowly();
  work_for(seconds(200));
  grant();
  EXPECT_TRUE(held("b1").empty());
  work_for(seconds(184));
  grant();
  EXPECT_EQ(held("b1").size(), 100U);
}

TEST_F(FewTextsTest, BeingOvertakenGivesAMachineThatHangsNoMoreTime) {
  join("a1", 256);
  set_pace("a1", seconds(1));
  grant();
  machines.speeds.note_overtaken("a1", 100, seconds(10'000));
  join("b1", 256);
  work_for(seconds(384));
  grant();
  EXPECT_EQ(held("b1").size(), 100U);
}

TEST_F(FewTextsTest, AMachineThatHangsFromTheStartIsOverdueAlsoIfItsOvertakersHaveLeft) {
  join("a1", 256);
  grant();
  machines.speeds.note_overtaken("a1", 100, seconds(10'000));
  join("b1", 256);
  work_for(256 * Lease::kTimePerToken);
  grant();
  EXPECT_EQ(held("b1").size(), 100U);
}

TEST_F(FewTextsTest, AMachineThatAnswersNowAndThenDoesNotKeepItsBatch) {
  hold_all_slowly();
  for (int turn = 0; turn < 11; ++turn) {
    work_for(seconds(25));
    machines.note_text("a1", {.tokens = 256, .cost = 1, .time = seconds(25) * (turn + 1)});
    leases.note_answer("a1", now);
  }
  grant();
  EXPECT_FALSE(held("b1").empty());
}

TEST_F(FewTextsTest, TextsThatAreRunningDoNotMoveWhateverTheEstimate) {
  join("a1", 256, 8, uint64_t{10} * (256 + 100 / 4));
  grant();
  report_running("a1", 95);
  machines.back_off(now, "a1");
  join("b1", 256);
  grant();
  EXPECT_EQ(held("b1").size(), 5U);
}

TEST_F(FewTextsTest, ClaimedEnginesBringNoMoreChecks) {
  join("a1", 256);
  grant();
  join("b1", 256, kMaxCards);
  join("c1", 256);
  reply_to_oldest("a1", 90);
  const TextBatches batches = plan_batches(situation(), now);
  EXPECT_EQ(batches.at("b1").check_share, 30U);
  EXPECT_EQ(batches.at("c1").check_share, 30U);
}

TEST_F(FewTextsTest, OnlyAnIdleMachineCopiesACheckAndNotAtOnce) {
  join("a1", 256);
  grant();
  join("b1", 256);
  reply_to_oldest("a1", 100);
  grant();
  ASSERT_EQ(held("b1", true).size(), 100U);
  join("c1", 256);
  trust("c1");
  work_for(seconds(29));
  grant();
  EXPECT_TRUE(leases.of("c1").empty());
  work_for(seconds(20));
  grant();
  EXPECT_EQ(held("c1", true).size(), 100U);
  EXPECT_TRUE(leases.of("a1").empty());
}

class OneVoteTextsTest : public FewTextsTest {
 protected:
  OneVoteTextsTest() : FewTextsTest(1) {}
};

TEST_F(OneVoteTextsTest, AFasterMachineCopiesAtOnceAndAThirdDoesNot) {
  hold_all_slowly();
  grant();
  EXPECT_EQ(held("b1").size(), 100U);
  join("c1", 256);
  set_pace("c1", milliseconds(250));
  grant();
  EXPECT_TRUE(held("c1").empty());
}

class SamplesTest : public TextLeasingTest {
 protected:
  SamplesTest() : TextLeasingTest({.items = 24, .max_tokens = 256, .prefixes = 1, .samples = 8}) {}
};

TEST_F(SamplesTest, TheSamplesOfADocumentStayTogether) {
  for (const char* machine : {"a1", "b1", "c1", "d1", "e1", "f1"}) join(machine, 64);
  grant();
  for (const auto& [id, lease] : leases.all()) {
    ASSERT_EQ(lease.items.size(), 8U);
    EXPECT_EQ(lease.items.front() / 8, lease.items.back() / 8);
  }
  EXPECT_EQ(leases.texts(), 24U);
}

class OpenTextLeasingTest : public TextLeasingTest {
 protected:
  OpenTextLeasingTest() : TextLeasingTest({.redundancy = 1, .items = 0, .is_open = true}) {}

  void append(size_t count, std::optional<uint32_t> parent = {}) {
    const eval::Request request{
        std::string(300, 'x'), "", eval::Kind::kGenerate, {.max_tokens = 8}};
    const std::vector<eval::Item> added(count, {.requests = {request}, .parent = parent});
    items.append(std::make_shared<const eval::ItemList>(added));
  }
};

TEST_F(OpenTextLeasingTest, NoTextWaitsForAMachineThatLoadsOrPauses) {
  join("a1", 16);
  join("b1", 16);
  machines.back_off(now, "b1");
  arrive({"c1"});
  append(8);
  grant();
  EXPECT_EQ(held("a1").size(), 8U);
}

TEST_F(OpenTextLeasingTest, WaitsForNothingBeforeTheNextGrant) {
  join("a1", 16);
  append(1);
  EXPECT_EQ(waiting_reason(situation(), false).text, "");
  machines.back_off(now, "a1");
  EXPECT_THAT(waiting_reason(situation(), false).text, testing::HasSubstr("pausing"));
}

TEST_F(OpenTextLeasingTest, TurnsFollowTheirParentUntilItsMachineIsFull) {
  join("a1", 4);
  append(1);
  grant();
  reply("a1", 0);
  join("b1", 16);
  append(3, 0);
  grant();
  EXPECT_EQ(held("a1").size(), 3U);
  append(5, 0);
  grant();
  EXPECT_EQ(held("a1").size(), 4U);
  EXPECT_EQ(held("b1").size(), 4U);
}

TEST_F(OpenTextLeasingTest, OneMachineDrainsForATextThatMustRunAlone) {
  join("a1", 8);
  join("b1", 8);
  append(4);
  grant();
  append(3);
  items.limit_batch(4, 1);
  grant();
  EXPECT_EQ(held("a1").size(), 2U);
  EXPECT_EQ(held("b1").size(), 4U);
  reply_to_oldest("a1", 2);
  append(1);
  grant();
  EXPECT_EQ(held("a1"), Indices{4});
}

TEST(TokenRate, CoversTheLastTenSecondsWithoutTheLoad) {
  TokenRate rate;
  const auto at = [&](int second, uint64_t tokens) {
    return rate.update(Instant() + seconds(second), tokens);
  };
  EXPECT_EQ(at(0, 0), 0);
  EXPECT_EQ(at(5, 0), 0);
  EXPECT_EQ(at(6, 100), 0);
  EXPECT_EQ(at(10, 500), 100);
  EXPECT_EQ(at(20, 700), 20);
}

TEST(BatchLimit, GrowsMoreSlowlyAfterEachFailure) {
  BatchLimit limit;
  for (const size_t expected : {32 + 8, 20 + 4, 12 + 2}) {
    limit.on_failure(64);
    for (int answer = 0; answer < 16; ++answer) limit.on_answer();
    EXPECT_EQ(limit.texts(), expected);
  }
}

class ImageLeasingTest : public TextLeasingTest {
 protected:
  static std::vector<eval::Image> four_images() {
    std::vector<eval::Image> images;
    for (const char fill : {'a', 'b', 'c', 'd'})
      images.push_back(
          eval::image_in_memory(eval::png_for_test(1, 1, std::string(2U << 20, fill))));
    return images;
  }
  ImageLeasingTest() : TextLeasingTest({.items = 12, .max_tokens = 16, .images = four_images()}) {}
};

TEST_F(ImageLeasingTest, TheQuestionsOnALargeImageShareOneGrantAndFillABatch) {
  join("a", 32, 1, /*cache_tokens=*/32'000);
  size_t grants = 0;
  for (int round = 0; round < 4; ++round) {
    grant();
    for (const Send& send : effects.send) {
      const pb::Grant& sent = send.envelope.grant();
      if (sent.items().empty()) continue;
      ++grants;
      ASSERT_EQ(sent.images_size(), 1);
      EXPECT_EQ(sent.items_size(), 3);
      for (const pb::ItemRequests& item : sent.items())
        EXPECT_EQ(item.requests(0).images(0).digest(), sha256(sent.images(0)).view());
    }
    work_for(milliseconds(10));
  }
  EXPECT_EQ(grants, 4U);
}

TEST_F(ImageLeasingTest, AMachineHasTimeToEncodeItsImages) {
  join("a", 32);
  grant();
  work_for(seconds(100));
  EXPECT_FALSE(plan_batches(situation(), now).at("a").is_overdue);
  work_for(seconds(1000));
  EXPECT_TRUE(plan_batches(situation(), now).at("a").is_overdue);
}

}  // namespace
}  // namespace muster::roles::coordinator
