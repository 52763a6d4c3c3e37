#include "roles/coordinator/results/item_chunks.h"

#include <gtest/gtest.h>

#include "eval/task_data.h"

#include <algorithm>

#include "eval/item.h"
#include "wire/bounds.h"
#include "wire/results/item_marks.h"

namespace muster::roles::coordinator {
namespace {

class ItemChunksTest : public testing::Test {
 protected:
  ~ItemChunksTest() override { chunks_.check(); }
  // Tasks of so many items, each of so many requests.
  void freeze(const std::vector<size_t>& sizes, size_t requests = 2) {
    auto tasks = std::make_shared<FrozenTasks>();
    for (const size_t size : sizes) {
      FrozenTask& task = tasks->emplace_back();
      task.task = "task" + std::to_string(tasks->size());
      for (size_t i = 0; i < size; ++i) {
        eval::Item& item = task.items.emplace_back();
        for (size_t r = 0; r < requests; ++r) item.requests.push_back({"question", " answer"});
        item.lengths.assign(requests, 6);
      }
    }
    Rng rng(1);
    items_.freeze(tasks, rng);
    chunks_.cut(items_);
  }
  static Vote vote_of(const std::string& machine, size_t requests, double loglikelihood = -1) {
    Vote vote{machine, machine, sha256(machine), std::string(100, 'A'), {}};
    vote.responses.resize(requests);
    for (pb::Response& response : vote.responses) {
      response.set_loglikelihood(loglikelihood);
      response.set_margin(loglikelihood * 3);
      response.set_tokens(100'000);
    }
    return vote;
  }
  void settle(uint32_t begin, uint32_t end) {
    for (uint32_t i = begin; i < end; ++i) {
      items_.settle(i, vote_of("a", static_cast<size_t>(items_[i].request_count())), 2);
      items_.acknowledge(i);
    }
  }
  static const pb::ItemChunk& chunk_in(const pb::CommitItems& commit) {
    return commit.has_begun() ? commit.begun() : commit.chunk();
  }
  // "task/number from first: items"; of a chunk that has begun: how many of them are new.
  static std::string name_of(const pb::CommitItems& commit) {
    const pb::ItemChunk& chunk = chunk_in(commit);
    const auto settled = std::count_if(
        chunk.results().begin(), chunk.results().end(),
        [](const pb::ItemResult& result) { return wire::is_settled(result.marks()); });
    EXPECT_TRUE(commit.has_begun() || settled == chunk.results_size());
    return chunk.task() + "/" + std::to_string(chunk.chunk()) + " from " +
           std::to_string(chunk.first()) + ": " + std::to_string(settled) +
           (commit.has_begun() ? " new" : "");
  }
  // What is said now.
  std::vector<std::string> said() {
    Effects effects;
    chunks_.note(items_.take_changed_results());
    chunks_.send_due(now_, items_, effects);
    chunks_.check();
    std::vector<std::string> names;
    for (const Send& send : effects.send) {
      last_ = send.envelope.commit_items();
      EXPECT_TRUE(wire::check_bounds(send.envelope));
      names.push_back(name_of(last_));
    }
    return names;
  }
  void commit(const pb::CommitItems& commit) {
    pb::ItemsCommitted committed;
    committed.set_task(chunk_in(commit).task());
    committed.set_chunk(chunk_in(commit).chunk());
    committed.set_revision(commit.revision());
    chunks_.on_committed(committed);
  }
  void commit_last() { commit(last_); }

  using Names = std::vector<std::string>;
  pb::JobKey key_;
  Items items_{2};
  ItemChunks chunks_{key_, 2};
  Instant now_{seconds(100)};
  pb::CommitItems last_;
};

TEST_F(ItemChunksTest, EachIsSaidOnceItIsSettledAndUntilItIsKept) {
  freeze({300, 3});
  EXPECT_EQ(said(), Names{});
  settle(0, 256);
  EXPECT_EQ(said(), Names{"task1/0 from 0: 256"});
  EXPECT_EQ(last_.chunk().items(), 300u);
  EXPECT_EQ(last_.chunk().task_digest(), items_.frozen().task_digest(0));
  EXPECT_EQ(said(), Names{}) << "not again at once";
  now_ += kRepeatEvery;
  EXPECT_FALSE(chunks_.is_unheard());
  EXPECT_EQ(said(), Names{"task1/0 from 0: 256"});
  EXPECT_TRUE(chunks_.is_unheard());
  commit_last();
  settle(300, 303);
  EXPECT_EQ(said(), Names{"task2/0 from 0: 3"});
  commit_last();
  EXPECT_FALSE(chunks_.all_kept());
  settle(256, 300);
  EXPECT_EQ(said(), Names{"task1/1 from 256: 44"});
  commit_last();
  EXPECT_TRUE(chunks_.all_kept());
  now_ += kRepeatEvery;
  EXPECT_EQ(said(), Names{});
}

TEST_F(ItemChunksTest, WhatIsNotAcknowledgedByTheStoresIsNotSettled) {
  freeze({1});
  items_.settle(0, vote_of("a", 2), 2);
  EXPECT_EQ(said(), Names{});
  items_.acknowledge(0);
  EXPECT_EQ(said(), Names{"task1/0 from 0: 1"});
}

TEST_F(ItemChunksTest, ALateVoteIsSaidToo) {
  freeze({1});
  (void)items_.vote(0, vote_of("a", 2));
  settle(0, 1);
  (void)said();
  const pb::CommitItems before = last_;
  EXPECT_EQ(before.chunk().results(0).votes_size(), 1);
  (void)items_.vote(0, vote_of("b", 2, -900));
  EXPECT_EQ(said(), Names{}) << "of a chunk one version is under way";
  commit(before);
  EXPECT_FALSE(chunks_.all_kept()) << "the answer to what was said before";
  EXPECT_EQ(said(), Names{"task1/0 from 0: 1"});
  EXPECT_EQ(last_.chunk().results(0).votes_size(), 2);
  EXPECT_FALSE(last_.chunk().results(0).votes(1).agrees());
  commit_last();
  EXPECT_TRUE(chunks_.all_kept());
  (void)items_.vote(0, vote_of("c", 2));
  EXPECT_EQ(said(), Names{"task1/0 from 0: 1"});
  EXPECT_FALSE(chunks_.all_kept());
}

TEST_F(ItemChunksTest, AFewAreUnderWayAtATime) {
  freeze({256 * 6});
  settle(0, 256 * 6);
  EXPECT_EQ(said().size(), ItemChunks::kMostAtOnce);
  commit_last();
  EXPECT_EQ(said(), Names{"task1/4 from 1024: 256"});
}

// The server would drop what exceeds its window.
TEST_F(ItemChunksTest, AnEarlierChunkWaitsForThoseUnderWay) {
  freeze({256 * 5});
  settle(256, 256 * 5);
  EXPECT_EQ(said().size(), ItemChunks::kMostAtOnce);
  settle(0, 256);
  EXPECT_EQ(said(), Names{});
  commit_last();
  EXPECT_EQ(said(), Names{"task1/0 from 0: 256"});
}

TEST_F(ItemChunksTest, AnotherServerHearsAllOfItAnew) {
  freeze({2});
  settle(0, 2);
  (void)said();
  const pb::CommitItems before = last_;
  commit(before);
  chunks_.say_again();
  EXPECT_FALSE(chunks_.all_kept());
  EXPECT_EQ(said(), Names{"task1/0 from 0: 2"});
  commit(before);
  EXPECT_FALSE(chunks_.all_kept()) << "that was the other one";
  commit_last();
  EXPECT_TRUE(chunks_.all_kept());
}

TEST_F(ItemChunksTest, OfAChunkThatHasBegunWhatIsNewIsSaidNowAndThen) {
  freeze({100});
  settle(0, 3);
  EXPECT_EQ(said(), Names{}) << "a short run says all of it at once";
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 3 new"});
  EXPECT_EQ(last_.begun().results_size(), 100);
  commit_last();
  settle(10, 12);
  EXPECT_EQ(said(), Names{}) << "not so soon";
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 2 new"});
  EXPECT_EQ(last_.begun().results(0).responses_size(), 0) << "that is kept";
  EXPECT_EQ(last_.begun().results(10).responses_size(), 2);
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 2 new"}) << "it was not answered";
  EXPECT_FALSE(chunks_.is_unheard()) << "nobody waits for it";
  commit_last();
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{}) << "nothing is new";
  EXPECT_FALSE(chunks_.all_kept());
  settle(3, 10);
  settle(12, 100);
  EXPECT_EQ(said(), Names{"task1/0 from 0: 100"});
  EXPECT_FALSE(chunks_.all_kept());
  commit_last();
  EXPECT_TRUE(chunks_.all_kept());
}

// The server writes one version of a chunk at a time, and one of the release before leaves out what
// has begun: nobody knows which it is.
TEST_F(ItemChunksTest, AWholeOneIsSaidAtOnceAndAfterTheAnswerToWhatWasSaidBefore) {
  freeze({2});
  settle(0, 1);
  (void)said();
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 1 new"});
  const pb::CommitItems before = last_;
  settle(1, 2);
  EXPECT_EQ(said(), Names{"task1/0 from 0: 2"});
  EXPECT_EQ(said(), Names{});
  commit(before);
  EXPECT_FALSE(chunks_.all_kept());
  EXPECT_EQ(said(), Names{"task1/0 from 0: 2"});
  EXPECT_FALSE(chunks_.is_unheard());
  commit_last();
  EXPECT_TRUE(chunks_.all_kept());
}

TEST_F(ItemChunksTest, AnAnswerCountsThoughMoreWasSaidSince) {
  freeze({9});
  settle(0, 3);
  (void)said();
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 3 new"});
  const pb::CommitItems slow = last_;
  settle(3, 5);
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 5 new"}) << "left out by a server that is writing";
  commit(slow);
  settle(5, 6);
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 3 new"});
  commit_last();
  commit(slow);
  EXPECT_FALSE(chunks_.has_news());
}

TEST_F(ItemChunksTest, WhatHasBegunIsSaidLessOftenWhileNothingIsAnswered) {
  freeze({30});
  settle(0, 1);
  (void)said();
  std::vector<uint32_t> when;
  for (uint32_t i = 1; i <= 20; ++i) {
    settle(i, i + 1);
    now_ += ItemChunks::kBegunEvery;
    if (!said().empty()) when.push_back(i);
  }
  EXPECT_EQ(when, (std::vector<uint32_t>{1, 2, 4, 8, 16}));
  settle(21, 30);
  EXPECT_EQ(said(), Names{"task1/0 from 0: 30"}) << "a job waits for it";
}

TEST_F(ItemChunksTest, OfManyThatHaveBegunAFewAreSaidInTurn) {
  freeze({256 * 6});
  for (uint32_t chunk = 0; chunk < 6; ++chunk) settle(chunk * 256, chunk * 256 + 1);
  EXPECT_EQ(said(), Names{});
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), (Names{"task1/0 from 0: 1 new", "task1/1 from 256: 1 new",
                           "task1/2 from 512: 1 new", "task1/3 from 768: 1 new"}));
  settle(257, 512);
  EXPECT_EQ(said(), Names{"task1/1 from 256: 256"});
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), (Names{"task1/1 from 256: 256", "task1/4 from 1024: 1 new",
                           "task1/5 from 1280: 1 new"}));
}

