#include "roles/server/lending/suitability.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "roles/server/job_request.h"
#include "roles/server/lending/least_busy.h"
#include "roles/server/lending/lending.h"
#include "roles/server/state/pool_for_test.h"

namespace muster::roles::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
constexpr uint64_t kBillion = 1'000'000'000;

class SuitabilityTest : public testing::Test {
 protected:
  SuitabilityTest() {
    model.set_name("ORG/NAME");
    model.set_commit(std::string(40, 'a'));
    model.set_dtype("float32");
    model.set_parameters(kBillion / 10);
  }
  void join(const std::string& machine, const std::vector<std::string>& engines,
            uint64_t gigabytes = 8, const std::string& owner = "") {
    pb::Hello hello;
    hello.set_role_flag(pb::ROLE_FLAG_COMPUTE);
    hello.set_owner("claimed");
    hello.mutable_abilities()->set_memory_bytes(gigabytes * kBillion);
    for (const std::string& engine : engines)
      add_engine(*find_engine(engine), *hello.mutable_abilities());
    pb::Holder holder;
    holder.set_role(pb::POOL_ROLE_WORKER);
    holder.set_owner(owner);
    pool.nodes.join(PoolForTest::kStart, machine, hello, holder);
    pool.loans.join(machine, true);
  }
  std::vector<std::string> lent() {
    pool.commit("job", [&](pb::JobRow& row) { *row.mutable_model() = model; });
    pool.want("job", 10);
    std::vector<std::string> machines;
    for (const NextLoan& loan : next_loans(pool.situation())) machines.push_back(loan.machine);
    return machines;
  }
  void join_one_of_each() {
    join("native", {"native"}, 64, "Ada");
    join("small", {"native", "transformers"}, 4);
    join("large", {"native", "transformers"}, 16, "ben");
  }

  PoolForTest pool;
  pb::ModelPin model;
};

TEST_F(SuitabilityTest, ASmallJobGoesToEveryMachine) {
  join_one_of_each();
  EXPECT_THAT(lent(), ElementsAre("native", "small", "large"));
}

TEST_F(SuitabilityTest, AnotherArchitectureNeedsTheTransformersEngine) {
  join_one_of_each();
  model.set_native_obstacle("its model type is mamba");
  EXPECT_THAT(lent(), ElementsAre("small", "large"));
}

TEST_F(SuitabilityTest, AFamilyGoesOnlyToEnginesThatListIt) {
  join_one_of_each();
  pb::Hello hello;
  hello.set_role_flag(pb::ROLE_FLAG_COMPUTE);
  add_engine(kNativeEngine, *hello.mutable_abilities()).mutable_capabilities()->add_families("new");
  pool.nodes.join(PoolForTest::kStart, "later", hello);
  pool.loans.join("later", true);
  model.set_family("new");
  EXPECT_THAT(lent(), ElementsAre("small", "large", "later"));
}

TEST_F(SuitabilityTest, AnOptionNeedsTheTransformersEngine) {
  join_one_of_each();
  model.mutable_options()->set_prefix_token_id(1);
  EXPECT_THAT(lent(), ElementsAre("small", "large"));
}

TEST_F(SuitabilityTest, ALargeModelNeedsMemoryForTheEngineThatRunsIt) {
  join_one_of_each();
  model.set_parameters(5 * kBillion);
  model.set_bytes(10 * kBillion);
  model.set_dtype("bfloat16");
  EXPECT_THAT(lent(), ElementsAre("native", "large"));
}

// The coordinator does not fail a job on such a machine's refusal of the model.
TEST_F(SuitabilityTest, ALoanSaysWhetherAnotherMachineReadsMoreModels) {
  const auto outclassed = [&] {
    for (const std::string& machine : lent()) pool.loans.lend(machine, "job");
    const pb::Lend lend = lend_message(pool.situation(), pool.jobs.at("job").row);
    std::vector<std::string> machines;
    for (const pb::Loan& loan : lend.loans()) {
      if (loan.has_abler_peer()) machines.push_back(loan.machine());
    }
    return machines;
  };
  join("native", {"native"});
  EXPECT_THAT(outclassed(), ElementsAre());
  join("both", {"native", "transformers"});
  EXPECT_THAT(outclassed(), ElementsAre("native"));
}

TEST_F(SuitabilityTest, SharedWeightsGoToTheOwnersInTheCertificates) {
  join_one_of_each();
  model.mutable_shared()->add_owners("ada");
  model.mutable_shared()->add_owners("claimed");
  EXPECT_THAT(lent(), ElementsAre("native"));
}

