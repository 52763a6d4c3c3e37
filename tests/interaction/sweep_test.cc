// Sweeps in a simulated pool: how often models are loaded, and how many jobs a coordinator holds.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/world/stand_in_tasks.h"
#include "sim/world/world.h"
#include "wire/envelope.h"
#include "wire/job_state.h"
#include "wire/pool_role.h"

namespace muster::sim {
namespace {

class SimulatedSweep : public testing::Test, private Observer {
 protected:
  static constexpr int kItems = 10, kLoadSeconds = 2;  // An item takes a second.

  // One worker for each entry.
  void start(const std::vector<std::string>& owners) {
    world_.freeze = stand_in_tasks;
    world_.freezing = seconds(1);
    world_.lines.weather = {.least_delay = milliseconds(2), .jitter = milliseconds(2)};
    world_.lines.to_client = [](const std::string&, const pb::Envelope&) {};
    world_.start(world_.add("server", pb::ROLE_FLAG_UNSPECIFIED));
    world_.start(world_.add("c", pb::ROLE_FLAG_COORDINATOR));
    for (size_t i = 0; i < owners.size(); ++i) {
      Node& node = world_.add("w" + std::to_string(i), pb::ROLE_FLAG_AUTO);
      node.owner = owners[i];
      node.engine.model_class = {.name = "exact"};
      node.engine.loading = seconds(kLoadSeconds);
      world_.start(node);
    }
    pass(seconds(20));
  }
  void pass(Duration time) { world_.agenda.run_until(world_.now() + time); }

  void submit(size_t checkpoints, uint32_t votes = 2, const std::string& name = "ORG/step",
              const std::string& researcher = "", uint32_t items = kItems) {
    for (size_t i = 0; i < checkpoints; ++i) {
      pb::Envelope envelope = wire::envelope_to_server();
      envelope.mutable_submit()->set_received_at_ms(static_cast<int64_t>(++submitted_));
      pb::JobRequest& request = *envelope.mutable_submit()->mutable_request();
      request.set_model(name + std::to_string(i));
      request.add_tasks("tinyMMLU");
      request.set_limit(items);
      request.set_redundancy(votes);
      if (!researcher.empty())
        *envelope.mutable_holder() = wire::make_holder(pb::POOL_ROLE_RESEARCHER, researcher);
      world_.lines.ask_server("researcher", envelope);
      pass(milliseconds(10));
    }
  }

  // Returns the simulated seconds until all jobs have ended.
  double finish() {
    const Instant begun = world_.now();
    while (ended_.size() < submitted_ && world_.agenda.run_next(begun + seconds(2000))) {
    }
    EXPECT_EQ(ended_.size(), submitted_);
    RecordProperty("loads", static_cast<int>(loads_));
    RecordProperty("most_assigned", static_cast<int>(most_assigned_));
    RecordProperty("seconds", static_cast<int>(to_seconds(world_.now() - begun)));
    return to_seconds(world_.now() - begun);
  }

  // The simulated seconds until one of the researcher's jobs is done.
  double await_job_of(const std::string& researcher) {
    const Instant begun = world_.now();
    const auto is_theirs = [&](const std::string& job) {
      return world_.server().database.rows.at(job).researcher() == researcher;
    };
    while (std::ranges::none_of(done_, is_theirs) && world_.now() < begun + seconds(2000))
      pass(milliseconds(100));
    return to_seconds(world_.now() - begun);
  }

  World world_{1, *this};
  size_t submitted_ = 0, loads_ = 0, most_assigned_ = 0;
  std::set<std::string> assigned_, ended_, done_;
  std::map<std::string, std::set<std::string>> groups_;  // Workers, by job.

 private:
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (!envelope.has_ready()) return;
    const std::string& job = envelope.ready().key().job();
    if (std::exchange(loaded_[node.name], job) != job) ++loads_;
    groups_[job].insert(node.name);
  }
  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveJob>(&change);
    if (save == nullptr) return;
    const pb::JobRow& row = save->row;
    if (!row.coordinator().empty()) assigned_.insert(row.job());
    most_assigned_ = std::max(most_assigned_, assigned_.size());
    if (!wire::is_over(row.state())) return;
    assigned_.erase(row.job());
    ended_.insert(row.job());
    if (row.state() == pb::JOB_STATE_DONE) done_.insert(row.job());
  }

  std::map<std::string, std::string> loaded_;  // Jobs, by worker.
};

// Machines that would otherwise idle add a few loads, however long the sweep is.
TEST_F(SimulatedSweep, LoadsEachCheckpointAboutOncePerVote) {
  start({"", "", "", ""});
  submit(8);
  EXPECT_LT(finish(), 1.25 * 4 * (kItems + kLoadSeconds));
  EXPECT_EQ(done_.size(), 8u);
  EXPECT_LE(loads_, 22u);
}

TEST_F(SimulatedSweep, ALongOneHasFewJobsAssignedAndChangingGroupsOfDistinctOwners) {
  start({"ann", "ann", "bob", "bob"});
  submit(20);
  EXPECT_LT(finish(), 1.25 * 10 * (kItems + kLoadSeconds));
  EXPECT_EQ(done_.size(), 20u);
  EXPECT_LE(loads_, 46u);
  EXPECT_LE(most_assigned_, 10u);
  std::set<std::set<std::string>> pairs;
  for (const auto& [job, group] : groups_) {
    if (group.size() == 2) pairs.insert(group);
  }
  EXPECT_EQ(pairs.size(), 4u);
  for (const auto& pair : pairs)
    EXPECT_NE(world_.node(*pair.begin()).owner, world_.node(*pair.rbegin()).owner);
}

TEST_F(SimulatedSweep, WithOneVoteNoMachineWaitsForAPartner) {
  start({"", "", ""});
  submit(10, 1);
  EXPECT_LT(finish(), 4 * (kItems + kLoadSeconds));
  EXPECT_LE(loads_, 14u);
}

TEST_F(SimulatedSweep, OnOneMachineAnotherResearcherWaitsForOneCheckpointAtMost) {
  start({""});
  submit(8, 1, "ORG/step", "ann");
  pass(seconds(5));
  submit(1, 1, "ORG/small", "bob", 4);
  await_job_of("bob");
  EXPECT_LE(done_.size(), 2U);
  finish();
  EXPECT_EQ(loads_, 9U);
}

TEST_F(SimulatedSweep, LongJobsOfMoreResearchersThanMachinesTakeTurnsWithFewLoads) {
  start({"", ""});
  for (const char* name : {"w0", "w1"}) world_.node(name).engine.per_item = seconds(4);
  for (const char* name : {"ann", "bob"}) submit(1, 1, std::string("ORG/") + name, name, 100);
  pass(seconds(10));
  submit(1, 1, "ORG/small", "cat", 4);
  EXPECT_LT(await_job_of("cat"), 100);
  submit(1, 1, "ORG/long", "dan", 100);
  const double machine_seconds = 2 * finish();
  EXPECT_EQ(done_.size(), 4U);
  EXPECT_LT(static_cast<double>(loads_ * kLoadSeconds), 0.1 * machine_seconds);
}

TEST_F(SimulatedSweep, OutlastsMissingModelsAndCrashes) {
  start({"", "", "", ""});
  submit(4, 2, "ORG/nobody-has");
  submit(10);
  for (const char* name : {"server", "c", "w3"}) {
    pass(seconds(12));
    world_.kill(world_.node(name));
    pass(seconds(1));
    world_.start(world_.node(name));
  }
  finish();
  EXPECT_EQ(done_.size(), 10u);
}

}  // namespace
}  // namespace muster::sim
