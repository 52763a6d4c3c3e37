#include "wire/runs/experiment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace muster::wire {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

pb::JobRow carrying(const std::string& name, char job, int64_t named_at_ms) {
  pb::JobRow row;
  row.set_job(std::string(16, job));
  row.set_run(1);
  row.add_submitters()->set_name(name);
  row.mutable_submitters(0)->set_named_at_ms(named_at_ms);
  return row;
}

// Each run is its name and the letter of its job, or '?' if it was not submitted.
pb::Experiment recorded(const std::string& name, int64_t at_ms,
                        const std::vector<std::pair<std::string, char>>& runs) {
  pb::Experiment experiment;
  experiment.set_id(experiment_id("", name + std::to_string(at_ms)));
  experiment.set_name(name);
  experiment.set_started_at_ms(at_ms);
  experiment.set_named_at_ms(at_ms);
  experiment.set_updated_at_ms(at_ms);
  for (const auto& [run_name, job] : runs) {
    if (run_name == name_without_part(run_name) || run_name.ends_with("/part-1"))
      experiment.add_entries()->set_name(name_without_part(run_name));
    pb::ExperimentRun& run = *experiment.mutable_entries()->rbegin()->add_runs();
    run.set_name(run_name);
    run.set_job(job == '?' ? "" : std::string(16, job));
    run.set_run(1);
  }
  return experiment;
}

// The letters of the jobs, with '?' for a missing one.
std::string meaning(const std::string& text, const std::vector<pb::Experiment>& stored,
                    const std::vector<pb::JobRow>& named = {}) {
  std::string jobs;
  for (const pb::ExperimentEntry& entry : resolve_name(text, stored, named)) {
    for (const pb::ExperimentRun& run : entry.runs()) jobs += is_present(run) ? run.job()[0] : '?';
  }
  return jobs;
}

TEST(SweepNames, EachJobGetsWhatDistinguishesIt) {
  EXPECT_THAT(sweep_run_names("x", {"a/m"}, 1), ElementsAre("x"));
  EXPECT_THAT(sweep_run_names("", {"a", "b"}, 1), ElementsAre("", ""));
  EXPECT_THAT(sweep_run_names("x", {"a/m"}, 2), ElementsAre("x/part-1", "x/part-2"));
  EXPECT_THAT(sweep_run_names("x", {"r/step-1/", "r/step-10"}, 1),
              ElementsAre("x/step-1", "x/step-10"));
  EXPECT_THAT(sweep_run_names("x", {"r/a/last", "r/b/last"}, 1),
              ElementsAre("x/a/last", "x/b/last"));
  EXPECT_THAT(sweep_run_names("x", {"lab/m@v1", "lab/m@v2"}, 1), ElementsAre("x/v1", "x/v2"));
  EXPECT_THAT(sweep_run_names("x", {"m", std::string(100, 'n')}, 1), ElementsAre("x/m", "x/2"));
}

TEST(ResolveName, KeepsARunThatALaterCommandHasReused) {
  const auto pa = recorded("pa", 10, {{"pa/part-1", 'a'}, {"pa/part-2", 'b'}});
  const std::vector<pb::JobRow> named{carrying("pa/part-2", 'b', 9)};
  EXPECT_EQ(meaning("pa", {pa}, named), "ab");
  EXPECT_EQ(meaning("pa/part-1", {pa}), "a");
  EXPECT_EQ(meaning("p", {pa}), "");
  EXPECT_EQ(meaning("pa", {}, named), "?b") << "an older server only shows the gap";
}

TEST(ResolveName, MeansTheLatestExperiment) {
  const std::vector<pb::Experiment> stored{recorded("x", 10, {{"x", 'a'}}),
                                           recorded("x", 20, {{"x/m1", 'b'}, {"x/m2", 'c'}}),
                                           recorded("x", 30, {{"x/m2", 'd'}, {"x/m3", 'e'}})};
  EXPECT_EQ(meaning("x", stored, {carrying("x", 'a', 9), carrying("x/m1", 'b', 19)}), "de");
  EXPECT_EQ(meaning("x/m2", stored), "d");
  EXPECT_EQ(meaning("x/m1", stored), "b") << "only an earlier one has this member";
}

TEST(ResolveName, JoinsTheCommandsOfAGroup) {
  const std::vector<pb::Experiment> stored{recorded("x/m1", 10, {{"x/m1", 'a'}}),
                                           recorded("x/m2", 20, {{"x/m2", 'b'}}),
                                           recorded("x/m1", 30, {{"x/m1", 'c'}})};
  EXPECT_EQ(meaning("x", stored), "bc");
  EXPECT_EQ(meaning("x", stored, {carrying("x/m3", 'd', 25)}), "bdc");
}

