// What a simulated pool computes again after a cancellation, a run with one vote, or a full disk.
#include <gmock/gmock.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/world/stand_in_long_text.h"
#include "sim/world/stand_in_tasks.h"
#include "sim/world/world.h"
#include "wire/envelope.h"
#include "wire/job_state.h"
#include "wire/results/item_marks.h"

namespace muster::sim {
namespace {

// The parameter is the end of the model's name, which selects the kind of request.
class RepeatedJob : public testing::TestWithParam<const char*>, private Observer {
 protected:
  static constexpr int kItems = 4;

  RepeatedJob() {
    world_.freeze = stand_in_tasks;
    world_.lines.to_client = [this](const std::string&, const pb::Envelope& envelope) {
      told_ += envelope.job_update().row().reason();
    };
    world_.start(world_.add("server", pb::ROLE_FLAG_UNSPECIFIED));
    coordinator_ = &world_.add("c", pb::ROLE_FLAG_COORDINATOR);
    world_.start(*coordinator_);
    store_ = &world_.add("store", pb::ROLE_FLAG_STORAGE);
    world_.start(*store_);
    first_ = &join("first", "lab");
  }
  Node& join(const std::string& name, const std::string& owner) {
    Node& node = world_.add(name, pb::ROLE_FLAG_COMPUTE);
    node.owner = owner;
    node.engine.model_class = {.name = "exact"};
    node.engine.per_item = seconds(10);
    world_.start(node);
    pass(seconds(20));
    return node;
  }
  void pass(Duration time) { world_.agenda.run_until(world_.now() + time); }
  template <typename Condition>
  void pass_until(const Condition& holds) {
    for (int i = 0; i < 5000 && !holds(); ++i) pass(seconds(1));
    ASSERT_TRUE(holds()) << told_;
  }

