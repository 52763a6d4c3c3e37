// What becomes of votes in a simulated pool when only the database has them, or when their machine
// is removed.
#include <gmock/gmock.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "roles/reusable_answers.h"
#include "sim/world/stand_in_long_text.h"
#include "sim/world/stand_in_tasks.h"
#include "sim/world/world.h"
#include "wire/envelope.h"
#include "wire/job_state.h"
#include "wire/pb.h"
#include "wire/results/notes.h"

namespace muster::sim {
namespace {

using testing::HasSubstr;

// The parameter is the end of the model's name, which selects the kind of request.
class StoredVotes : public testing::TestWithParam<std::string>, private Observer {
 protected:
  StoredVotes() {
    world_.freeze = stand_in_tasks;
    world_.lines.to_client = [](const std::string&, const pb::Envelope&) {};
    world_.start(world_.add("server", pb::ROLE_FLAG_UNSPECIFIED));
    world_.start(world_.add("c", pb::ROLE_FLAG_COORDINATOR));
    world_.start(world_.add("store", pb::ROLE_FLAG_STORAGE));
  }
  Node& join(const std::string& name, const std::string& owner, bool is_faulty = false) {
    Node& node = world_.add(name, pb::ROLE_FLAG_COMPUTE);
    node.owner = owner;
    node.engine.model_class = {.name = "exact"};
    if (is_faulty) node.engine.lie = "lie";
    world_.start(node);
    return node;
  }
  void pass(Duration time) { world_.agenda.run_until(world_.now() + time); }
  void ask(const pb::Envelope& envelope) {
    world_.lines.ask_server("call", envelope);
    pass(seconds(1));
  }
  void submit(bool is_trusted_alone = false) {
    pass(seconds(20));
    pb::Envelope envelope = wire::envelope_to_server();
    pb::JobRequest& request = *envelope.mutable_submit()->mutable_request();
    request.set_model("ORG/m" + GetParam());
    request.add_tasks("tinyMMLU");
    request.set_limit(static_cast<uint32_t>(items_));
    request.set_redundancy(2);
    request.set_trusted_alone(is_trusted_alone);
    request.set_quorum_wait_ms(600'000);
    ask(envelope);
  }
  const pb::JobRow& row() { return world_.server().database.rows.begin()->second; }
  const pb::MachineRow& standing(const Node& node) {
    return world_.server().database.machines[node.machine];
  }
  void await_first_votes() {
    pass(seconds(300));
    ASSERT_FALSE(wire::is_over(row().state()));
    ASSERT_EQ(std::ssize(world_.stored_answers(row())), items_);
  }
  void lose_records_and_coordinator() {
    Node& store = world_.node("store");
    world_.kill(store);
    store.records.wipe("store " + std::to_string(++losses_));
    world_.kill(world_.node("c"));
    world_.start(store);
    world_.start(world_.node("c"));
  }
  void cancel_and_submit_again() {
    std::vector<roles::ReusableAnswer> answers;
    for (auto& [item, result] : world_.stored_answers(row())) {
      result.clear_at_ms();
      answers.push_back({item, std::move(result)});
    }
    world_.reusable = roles::ReusableAnswers(answers);
    pb::Envelope envelope = wire::envelope_to_server();
    envelope.mutable_cancel_job()->set_job(row().job());
    ask(envelope);
    submit();
  }
  pb::JobState finish() {
    for (int i = 0; i < 500 && !wire::is_over(row().state()); ++i) pass(seconds(10));
    return row().state();
  }
  const pb::TaskResult& task() { return row().result().tasks(0); }
  // The items whose answer has no agreeing vote of any of these machines.
  int count_unsupported(const std::vector<const Node*>& machines) {
    int unsupported = items_;
    for (const auto& [item, result] : world_.server().database.answers_of(row())) {
      bool is_supported = false;
      for (const pb::ItemVote& vote : result->votes()) {
        for (const Node* node : machines)
          is_supported |= vote.agrees() && vote.machine() == node->machine;
      }
      unsupported -= is_supported ? 1 : 0;
    }
    return unsupported;
  }

  int items_ = 12;
  World world_{1, *this};
  std::map<std::string, int> granted_;                          // Items, by machine.
  std::map<std::pair<std::string, uint32_t>, int> sent_texts_;  // By item and segment.

 private:
  void on_send(const Node& from, const pb::Envelope& envelope) override {
    if (from.name != "c") return;
    granted_[envelope.to().machine()] += envelope.grant().items_size();
    for (const pb::OpenVotes& part : envelope.commit_votes().parts()) {
      if (!part.texts().empty()) ++sent_texts_[{part.request_digest(), part.segment()}];
    }
  }

  int losses_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Kinds, StoredVotes, testing::Values("", kGeneratingModel));

// For pools without a faulty machine.
class StoredVotesThatAgree : public StoredVotes {};
INSTANTIATE_TEST_SUITE_P(Kinds, StoredVotesThatAgree, testing::Values("", kLongTextModel));

TEST_P(StoredVotesThatAgree, CostNoFurtherVoteWithoutADisagreement) {
  Node& first = join("first", "ann");
  submit();
  await_first_votes();
  const int once = granted_[first.machine];
  lose_records_and_coordinator();
  const Node& second = join("second", "bob");
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_EQ(task().least_votes(), 2U);
  EXPECT_EQ(granted_[first.machine], once);
  EXPECT_EQ(granted_[second.machine], once);
  EXPECT_EQ(sent_texts_.empty(), GetParam().empty());
  for (const auto& [segment, times] : sent_texts_)
    EXPECT_LE(times, 2) << "once by each coordinator";
}

TEST_P(StoredVotes, ChecksCatchAFaultyTrustedMachineAfterATakeover) {
  Node& faulty = join("faulty", "ann", true);
  pass(seconds(5));
  pb::Envelope trust = wire::envelope_to_server();
  trust.mutable_trust_machine()->set_machine(faulty.machine);
  trust.mutable_trust_machine()->set_trusted(true);
  ask(trust);
  items_ = 100;
  faulty.engine.max_texts = 1;
  submit(/*is_trusted_alone=*/true);
  while (!wire::is_over(row().state()) && world_.stored_answers(row()).size() < 70)
    pass(seconds(1));
  ASSERT_FALSE(wire::is_over(row().state()));
  world_.kill(faulty);
  lose_records_and_coordinator();
  Node& slow = join("slow", "cat");
  slow.engine.per_item = seconds(40);
  const std::vector<const Node*> honest = {&slow, &join("second", "bob")};
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_EQ(count_unsupported(honest), 0);
  EXPECT_GT(standing(faulty).charges_size(), 0);
}

TEST_P(StoredVotes, AContradictionWithoutAThirdMachineFailsTheJob) {
  Node& first = join("first", "ann");
  submit();
  await_first_votes();
  world_.kill(first);
  lose_records_and_coordinator();
  join("faulty", "bob", true);
  EXPECT_EQ(finish(), pb::JOB_STATE_FAILED);
  EXPECT_EQ(standing(first).charges_size(), 0);
}

TEST_P(StoredVotes, ADisputeOutlastsItsRecords) {
  Node& first = join("first", "ann");
  submit();
  await_first_votes();
  world_.kill(first);
  Node& faulty = join("faulty", "bob", true);
  pass(seconds(120));
  world_.kill(faulty);
  lose_records_and_coordinator();
  const Node& third = join("third", "cat");
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_EQ(count_unsupported({&third}), 0);
  EXPECT_GT(standing(faulty).charges_size(), 0);
}

TEST_P(StoredVotes, AnotherRunsVoteIsOutvotedWithANoteAndWithoutACharge) {
  Node& first = join("first", "ann");
  submit();
  await_first_votes();
  world_.kill(first);
  cancel_and_submit_again();
  pass(seconds(700));
  join("faulty", "bob", true);
  join("sibling", "bob", true);
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_THAT(wire::whole_note(task()), HasSubstr("outvoted another owner"));
  EXPECT_EQ(standing(first).charges_size(), 0);
}

TEST_P(StoredVotes, AMachineReplacesItsVoteOfAnotherRun) {
  Node& first = join("first", "ann", true);
  submit();
  await_first_votes();
  first.engine.lie.clear();
  cancel_and_submit_again();
  const Node& second = join("second", "bob");
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_EQ(task().least_votes(), 2U);
  EXPECT_EQ(count_unsupported({&first}) + count_unsupported({&second}), 0);
  EXPECT_EQ(standing(first).charges_size(), 0);
}

TEST_P(StoredVotesThatAgree, AgreementWithAnotherRunsVoteEarnsNoTrust) {
  join("first", "ann");
  submit();
  await_first_votes();
  cancel_and_submit_again();
  const Node& second = join("second", "bob");
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_EQ(task().least_votes(), 2U);
  EXPECT_EQ(standing(second).agreed(), 0U);
}

TEST_P(StoredVotes, ThoseOfARemovedMachineStopCountingAtOnce) {
  const Node& first = join("first", "ann");
  submit();
  await_first_votes();
  pb::Envelope remove = wire::envelope_to_server();
  remove.mutable_remove_machine()->set_machine(first.machine);
  ask(remove);
  const Node &second = join("second", "bob"), &third = join("third", "cat");
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_EQ(count_unsupported({&second}) + count_unsupported({&third}), 0);
  EXPECT_EQ(count_unsupported({&first}), items_);
}

TEST_P(StoredVotes, APardonAndATakeoverRestoreNoVoteFromTheRecords) {
  Node& first = join("first", "ann");
  submit();
  await_first_votes();
  pb::Envelope call = wire::envelope_to_server();
  call.mutable_remove_machine()->set_machine(first.machine);
  ask(call);
  world_.kill(first);
  call.mutable_pardon()->set_machine(first.machine);
  ask(call);
  world_.kill(world_.node("c"));
  world_.start(world_.node("c"));
  join("second", "bob");
  join("third", "cat");
  ASSERT_EQ(finish(), pb::JOB_STATE_DONE);
  EXPECT_EQ(count_unsupported({&first}), items_);
}

}  // namespace
}  // namespace muster::sim