TEST_F(SuitabilityTest, SaysWhyNobodyCanWithBothNumbers) {
  model.set_parameters(70 * kBillion);
  model.set_bytes(140 * kBillion);
  model.set_dtype("bfloat16");
  EXPECT_EQ(why_nobody_can(pool.situation(), model), "") << "no machine is connected";
  join("small", {"native", "transformers"}, 4);
  join("large", {"native", "transformers"}, 16);
  EXPECT_THAT(why_nobody_can(pool.situation(), model),
              HasSubstr("large, needs 155.0 GB of memory and has 16.0 GB"));
  EXPECT_TRUE(lent().empty());
  EXPECT_THAT(lend_message(pool.situation(), pool.jobs.at("job").row).nobody_can(),
              HasSubstr("155.0 GB"));
  join("huge", {"transformers"}, 200);
  EXPECT_EQ(why_nobody_can(pool.situation(), model), "");
}

TEST_F(SuitabilityTest, ACoordinatorNeedsLmEvalForItsJobsAndOneWithTheBundleComesFirst) {
  const auto add = [&](const std::string& machine, pb::Feature feature) {
    pb::Hello hello;
    hello.set_role_flag(pb::ROLE_FLAG_COORDINATOR);
    hello.mutable_capabilities()->add_features(feature);
    pool.nodes.join(PoolForTest::kStart, machine, hello);
  };
  add("a", pb::FEATURE_LM_EVAL);
  EXPECT_EQ(least_busy(pool.nodes, pool.standings, pool.jobs), "a");
  add("b", pb::FEATURE_BUNDLED_ROWS);
  EXPECT_EQ(least_busy(pool.nodes, pool.standings, pool.jobs), "b");
  EXPECT_EQ(least_busy(pool.nodes, pool.standings, pool.jobs, needs_of(pb::FEATURE_LM_EVAL)), "a");
}

TEST_F(SuitabilityTest, APinWithoutTheRequestedOptionsIsRefused) {
  pb::JobRequest request;
  EXPECT_TRUE(check_options_kept(request, model));
  request.mutable_options()->set_dtype("bfloat16");
  EXPECT_FALSE(check_options_kept(request, model));
  model.set_dtype("bfloat16");
  EXPECT_TRUE(check_options_kept(request, model));
  request.mutable_options()->mutable_adapter()->set_name("ORG/LORA");
  EXPECT_FALSE(check_options_kept(request, model));
  model.mutable_options()->mutable_adapter()->set_name("ORG/LORA");
  model.mutable_options()->mutable_adapter()->set_commit(std::string(40, 'b'));
  EXPECT_TRUE(check_options_kept(request, model));
}

TEST_F(SuitabilityTest, WhateverChangesAScoreChangesTheJobIdAndNothingElseDoes) {
  pb::JobRequest request;
  request.add_tasks("tinyMMLU");
  const std::string plain = *job_id(request, model);
  std::set<std::string> ids = {plain};
  const auto is_new = [&] { return ids.insert(*job_id(request, model)).second; };
  request.set_typed_name("typed");
  model.set_revision("step1000");
  model.set_native_obstacle("any");
  model.mutable_options();
  EXPECT_FALSE(is_new());
  pb::ModelOptions& options = *model.mutable_options();
  const std::vector<std::function<void()>> changes = {
      [&] { model.set_dtype("float16"); },
      [&] { options.set_max_length(512); },
      [&] { options.set_add_bos_token(false); },
      [&] { options.set_add_bos_token(true); },
      [&] { options.set_subfolder("a"); },
      [&] { options.set_gguf_file("a.gguf"); },
      [&] { options.mutable_tokenizer()->set_commit("1"); },
      [&] { options.mutable_adapter()->set_commit("1"); },
      [&] { model.mutable_shared(); },
      [&] { model.mutable_shared()->add_owners("ada"); }};
  for (size_t i = 0; i < changes.size(); ++i) {
    changes[i]();
    EXPECT_TRUE(is_new()) << i;
  }
}

// The expected id is the one that the server of release 1 gave this request.
TEST_F(SuitabilityTest, AJobOfRelease1KeepsItsId) {
  pb::JobRequest request;
  request.add_tasks("tinyHellaswag");
  request.set_limit(2);
  request.set_redundancy(2);
  request.set_quorum_wait_ms(30'000);
  request.set_typed_name("EleutherAI/pythia-14m");
  model.set_name("EleutherAI/pythia-14m");
  model.set_commit("cf967c0a9a04383db6f7b1108d86b2962634b4ac");
  model.set_revision("main");
  model.mutable_options();
  EXPECT_EQ(*job_id(request, model), "805da0d336081911");
}

TEST_F(SuitabilityTest, APackedJobNeedsTheLlamaEngine) {
  join_one_of_each();
  model.set_dtype(kPackedDtype);
  model.mutable_options()->set_gguf_file("m.gguf");
  EXPECT_FALSE(can_run_packed_jobs(pool.situation()));
  EXPECT_THAT(why_nobody_can(pool.situation(), model), HasSubstr("needs the llama engine"));
  pb::Abilities abilities;
  wire::add_engine(kLlamaEngine, abilities);
  pool.nodes.set_abilities("small", abilities);
  EXPECT_TRUE(can_run_packed_jobs(pool.situation()));
  EXPECT_THAT(lent(), ElementsAre("small"));
}

}  // namespace
}  // namespace muster::roles::server
