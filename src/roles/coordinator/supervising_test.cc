#include "roles/coordinator/supervising.h"

#include "roles/coordinator/scheduling/lease_draft.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "roles/coordinator/state/situation_stage.h"
#include "wire/bounds.h"
#include "wire/records/no_keys.h"

namespace muster::roles::coordinator {
namespace {

// Two items, of a run that this coordinator alone has had.
class SupervisingTest : public SituationStage {
 protected:
  explicit SupervisingTest(size_t count = 2, uint32_t max_tokens = 0)
      : SituationStage({.items = count, .max_tokens = max_tokens}) {
    pb::Assignment& mine = *assignments.Add();
    mine.set_epoch(key.epoch());
    mine.set_coordinator(machine_id(keys.public_key()));
  }
  void lend(const std::vector<std::string>& names) {
    pb::Lend lend;
    for (const std::string& name : names) lend.add_loans()->set_machine(name);
    supervising.on_lend(now, lend, effects);
  }
  // Why the item has failed; empty if it has not.
  std::string fails(const std::string& machine, const LeaseId& id, uint32_t item,
                    bool users_fault = false, const std::vector<uint32_t>& unanswered = {}) {
    pb::LeaseFailed failed;
    *failed.mutable_lease() = to_message(id);
    failed.set_item(item);
    failed.set_users_fault(users_fault);
    failed.set_message("too long");
    failed.mutable_unanswered()->Add(unanswered.begin(), unanswered.end());
    supervising.on_lease_failed(now, machine, failed, effects);
    return items[item].has_failed ? items[item].last_failure : "";
  }
  // It has the model, and says so much of it.
  void says(const std::string& machine, const std::string& note) {
    pb::Ready ready;
    ready.set_numeric_class("A");
    ready.set_note(note);
    supervising.on_ready(now, machine, ready, effects);
  }
  // What machines said since it was last asked, and what does not count.
  std::vector<std::string> refusals() {
    Effects told;
    now += kRepeatEvery;
    supervising.tell_refusals(now, told);
    std::vector<std::string> refusals;
    for (const Send& send : told.send) {
      for (const auto& refusal : send.envelope.refusals().refusals()) {
        refusals.push_back(refusal.what());
      }
    }
    return refusals;
  }

