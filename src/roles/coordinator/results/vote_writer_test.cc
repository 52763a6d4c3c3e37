#include "roles/coordinator/results/vote_writer.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/digest.h"
#include "base/time.h"
#include "eval/item.h"
#include "roles/coordinator/state/items.h"
#include "roles/coordinator/voting/votes.h"
#include "roles/repeat.h"
#include "roles/role.h"
#include "wire/bounds.h"
#include "wire/pb.h"

namespace muster::roles::coordinator {
namespace {

class VoteWriterTest : public testing::Test {
 protected:
  void freeze(size_t items, size_t requests = 2) {
    requests_ = requests;
    auto tasks = std::make_shared<FrozenTasks>();
    FrozenTask& task = tasks->emplace_back();
    task.task = "task";
    for (size_t i = 0; i < items; ++i) {
      eval::Item& item = task.items.emplace_back();
      for (size_t r = 0; r < requests; ++r)
        item.requests.push_back({"question " + std::to_string(i), " answer"});
      item.lengths.assign(requests, 6);
    }
    Rng rng(1);
    items_.freeze(tasks, rng);
  }
  void vote(uint32_t index, const std::string& machine, double loglikelihood = -1) {
    Vote vote{machine, machine, sha256(machine), std::string(100, 'A'), {}};
    vote.responses.resize(requests_);
    for (pb::Response& response : vote.responses) response.set_loglikelihood(loglikelihood);
    (void)items_.vote(index, vote);
  }
  std::optional<pb::CommitVotes> sent_after(Duration time) {
    Effects effects;
    writer_.note(items_.take_changed_answers());
    writer_.forget(items_.take_changed_results());
    writer_.send_due(now_ += time, effects);
    if (effects.send.empty()) return std::nullopt;
    EXPECT_EQ(effects.send.size(), 1U);
    EXPECT_TRUE(wire::check_bounds(effects.send.front().envelope));
    return effects.send.front().envelope.commit_votes();
  }
  // The parts of the message that is due then, which the server commits. -1: there is none.
  int commit_after(Duration time) {
    const auto sent = sent_after(time);
    if (!sent) return -1;
    pb::VotesCommitted committed;
    committed.set_revision(sent->revision());
    writer_.on_committed(committed);
    return sent->parts_size();
  }

  size_t requests_ = 0;
  Items items_{2};
  VoteWriter writer_{{}, items_};
  Instant now_{seconds(100)};
};

TEST_F(VoteWriterTest, SendsOnlyWhatHasChangedInARound) {
  freeze(5);
  vote(0, "a");
  vote(1, "a");
  EXPECT_EQ(commit_after({}), -1);
  EXPECT_EQ(commit_after(VoteWriter::kInterval), 2);
  EXPECT_FALSE(writer_.has_news());
  vote(2, "a");
  EXPECT_EQ(commit_after({}), -1);
  EXPECT_EQ(commit_after(VoteWriter::kInterval), 1);

  writer_.send_again();
  writer_.hurry();
  EXPECT_EQ(commit_after({}), 3);
}

TEST_F(VoteWriterTest, SendsBothSidesOfADisputeAtOnceAndUntilTheyAreCommitted) {
  freeze(5);
  vote(3, "a");
  vote(3, "b", -1000);
  const pb::CommitVotes first = sent_after({}).value_or(pb::CommitVotes());
  ASSERT_EQ(first.parts_size(), 1);
  EXPECT_TRUE(first.parts(0).is_disputed());
  ASSERT_EQ(first.parts(0).votes_size(), 2);
  for (const pb::StoredVote& stored : first.parts(0).votes())
    EXPECT_EQ(stored.responses(0).loglikelihood(), stored.machine() == "a" ? -1 : -1000);
  EXPECT_EQ(commit_after({}), -1);
  EXPECT_EQ(commit_after(kRepeatEvery), 1);
  EXPECT_EQ(commit_after(kRepeatEvery), -1);
}

TEST_F(VoteWriterTest, TheVotesOfTheLargestItemsFitIntoMessages) {
  freeze(100, 256);
  for (uint32_t i = 0; i < 100; ++i) vote(i, std::string(64, 'm'));
  writer_.hurry();
  int parts = 0, messages = 0;
  for (int sent = commit_after({}); sent > 0; sent = commit_after({}), ++messages) parts += sent;
  EXPECT_EQ(parts, 100);
  EXPECT_GT(messages, 1);
}

}  // namespace
}  // namespace muster::roles::coordinator