TEST(ResolveName, TheNameOfATrainingMeansItsLastCheckpoint) {
  EXPECT_EQ(meaning("t", {recorded("t", 10, {{"t", 'a'}, {"t", 'b'}})}), "b");
}

TEST(ResolveName, ALaterNameWithoutARecordWins) {
  const std::vector<pb::Experiment> stored{recorded("x", 10, {{"x", 'a'}}),
                                           recorded("x", 20, {{"x", 'b'}})};
  EXPECT_EQ(meaning("x", stored, {carrying("x", 'c', 15)}), "b");
  EXPECT_EQ(meaning("x", stored, {carrying("x", 'c', 25)}), "c");
  EXPECT_EQ(meaning("x", stored, {carrying("x", 'a', 25)}), "a");
}

TEST(ResolveName, OfTwoCommandsAtOnceTheLaterStartWinsWhole) {
  auto first = recorded("x", 10, {{"x/m1", 'a'}, {"x/m2", 'b'}});
  first.set_updated_at_ms(40);
  auto second = recorded("x", 20, {{"x/m1", 'c'}, {"x/m2", 'd'}});
  second.set_updated_at_ms(30);
  EXPECT_EQ(meaning("x", {first, second},
                    {carrying("x/m1", 'a', 9), carrying("x/m1", 'c', 19), carrying("x/m2", 'd', 29),
                     carrying("x/m2", 'b', 39)}),
            "cd");
}

TEST(ResolveName, AKilledCommandShowsWhatIsMissing) {
  const auto killed = recorded("x", 10, {{"x/m1", 'a'}, {"x/m2", '?'}, {"x/m3", '?'}});
  const pb::JobRow stale = carrying("x/m3", 'f', 5);
  EXPECT_EQ(meaning("x", {killed}, {stale}), "a??");
  EXPECT_EQ(meaning("x", {killed}, {stale, carrying("x/m2", 'b', 11)}), "ab?");
  EXPECT_THAT(missing_runs(resolve_name("x/m3", {killed}, {})),
              ElementsAre(HasSubstr("x/m3 was not submitted")));
}

TEST(ExperimentsOfNames, MeanWhatTheNamesMeant) {
  pb::JobRow of_release_4 = carrying("old", '1', 0);
  of_release_4.set_accepted_at_ms(3);
  const std::vector<pb::JobRow> rows{of_release_4,
                                     carrying("", '2', 0),
                                     carrying("night", '3', 12),
                                     carrying("night", '4', 11),
                                     carrying("tone/v2", '5', 22),
                                     carrying("tone/v1", '6', 21),
                                     carrying("lab/lr3/ck-5/part-1", '7', 31),
                                     carrying("lab/lr3/ck-5/part-2", '8', 32),
                                     carrying("lab/lr3/ck-10/part-2", '9', 33),
                                     carrying("both", 'a', 41),
                                     carrying("both/m", 'b', 42)};
  const std::vector<pb::Experiment> experiments = experiments_of_names(rows);
  std::vector<std::string> names;
  for (const pb::Experiment& one : experiments) {
    EXPECT_TRUE(check_experiment(one));
    names.push_back(one.name());
  }
  EXPECT_THAT(names, ElementsAre("both", "lab/lr3", "tone", "night", "night", "old"));
  const std::vector<std::pair<std::string, std::string>> meanings{
      {"old", "1"},    {"night", "3"}, {"tone", "65"},  {"tone/v2", "5"},      {"both", "a"},
      {"both/m", "b"}, {"ton", ""},    {"lab", "78?9"}, {"lab/lr3/ck-5", "78"}};
  for (const auto& [text, jobs] : meanings) {
    EXPECT_EQ(meaning(text, {}, rows), jobs) << text;
    EXPECT_EQ(meaning(text, experiments, rows), jobs) << text;
    EXPECT_EQ(meaning(text, experiments), jobs) << text;
  }
  EXPECT_THAT(experiments_of_names({carrying("", '1', 0)}), IsEmpty());
}

TEST(CheckExperiment, RefusesWhatNoCommandSends) {
  const pb::Experiment good = recorded("a_b|100% <i>", 1, {{"a_b|100% <i>", 'a'}});
  EXPECT_TRUE(check_experiment(good));
  std::vector<pb::Experiment> bad(6, good);
  bad[0].set_name("two\nlines");
  bad[1].clear_entries();
  bad[2].set_command(std::string(kMaxCommandBytes + 1, 'x'));
  bad[3].mutable_entries(0)->set_variant("[1]");
  bad[4].mutable_entries(0)->mutable_runs(0)->set_job("3fa9");
  for (size_t i = 0; i < kMaxExperimentRuns; ++i) *bad[5].add_entries() = good.entries(0);
  for (const pb::Experiment& one : bad) EXPECT_FALSE(check_experiment(one));
}

}  // namespace
}  // namespace muster::wire