  NoKeys keys;
  Rng rng{1};
  Journal journal{key, keys};
  Leasing leasing{key, keys, items, leases, machines, rng};
  Settling settling{key,
                    setting.redundancy,
                    setting.lone_voters,
                    {items, leases, machines, owners, standings, journal, leasing}};
  Failing failing{setting.redundancy, seconds(30), situation(), settling};
  ItemFailures item_failures{key, seconds(30), situation(), items, settling};
  Grants grants{keys};
  Report report;
  Assignments assignments;
  Supervising supervising{key,
                          assignments,
                          {items, leases, machines, leasing, owners, standings, settling, journal,
                           grants, failing, item_failures, report}};
};

using Refusals = std::vector<std::string>;

TEST_F(SupervisingTest, ProgressIsThatOfOnesOwnLease) {
  ready({"a1", "b1"});
  const LeaseId id = hold("a1", {0});
  const Instant deadline = leases.find(id)->deadline;
  now += seconds(5);
  pb::Progress progress;
  *progress.mutable_lease() = to_message(id);
  supervising.on_progress(now, "b1", progress);
  EXPECT_EQ(leases.find(id)->deadline, deadline);
  supervising.on_progress(now, "a1", progress);
  EXPECT_EQ(leases.find(id)->deadline, deadline + seconds(5));
  EXPECT_EQ(refusals(), Refusals{"it reported progress on another machine's lease"});
  const LeaseId second = hold("a1", {1});
  *progress.add_more_leases() = to_message(second);
  now += seconds(1);
  supervising.on_progress(now, "a1", progress);
  EXPECT_EQ(leases.find(second)->deadline, now + Lease::kWithoutProgress);
}

TEST_F(SupervisingTest, NamesEachSlowLinkOnce) {
  ready({"a1", "b1"});
  pb::Progress receiving, storing;
  *receiving.mutable_lease() = to_message(hold("a1", {0}));
  receiving.set_is_receiving(true);
  storing.set_slow_link_bytes_per_s(32 << 10);
  const auto events_after = [&](const std::string& machine, const pb::Progress& progress) {
    now += Report::kSaidFor;
    supervising.on_progress(now, machine, progress);
    pb::JobProgress said;
    report.add_events(now, said);
    return said.events().empty() ? "" : said.events(0).machine() + " " + said.events(0).text();
  };
  EXPECT_EQ(events_after("a1", receiving), "");
  EXPECT_EQ(events_after("a1", receiving),
            "a1 has a link that is too slow for this job: a prompt takes over 10 s to arrive");
  EXPECT_EQ(events_after("b1", storing),
            "b1 has a link that is too slow for this job: answers reach a storage node at less "
            "than 32 KiB/s");
  EXPECT_EQ(events_after("b1", storing), "");
  EXPECT_EQ(events_after("stranger", storing), "");
}

TEST_F(SupervisingTest, AFailureIsOfAnItemOfOnesOwnLease) {
  ready({"a1", "b1"});
  const LeaseId id = hold("a1", {0});
  EXPECT_EQ(fails("b1", id, 0), "");
  EXPECT_EQ(fails("a1", id, 1), "");
  EXPECT_NE(leases.find(id), nullptr);
  EXPECT_EQ(refusals(), Refusals{"it reported a failure of another machine's lease"});
  EXPECT_EQ(fails("a1", id, 0), "");
  EXPECT_EQ(leases.find(id), nullptr);
  EXPECT_EQ(items[0].failures.size(), 1u);
}

TEST_F(SupervisingTest, WhoFailsTwiceOnAnItemAloneIsExcludedFromIt) {
  ready({"a1"});
  fails("a1", hold("a1", {0, 1}), 0);
  fails("a1", hold("a1", {0}), 0);
  EXPECT_FALSE(items[0].excludes("a1")) << "in a list it may have been another item";
  fails("a1", hold("a1", {0}), 0);
  EXPECT_TRUE(items[0].excludes("a1"));
  EXPECT_NE(item_failures.waiting_reason(), "") << "the job waits for another machine";
}

TEST_F(SupervisingTest, TwoMachinesThatBlameTheItemFailItWithoutAPause) {
  ready({"a1", "b1"});
  EXPECT_EQ(fails("a1", hold("a1", {0}), 0, true), "");
  EXPECT_EQ(fails("b1", hold("b1", {0}), 0, true), "too long");
  EXPECT_TRUE(machines.is_reliable("a1") && machines.is_reliable("b1"));
}

TEST_F(SupervisingTest, AFailedLeaseKeepsTheItemsThatWereAnswered) {
  ready({"a1"});
  const LeaseId id = hold("a1", {0, 1});
  fails("a1", id, 1, true, {1});
  EXPECT_EQ(leases.find(id)->items, std::vector<uint32_t>{0});
  fails("a1", id, 0, true, {0});
  EXPECT_TRUE(leases.empty());
}

class CrashedBatchTest : public SupervisingTest {
 protected:
  CrashedBatchTest() : SupervisingTest(8, 2048) {}
  // How many items a new lease takes, from `first` on.
  size_t batch_from(uint32_t first) {
    TextBatch batch = plan_batches(situation(), now).at("a1");
    TextDraft draft(batch, "a1", now);
    for (uint32_t i = first; i < items.size(); ++i) draft.add(items[i], items.size());
    const auto lease = std::move(draft).finish();
    return lease ? lease->items.size() : 0;
  }
  LeaseId generate(const std::vector<uint32_t>& indices) {
    Lease lease{.machine = "a1", .granted = now, .deadline = now + Lease::kWithoutProgress};
    for (const uint32_t i : indices) lease.add(items[i]);
    return leases.add(lease);
  }
  [[nodiscard]] size_t limit() const {
    return machines.speeds.known().at("a1").batch_limit.texts();
  }
};

TEST_F(CrashedBatchTest, IsHalvedAndNothingJoinsTheNamedItem) {
  ready({"a1"});
  EXPECT_EQ(batch_from(0), 8u);
  fails("a1", generate({0, 1, 2, 3, 4, 5, 6, 7}), 0);
  EXPECT_EQ(batch_from(1), 4u);
  generate({0});
  EXPECT_EQ(batch_from(1), 0u);
}

TEST_F(CrashedBatchTest, LimitsTheMachineUntilAnItemFailsAlone) {
  ready({"a1"});
  const LeaseId first = generate({0, 1, 2, 3}), second = generate({4, 5, 6, 7});
  fails("a1", first, 0);
  fails("a1", second, 4);
  EXPECT_EQ(limit(), 4u) << "one crash ends both leases";
  now += seconds(10);
  fails("a1", generate({0}), 0);
  EXPECT_GT(limit(), kMaxEngineTexts);
}

TEST_F(CrashedBatchTest, ASecondCrashInARowWithdrawsTheLatestLeases) {
  ready({"a1"});
  std::vector<LeaseId> ids;
  for (uint32_t i = 0; i < 8; ++i) ids.push_back(generate({i}));
  fails("a1", ids[0], 0);
  EXPECT_EQ(leases.texts(), 7u);
  now += seconds(10);
  fails("a1", ids[1], 1);
  EXPECT_EQ(leases.of("a1"), (std::set{ids[2], ids[3]}));
}

TEST_F(CrashedBatchTest, LeasesThatWereGrantedDuringAStallExpireAsOneFailure) {
  ready({"a1"});
  generate({0, 1, 2, 3});
  now += seconds(9);
  generate({4, 5, 6, 7});
  for (const int passed : {1, 9}) {
    now += seconds(passed);
    supervising.expire_leases(now, effects);
  }
  EXPECT_TRUE(leases.empty());
  EXPECT_EQ(machines.find("a1")->failures, 1);
  EXPECT_EQ(limit(), 4u);
}

TEST_F(SupervisingTest, WhoTakesLeasesAndAnswersNoneIsGivenBack) {
  ready({"a1"});
  for ([[maybe_unused]] int times : {1, 2, 3}) {
    EXPECT_EQ(machines.find("a1")->unable, "");
    hold("a1", {0});
    now += Lease::kWithoutProgress;
    supervising.expire_leases(now, effects);
    EXPECT_TRUE(leases.empty());
  }
  EXPECT_EQ(machines.find("a1")->unable, "accepts leases but returns no answers");
}

TEST_F(SupervisingTest, AMachineThatYieldsToItsOwnerNeverFailsTheJob) {
  arrive({"a1"});
  const auto lose_lease = [&](const std::string& report) {
    says("a1", "");
    hold("a1", {0});
    machines.on_preparing(now, "a1", report, Cause::kYielding);
    now += seconds(600);
    supervising.expire_leases(now, effects);
  };
  for (int lease = 0; lease < 10; ++lease) lose_lease("busy");
  EXPECT_EQ(machines.find("a1")->unable, "busy");
  EXPECT_EQ(nobody_has_the_model(situation()), nullptr);
  lose_lease("");
  EXPECT_NE(nobody_has_the_model(situation()), nullptr) << "an earlier report excuses nothing";
}

TEST_F(SupervisingTest, AMachineThatIsGoneMayBeBackWithItsLease) {
  lend({"a1"});
  const LeaseId id = hold("a1", {0});
  lend({});
  EXPECT_EQ(machines.find("a1"), nullptr);
  EXPECT_EQ(leases.find(id), nullptr);
  EXPECT_TRUE(leases.is_awaited("a1", 0));
  EXPECT_TRUE(owners.may_come("a1"));
}

TEST_F(SupervisingTest, WhatMachinesSayOfTheModelIsNotedOnceByWhoseWordItIs) {
  arrive({"a1", "b1", "c1", "d1"});
  says("a1", "");
  says("b1", "odd");
  says("c1", "odd");
  says("d1", "\x1b[2J" + std::string(1000, 'x'));
  machines.ask_again("d1");
  says("d1", "and another word");
  pb::JobProgress told;
  report.add_events(now, told);
  ASSERT_EQ(told.events_size(), 2);
  EXPECT_EQ(told.events(0).machine(), "b1");
  EXPECT_EQ(told.events(0).text(), "reports about the model: odd");
  EXPECT_EQ(told.events(1).machine(), "d1");
  EXPECT_EQ(told.events(1).text().find('\x1b'), std::string::npos);
  EXPECT_LT(told.events(1).text().size(), 400u);
}

TEST_F(SupervisingTest, ALeaseFromBeforeGoesOnWithWhomItWasGrantedTo) {
  arrive({"a1", "b1"});
  pb::GrantTerms terms;
  terms.set_lease(7);
  terms.set_machine("a1");
  terms.add_items(0);
  pb::Ready says;
  says.set_numeric_class("A");
  pb::HeldLease& held = *says.add_leases();
  *held.mutable_terms() = sign_grant(key, terms, keys);
  held.add_items(0);
  supervising.on_ready(now, "b1", says, effects);
  EXPECT_TRUE(leases.empty());
  EXPECT_EQ(refusals(), Refusals{"it claims another machine's lease"});
  supervising.on_ready(now, "a1", says, effects);
  EXPECT_NE(leases.find({key.epoch(), 7}), nullptr);
}

TEST_F(SupervisingTest, NativeOnlyMachinesCannotFailAJobThatTransformersMayRun) {
  pb::Lend lend;
  for (const char* name : {"a1", "b1"}) {
    pb::Loan& loan = *lend.add_loans();
    loan.set_machine(name);
  }
  pb::Unable unable;
  unable.mutable_failure()->set_code("unsupported");
  unable.mutable_failure()->set_message("byte_fallback is not implemented");
  for (const bool has_transformers : {true, false}) {
    for (pb::Loan& loan : *lend.mutable_loans()) loan.set_has_abler_peer(has_transformers);
    supervising.on_lend(now, lend, effects);
    EXPECT_FALSE(supervising.on_unable(now, "a1", unable, effects));
    EXPECT_EQ(supervising.on_unable(now, "b1", unable, effects).has_value(), !has_transformers);
  }
}

class SmallCacheTest : public SupervisingTest {
 protected:
  SmallCacheTest() : SupervisingTest(4, 9000) {}
  void has_room(const std::string& machine, uint64_t tokens) {
    pb::TextCapacity capacity;
    capacity.set_texts(8);
    capacity.set_cache_tokens(tokens);
    machines.speeds.note_capacity(machine, capacity);
  }
};

TEST_F(SmallCacheTest, TwoSmallMachinesLeaveATextToALargerOne) {
  ready({"a1", "b1", "c1", "d1"});
  for (const char* small : {"a1", "b1"}) has_room(small, 4100);
  for (const char* large : {"c1", "d1"}) has_room(large, 50'000);
  for (const char* machine : {"a1", "b1", "c1"})
    EXPECT_EQ(fails(machine, hold(machine, {0}), 0, true), "") << machine;
  EXPECT_EQ(fails("d1", hold("d1", {0}), 0, true), "too long");
}

TEST_F(SmallCacheTest, ASmallMachineIsNotBlamedForTextsThatOthersAnswer) {
  ready({"a1", "b1", "c1"});
  has_room("a1", 4100);
  has_room("b1", 1);
  for (uint32_t i = 0; i < 3; ++i) {
    vote(i, "c1");
    for (const char* machine : {"a1", "b1"}) fails(machine, hold(machine, {i}), i, true);
  }
  supervising.prepare_machines(now, effects);
  EXPECT_TRUE(machines.may_serve("a1") && machines.is_reliable("a1"));
  EXPECT_FALSE(machines.may_serve("b1"));
}

class BrokenMachineTest : public SupervisingTest {
 protected:
  BrokenMachineTest() : SupervisingTest(3) {}
};

TEST_F(BrokenMachineTest, IsSetAsideOnceOthersHaveAnsweredThreeItemsThatItFailed) {
  ready({"a1", "b1"});
  for (uint32_t i = 0; i < 3; ++i) fails("a1", hold("a1", {i}), i);
  for (uint32_t i = 0; i < 3; ++i) {
    supervising.prepare_machines(now, effects);
    EXPECT_TRUE(machines.may_serve("a1")) << "the items may be at fault";
    vote(i, "b1");
  }
  supervising.prepare_machines(now, effects);
  EXPECT_FALSE(machines.may_serve("a1"));
}

}  // namespace
}  // namespace muster::roles::coordinator
