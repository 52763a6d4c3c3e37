#include "roles/coordinator/results/item_result.h"

#include <gtest/gtest.h>

#include "eval/task_data.h"
#include "wire/results/item_marks.h"

namespace muster::roles::coordinator {
namespace {

namespace mark = item_mark;

// Two choices of three tokens, the first of which is right.
std::vector<pb::Response> answer(double first, double second) {
  std::vector<pb::Response> responses(2);
  responses[0].set_loglikelihood(first);
  responses[1].set_loglikelihood(second);
  for (pb::Response& response : responses) {
    response.set_tokens(3);
    response.set_margin(1);
  }
  return responses;
}

Vote vote_of(const std::string& machine, std::vector<pb::Response> responses,
             const std::string& its_class = "approximate-A") {
  return {machine, machine, sha256(machine), its_class, std::move(responses)};
}

eval::Scoring scored_by(eval::Measure measure) {
  return {.output = eval::Output::kMultipleChoice,
          .metrics = {{.name = "main", .measure = measure, .is_main = true}}};
}
const eval::Scoring kByAcc = scored_by(eval::Measure::kAccuracy),
                    kByAccNorm = scored_by(eval::Measure::kAccuracyPerLength);

class ItemResultTest : public testing::Test {
 protected:
  ItemResultTest() {
    auto tasks = std::make_shared<FrozenTasks>();
    tasks->push_back({.task = "task"});
    eval::Item& item = tasks->back().items.emplace_back();
    item.requests = {{"question", " right"}, {"question", " wrong"}};
    item.lengths = {5, 5};
    Rng rng(1);
    items.freeze(tasks, rng);
  }
  void vote(const Vote& vote) { (void)items.vote(0, vote); }
  pb::ItemResult settle(const Vote& value, size_t votes = 2, bool trusted_alone = false) {
    items.settle(0, value, votes, trusted_alone);
    return item_result(items[0], kByAcc, 2);
  }
  Items items{2};
};

TEST_F(ItemResultTest, HasTheValueAndTheVotesTheOneThatGaveItFirst) {
  const Vote value = vote_of("b", answer(-1, -2));
  vote(vote_of("a", answer(-1.0003, -2)));
  vote(value);
  vote(vote_of("c", answer(-1.5, -2)));
  vote(vote_of("d", answer(-1, -2)));
  const pb::ItemResult result = settle(value);
  ASSERT_EQ(result.responses_size(), 2);
  EXPECT_EQ(result.responses(1).loglikelihood(), -2);
  EXPECT_EQ(result.responses(1).tokens(), 3u);
  ASSERT_EQ(result.votes_size(), 4);
  EXPECT_EQ(result.votes(0).machine(), "b");
  EXPECT_TRUE(result.votes(0).gave_value());
  std::map<std::string, const pb::ItemVote*> by_machine;
  for (const pb::ItemVote& one : result.votes()) by_machine[one.machine()] = &one;
  const pb::ItemVote &near = *by_machine.at("a"), &odd = *by_machine.at("c"),
                     &same = *by_machine.at("d");
  EXPECT_TRUE(near.agrees() && !near.same_bits() && !near.charged());
  EXPECT_NEAR(near.difference(), 3e-4, 1e-9);
  EXPECT_DOUBLE_EQ(near.allowed(), 4e-4);
  EXPECT_EQ(near.loglikelihoods(0), -1.0003);
  EXPECT_TRUE(!odd.agrees() && odd.charged());
  EXPECT_EQ(odd.difference(), 0.5);
  EXPECT_TRUE(same.agrees() && same.same_bits() && !same.gave_value());
  EXPECT_EQ(same.loglikelihoods_size(), 0) << "they are those of the value";
  EXPECT_EQ(result.marks(), mark::kSettled | mark::kRight | mark::kDisagreed);
}

TEST_F(ItemResultTest, MarksSayWhatBecameOfIt) {
  const struct {
    const char* name;
    std::vector<pb::Response> value;
    size_t votes;
    bool trusted_alone;
    uint32_t marks;
  } rows[] = {
      {"right", answer(-1, -2), 2, false, mark::kRight},
      {"wrong", answer(-3, -2), 2, false, 0},
      {"below", answer(-1, -2), 1, false, mark::kRight | mark::kBelow},
      {"trusted", answer(-3, -2), 1, true, mark::kBelow | mark::kTrustedAlone},
      {"a tie that the first wins", answer(-1, -1), 2, false, mark::kRight | mark::kTie},
      {"a tie within what is allowed", answer(-1.0004, -1), 2, false, mark::kTie},
      {"no tie any more", answer(-1.0005, -1), 2, false, 0},
      {"more votes than are wanted", answer(-1, -2), 3, false, mark::kRight},
  };
  for (const auto& row : rows) {
    Items its{2};
    auto tasks = std::make_shared<FrozenTasks>(items.frozen().tasks());
    Rng rng(1);
    its.freeze(tasks, rng);
    its.settle(0, vote_of("a", row.value), row.votes, row.trusted_alone);
    EXPECT_EQ(item_result(its[0], kByAcc, 2).marks(), mark::kSettled | row.marks) << row.name;
  }
}

// Choices that differ in length: by acc_norm_raw another one may be the best, or as good.
TEST_F(ItemResultTest, MarksAreByTheMainMetric) {
  const struct {
    const char* name;
    std::vector<pb::Response> value;
    std::vector<int64_t> lengths;
    uint32_t by_acc, by_acc_norm;
  } rows[] = {
      {"right by length alone", answer(-6, -5), {20, 5}, 0, mark::kRight},
      {"wrong by length alone", answer(-5, -6), {5, 20}, mark::kRight, 0},
      {"a tie by length alone", answer(-4, -1), {20, 5}, 0, mark::kRight | mark::kTie},
      {"no tie by length", answer(-1, -1), {20, 5}, mark::kRight | mark::kTie, mark::kRight},
      {"what is allowed is by length too", answer(-1.0005, -1), {10, 10}, 0, 0},
      {"an empty one is no tie", answer(-1, -1), {5, 0}, mark::kRight | mark::kTie, mark::kRight},
  };
  for (const auto& row : rows) {
    Items its{2};
    auto tasks = std::make_shared<FrozenTasks>(items.frozen().tasks());
    tasks->front().items.edit().front().lengths = row.lengths;
    Rng rng(1);
    its.freeze(tasks, rng);
    its.settle(0, vote_of("a", row.value), 2, false);
    EXPECT_EQ(item_result(its[0], kByAcc, 2).marks(), mark::kSettled | row.by_acc) << row.name;
    EXPECT_EQ(item_result(its[0], kByAccNorm, 2).marks(), mark::kSettled | row.by_acc_norm)
        << row.name;
  }
}

TEST_F(ItemResultTest, WhereOneVoteWasEnoughNobodyIsOutvoted) {
  const Vote value = vote_of("a", answer(-1, -2));
  vote(value);
  vote(vote_of("b", answer(-7, -2)));
  const pb::ItemResult result = settle(value, 1);
  EXPECT_FALSE(result.votes(1).agrees());
  EXPECT_FALSE(result.votes(1).charged());
}

TEST_F(ItemResultTest, WithinAClassThatIsExactOnlyEqualBitsAgree) {
  const Vote value = vote_of("a", answer(-1, -2), "A");
  vote(value);
  vote(vote_of("b", answer(-1.0001, -2), "A"));
  const pb::ItemResult result = settle(value);
  EXPECT_FALSE(result.votes(1).agrees());
  EXPECT_EQ(result.votes(1).allowed(), 0);
}

TEST_F(ItemResultTest, HasWhatALaterJobNeedsToReuseIt) {
  Vote value = vote_of("a", answer(-1, -2));
  value.owner = "lab";
  value.tolerance = 0.25;
  vote(value);
  const pb::ItemResult result = settle(value);
  EXPECT_EQ(result.request_digest(), items[0].digest());
  EXPECT_EQ(result.tolerance(), 0.25);
  EXPECT_EQ(result.votes(0).owner(), "lab");
  ASSERT_EQ(result.values_size(), 1);
  EXPECT_EQ(result.values(0), 1);
  EXPECT_FALSE(result.has_reused_from());
}

TEST_F(ItemResultTest, AReusedItemNamesNoMachine) {
  vote(vote_of("b", answer(-7, -2)));
  items.reuse(0, vote_of("", answer(-1, -2)), 3);
  const pb::ItemResult result = item_result(items[0], kByAcc, 2);
  EXPECT_EQ(result.reused_from().votes(), 3u);
  EXPECT_EQ(result.votes_size(), 0);
  EXPECT_EQ(result.marks(), mark::kSettled | mark::kRight);
}

TEST_F(ItemResultTest, AnUnscoredItemIsNeitherRightNorATie) {
  items.settle(0, vote_of("a", answer(-1, -1)), 2);
  const pb::ItemResult result = item_result(items[0], eval::Scoring{}, 2);
  EXPECT_EQ(result.marks(), mark::kSettled);
  EXPECT_EQ(result.values_size(), 0);
}

}  // namespace
}  // namespace muster::roles::coordinator