TEST_F(ItemChunksTest, AnotherServerHearsWhatHasBegunAnew) {
  freeze({9});
  settle(0, 3);
  (void)said();
  now_ += ItemChunks::kBegunEvery;
  (void)said();
  const pb::CommitItems before = last_;
  chunks_.say_again();
  commit(before);
  settle(3, 4);
  now_ += ItemChunks::kBegunEvery;
  EXPECT_EQ(said(), Names{"task1/0 from 0: 4 new"});
}

TEST_F(ItemChunksTest, ARunThatFailsSaysWhatIsNew) {
  freeze({9, 2, 9});
  settle(0, 3);
  settle(9, 11);
  EXPECT_EQ(said(), Names{"task2/0 from 0: 2"});
  chunks_.say_last();
  EXPECT_EQ(said(), (Names{"task2/0 from 0: 2", "task1/0 from 0: 3 new"})) << "neither is kept";
  commit_last();
  EXPECT_TRUE(chunks_.has_news());
  now_ += kRepeatEvery;
  EXPECT_EQ(said(), Names{"task2/0 from 0: 2"});
  commit_last();
  EXPECT_FALSE(chunks_.has_news());
}

TEST_F(ItemChunksTest, ARunThatFailsSaysAllThatHasBegunAFewAtATime) {
  freeze({256 * 6});
  for (uint32_t chunk = 0; chunk < 6; ++chunk) settle(chunk * 256, chunk * 256 + 1);
  (void)said();
  chunks_.say_last();
  EXPECT_EQ(said().size(), ItemChunks::kMostAtOnce);
  commit_last();
  EXPECT_EQ(said(), Names{"task1/4 from 1024: 1 new"});
  commit_last();
  EXPECT_EQ(said(), Names{"task1/5 from 1280: 1 new"});
}

// The largest item there may be, with as many votes as are kept, none of which says the same.
TEST_F(ItemChunksTest, WhatIsSaidFitsIntoAMessage) {
  freeze({100}, 256);
  for (uint32_t i = 0; i < 100; ++i) {
    for (size_t v = 0; v < ItemVotes::kMaxVoters; ++v) {
      (void)items_.vote(i, vote_of(std::string(63, 'm') + static_cast<char>('a' + v), 256,
                                   -100.0 / (1.0 + static_cast<double>(v))));
    }
  }
  settle(0, 100);
  const Names names = said();
  EXPECT_GT(names.size(), 1u);
  EXPECT_LE(last_.ByteSizeLong(), ItemChunks::kMostBytes);
  EXPECT_GT(last_.ByteSizeLong(), ItemChunks::kMostBytes / 4);
}

}  // namespace
}  // namespace muster::roles::coordinator
