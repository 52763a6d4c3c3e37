#include "cli/runs/found_runs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/runs/drawn_runs_for_test.h"

namespace muster::cli {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

// Each model is an entry with one job. Its variant, if any, follows a space.
void record_models(MemoryRunStore& store, const std::string& name,
                   const std::vector<std::string>& models) {
  pb::Experiment& experiment = store.record(name);
  for (const std::string& text : models) {
    pb::ExperimentEntry& entry = *experiment.add_entries();
    const size_t space = text.find(' ');
    entry.set_model(text.substr(0, space));
    if (space != std::string::npos)
      entry.set_variant(Json{{"num_fewshot", text.substr(space + 1)}}.dump());
    if (!name.empty()) entry.set_name(name + "/v" + std::to_string(experiment.entries_size()));
    store.add(drawn_run(store.next_job(), entry.model(), 0, {{"t", {{0, "", "a", "a"}}}}),
              entry.name(), entry);
  }
}

// The jobs by their numbers.
std::vector<int> jobs_called(MemoryRunStore& store, const std::string& text) {
  const ResolvedJobs resolved = resolve_jobs(store, {text}).value();
  std::vector<int> numbers;
  for (const ResolvedJob& one : resolved.jobs)
    numbers.push_back(one.is_unknown ? 0 : std::stoi(one.job.substr(0, 8)));
  return numbers;
}

TEST(Lookup, TakesEveryPrintedName) {
  MemoryRunStore store;
  record_models(store, "", {"lab/m-70", "lab/m-14"});
  record_models(store, "a-very-long-name", {"lab/n 0", "lab/n 5"});
  EXPECT_THAT(jobs_called(store, "m-14"), ElementsAre(2));
  EXPECT_THAT(jobs_called(store, "e0000001"), ElementsAre(2, 1)) << "programs get numerical order";
  EXPECT_EQ(resolve_jobs(store, {"e0000001"})->models.front().name, "lab/m-70");
  EXPECT_THAT(jobs_called(store, "num_fewshot=5"), ElementsAre(4));
  EXPECT_THAT(jobs_called(store, "v1"), ElementsAre(3));
  EXPECT_THAT(jobs_called(store, "a-v…name"), ElementsAre(3, 4));
  EXPECT_THAT(jobs_called(store, "m-1"), ElementsAre(0));
}

TEST(Lookup, TakesAShortNameAfterItsExperiment) {
  MemoryRunStore store;
  record_models(store, "pick", {"lab/m", "ext/step-1"});
  record_models(store, "later", {"other/m", "ext/step-1"});
  EXPECT_THAT(jobs_called(store, "pick/m"), ElementsAre(1));
  EXPECT_THAT(jobs_called(store, "pick/step-1"), ElementsAre(2));
  EXPECT_THAT(jobs_called(store, "later/m"), ElementsAre(3));
  EXPECT_THAT(jobs_called(store, "pick/step-2"), ElementsAre(0));
}

TEST(Lookup, RefusesAShortNameOfTwoModelsAndPrefersAWholeName) {
  MemoryRunStore store;
  record_models(store, "", {"lab/m", "other/m", "lab/x", "./x"});
  const auto both = resolve_jobs(store, {"m"});
  ASSERT_FALSE(both);
  EXPECT_EQ(both.error().code, Code::kInvalidArgument);
  EXPECT_THAT(both.error().message, AllOf(HasSubstr("lab/m"), HasSubstr("other/m")));
  EXPECT_THAT(jobs_called(store, "x"), ElementsAre(4));
}

}  // namespace
}  // namespace muster::cli