  // The new run may reuse what the previous one has committed.
  void submit(uint32_t votes) {
    earlier_ = committed();
    world_.reusable = roles::ReusableAnswers(earlier_);
    granted_.clear();
    pb::Envelope envelope = wire::envelope_to_server();
    pb::JobRequest& request = *envelope.mutable_submit()->mutable_request();
    request.set_model(std::string("ORG/m") + GetParam());
    request.add_tasks("tinyMMLU");
    request.set_limit(kItems);
    request.set_redundancy(votes);
    request.set_quorum_wait_ms(30'000);
    world_.lines.ask_server("call", envelope);
    pass(seconds(1));
    for (const auto& [id, row] : world_.server().database.rows) {
      if (row.request().redundancy() == votes) job_ = id;
    }
    envelope.mutable_watch()->set_job(job_);
    envelope.mutable_watch()->set_takes_changes(true);
    world_.lines.ask_server("call", envelope);
  }
  const pb::JobRow& row() { return world_.server().database.rows.at(job_); }
  pb::TaskResult finish() {
    pass_until([&] { return wire::is_over(row().state()); });
    EXPECT_EQ(row().state(), pb::JOB_STATE_DONE) << row().reason();
    return row().result().tasks().empty() ? pb::TaskResult() : row().result().tasks(0);
  }
  std::vector<roles::ReusableAnswer> committed() {
    std::vector<roles::ReusableAnswer> answers;
    for (const auto& [key, chunk] : world_.server().database.items) {
      if (std::get<0>(key) != job_ || std::get<1>(key) != row().run()) continue;
      for (int i = 0; i < chunk.results_size(); ++i) {
        if (!wire::is_settled(chunk.results(i).marks())) continue;
        answers.push_back({chunk.first() + static_cast<uint32_t>(i), chunk.results(i)});
      }
    }
    return answers;
  }
  // Each item has its earlier answer, the earlier vote, and one vote of `checker`.
  void expect_checked_by(const Node& checker) {
    EXPECT_EQ(finish().least_votes(), 2U);
    for (const auto& [index, result] : committed()) {
      EXPECT_TRUE(result.responses(0).SerializeAsString() ==
                  earlier_.at(index).result.responses(0).SerializeAsString());
      ASSERT_EQ(result.votes_size(), 2);
      for (const pb::ItemVote& vote : result.votes()) {
        EXPECT_TRUE(vote.agrees());
        EXPECT_EQ(vote.machine(), vote.reused() ? first_->machine : checker.machine);
      }
    }
  }

  void on_send(const Node& from, const pb::Envelope& envelope) override {
    if (&from != coordinator_) return;
    for (const pb::ItemRequests& item : envelope.grant().items()) {
      granted_.emplace(envelope.to().machine(), item.item());
    }
  }

  World world_{1, *this};
  Node *coordinator_ = nullptr, *store_ = nullptr, *first_ = nullptr;
  std::vector<roles::ReusableAnswer> earlier_;
  std::string job_, told_;
  std::set<std::pair<std::string, uint32_t>> granted_;  // Machine and segment, since submit().
};

INSTANTIATE_TEST_SUITE_P(Kinds, RepeatedJob, testing::Values("", kLongTextModel));

TEST_P(RepeatedJob, ComputesOnlyWhatACancelledRunLeft) {
  submit(1);
  pass_until([&] { return !committed().empty(); });
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_cancel_job()->set_job(job_);
  world_.lines.ask_server("call", envelope);
  pass(seconds(1));
  ASSERT_EQ(row().state(), pb::JOB_STATE_CANCELLED);
  submit(1);
  EXPECT_EQ(finish().reused(), std::ssize(earlier_));
}

TEST_P(RepeatedJob, TakesOneMoreVoteFromAnotherOwner) {
  submit(1);
  finish();
  const size_t once = granted_.size();
  join("sibling", "lab");
  const Node& checker = join("checker", "other lab");
  submit(2);
  expect_checked_by(checker);
  EXPECT_EQ(granted_.size(), once);
}

TEST_P(RepeatedJob, KeepsItsFirstVotesThroughATakeover) {
  submit(1);
  finish();
  world_.kill(*first_);
  const Node& checker = join("checker", "lab");
  submit(2);
  pass_until([&] { return !committed().empty(); });
  world_.kill(*coordinator_);
  world_.start(*coordinator_);
  expect_checked_by(checker);
  EXPECT_GT(row().assignments_size(), 1);
}

TEST_P(RepeatedJob, GoesOnFromTheDatabaseWhenItLosesItsStoreAndItsCoordinator) {
  join("second", "other lab");
  for (const uint32_t votes : {2U, 1U}) {
    submit(votes);
    pass(seconds(*GetParam() == '\0' ? 29 : 59));
    const auto stored = world_.stored_answers(row());
    ASSERT_FALSE(stored.empty());
    std::set<std::pair<std::string, uint32_t>> answered;
    for (const auto& [item, result] : stored) {
      for (const pb::OpenVotes& part : result.open_votes()) {
        for (const pb::StoredVote& vote : part.votes())
          answered.emplace(vote.machine(), item + part.segment() * kItems);
      }
      for (const pb::ItemVote& vote : result.votes()) answered.emplace(vote.machine(), item);
    }
    world_.kill(*store_);
    store_->records.wipe("store " + std::to_string(votes));
    world_.kill(*coordinator_);
    granted_.clear();
    world_.start(*store_);
    world_.start(*coordinator_);
    EXPECT_EQ(finish().least_votes(), votes);
    for (const auto& vote : answered) EXPECT_FALSE(granted_.contains(vote)) << vote.second;
    world_.server().database.items.clear();
    world_.server().database.open_votes.clear();
  }
}

TEST_P(RepeatedJob, LetsNoMachineConfirmItself) {
  submit(1);
  finish();
  submit(2);
  EXPECT_EQ(finish().items_below(), kItems);
  EXPECT_TRUE(granted_.empty());
}

TEST_P(RepeatedJob, DropsAWrongFirstVote) {
  first_->engine.lie = *GetParam() == '\0' ? "lie" : kSwapsTokens;
  submit(1);
  finish();
  first_->engine.lie.clear();
  join("checker", "other lab");
  submit(2);
  EXPECT_EQ(finish().least_votes(), 2U);
  int corrected = 0;
  for (const auto& [index, result] : committed()) {
    corrected += result.responses(0).loglikelihood() !=
                 earlier_.at(index).result.responses(0).loglikelihood();
  }
  EXPECT_GT(corrected, 0);
}

TEST_P(RepeatedJob, IsNotConfirmedByAGuess) {
  submit(1);
  finish();
  world_.kill(*first_);
  join("checker", "other lab").engine.lie = *GetParam() == '\0' ? "lie" : kGuessesLogprobs;
  submit(2);
  pass_until([&] { return wire::is_over(row().state()); });
  EXPECT_EQ(row().state(), pb::JOB_STATE_FAILED);
}

TEST_P(RepeatedJob, IsNotNeededAfterAFullDatabase) {
  submit(1);
  pass_until([&] { return !granted_.empty(); });
  world_.server().disk.full = true;
  pass(seconds(600));
  EXPECT_THAT(told_, testing::ContainsRegex("database cannot be written.*no space left"));
  world_.kill(*first_);
  world_.server().disk.full = false;
  finish();
  EXPECT_EQ(std::ssize(committed()), kItems);
}

TEST_P(RepeatedJob, IsNotNeededAfterTheOnlyStoreWasFull) {
  submit(1);
  pass_until([&] { return !committed().empty(); });
  store_->disk.full = true;
  pass(seconds(600));
  EXPECT_THAT(told_, testing::ContainsRegex("no storage node can write.*no space left"));
  store_->disk.full = false;
  finish();
  EXPECT_EQ(std::ssize(committed()), kItems);
}

}  // namespace
}  // namespace muster::sim
