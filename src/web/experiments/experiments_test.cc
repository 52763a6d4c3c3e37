#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/database/schema/experiment_tables.h"
#include "web/paged_runs_stage_for_test.h"

namespace muster::web {
namespace {

using testing::ElementsAre;

class ExperimentPagesTest : public PagedRunsStage {
 protected:
  struct Entry {
    std::string model;
    char job = 0;  // Its id repeats this digit. 0: not submitted.
    bool is_removed = false;
  };

  void SetUp() override {
    PagedRunsStage::SetUp();
    add("Ada");
    ada_ = sign_in("Ada");
  }

  static std::string id_of(char digit) { return digit == 0 ? "" : std::string(16, digit); }

  static pb::JobRow checkpoint(char job, const std::string& path) {
    pb::JobRow row = done_run(id_of(job));
    row.set_accepted_at_ms(job);
    row.mutable_model()->set_name(path.substr(path.rfind('/') + 1));
    row.mutable_model()->set_path("/work/" + path);
    row.mutable_model()->set_typed_name(path);
    row.mutable_model()->set_commit(id_of(job));
    return row;
  }
  void save_checkpoint(char job, const std::string& path) {
    save(checkpoint(job, path), {graded_sums({pb::MISS_NONE})});
  }

  // Those with a higher digit are later.
  void save_experiment(char id, const std::string& name, const std::vector<Entry>& entries) {
    pb::Experiment experiment;
    experiment.set_id(id_of(id));
    experiment.set_researcher("ada");
    experiment.set_name(name);
    experiment.set_command("muster run --name " + name);
    experiment.set_started_at_ms(id);
    for (const Entry& one : entries) {
      pb::ExperimentEntry& entry = *experiment.add_entries();
      entry.set_model(one.model);
      pb::ExperimentRun& run = *entry.add_runs();
      run.set_job(id_of(one.job));
      run.set_run(1);
      run.set_is_removed(one.is_removed);
    }
    io::write_experiment(writer_->session(), experiment);
  }

  [[nodiscard]] Json read(const std::string& path) const { return get(path, ada_).json(); }

  // The value at a JSON pointer in each element, or null.
  static std::vector<Json> each(const Json& array, const std::string& pointer) {
    std::vector<Json> values;
    const Json::json_pointer at(pointer);
    for (const Json& element : array) values.push_back(element.contains(at) ? element[at] : Json());
    return values;
  }

  Browser ada_;
};

TEST_P(ExperimentPagesTest, AnExperimentSaysWhichPartsHaveNoScore) {
  save_checkpoint('1', "a");
  save_checkpoint('2', "b");
  pb::JobRow failed = done_run(id_of('3'));
  failed.set_state(pb::JOB_STATE_FAILED);
  failed.set_reason("out of memory");
  io::write_row(writer_->session(), failed);
  save_experiment('e', "x", {{"./a", '1'}, {"./b", '2', true}, {"c", '3'}, {"d", '4'}, {"e"}});
  const Json shown = read("/experiments/" + id_of('e'));
  EXPECT_THAT(each(shown.at("rows"), "/runs/0/state"),
              ElementsAre("done", "removed", "failed", "removed", "unsubmitted"));
  EXPECT_THAT(each(shown["rows"], "/cells/0/job"),
              ElementsAre(id_of('1'), Json(), Json(), Json(), Json()));
  EXPECT_EQ(shown["rows"][2]["runs"][0]["reason"], "out of memory");
  EXPECT_EQ(shown["command"], "muster run --name x");
  EXPECT_EQ(shown["unsubmitted_count"], 1);
  const Json models = read("/summary?experiment=" + id_of('e')).at("models");
  EXPECT_THAT(each(models, "/state"),
              ElementsAre("done", "missing", "failed", "missing", "missing"));
  EXPECT_THAT(each(models, "/trend"), testing::Each(Json()));
}

TEST_P(ExperimentPagesTest, TwoRunsHaveTheSummaryOfTheirExperimentAndOthersSeeNoPath) {
  std::vector questions(8, secret_sum());
  for (size_t i = 0; i < questions.size(); ++i) questions[i].context += std::to_string(i);
  const auto answered = [&](pb::Miss miss) {
    Answered sums = graded_sums(std::vector(questions.size(), miss));
    sums.task = task_with("gsm8k", questions);
    return sums;
  };
  save(checkpoint('1', "plan/a"), {answered(pb::MISS_NONE)});
  save(checkpoint('2', "plan/b"), {answered(pb::MISS_NO_ANSWER)});
  save_experiment('e', "x", {{"./base", '1'}, {"./lora", '2'}});
  const std::string whole = "/summary?verdict=leading&experiment=" + id_of('e');
  const std::string pair = "/summary?verdict=leading&a=" + id_of('1') + ".1&b=" + id_of('2') + ".1";
  const Json own = read(whole);
  EXPECT_THAT(own.at("verdicts").dump(), testing::HasSubstr("./lora is worse than ./base"));
  EXPECT_EQ(read(pair), own);
  add("Sam");
  EXPECT_EQ(get(pair).status, 404);
  for (const Said& other : {get(whole, sign_in("Sam")), get(pair, sign_in("Sam"))}) {
    EXPECT_EQ(other.json().at("tasks"), own.at("tasks"));
    EXPECT_THAT(other.body, testing::Not(testing::ContainsRegex("lora|plan|work")));
  }
}

TEST_P(ExperimentPagesTest, TheListIsSearchedAndPaged) {
  save_experiment('1', "100%_done", {{"org/first"}});
  save_experiment('2', "tone", {{"org/second"}});
  save_experiment('3', "lr3", {{"org/third"}});
  const auto names = [&](const std::string& query) {
    return each(read("/experiments?" + query).at("items"), "/name");
  };
  EXPECT_THAT(names("limit=2"), ElementsAre("lr3", "tone"));
  const std::string next = read("/experiments?limit=2").at("next");
  EXPECT_THAT(names("cursor=" + next), ElementsAre("100%_done"));
  EXPECT_THAT(names("q=SECOND"), ElementsAre("tone"));
  EXPECT_THAT(names("q=%25"), ElementsAre("100%_done"));
  EXPECT_EQ(get("/experiments?q=tone&cursor=" + next, ada_).status, 400);
  EXPECT_EQ(get("/experiments?limit=51", ada_).status, 400);
}

TEST_P(ExperimentPagesTest, ALongExperimentShowsItsFirstAndItsLatestEntries) {
  std::vector<Entry> entries;
  for (int step = 0; step < 1002; ++step) entries.push_back({std::to_string(step)});
  save_experiment('e', "long", entries);
  const Json shown = read("/experiments/" + id_of('e'));
  const std::vector<Json> models = each(shown.at("rows"), "/model");
  ASSERT_EQ(models.size(), 1000U);
  EXPECT_THAT((std::vector{models[0], models[1], models[999]}), ElementsAre("0", "3", "1001"));
  EXPECT_EQ(shown["is_complete"], false);
  EXPECT_EQ(shown["run_count"], 1002);
}

TEST_P(ExperimentPagesTest, TrainingsShareAPlotAndTheRunOfTheirFirstStep) {
  save_checkpoint('1', "a/checkpoint-0");
  save_checkpoint('2', "a/checkpoint-5");
  save_checkpoint('3', "b/checkpoint-5");
  save_checkpoint('4', "c/checkpoint-1");
  save_checkpoint('5', "c/checkpoint-2");
  save_experiment('a', "lr3", {{"./a/checkpoint-0", '1'}, {"./a/checkpoint-5", '2'}});
  save_experiment('b', "lr4", {{"./b/checkpoint-0", '1'}, {"./b/checkpoint-5", '3'}});
  const Json trainings = read("/checkpoints").at("trainings");
  EXPECT_THAT(each(trainings, "/name"), ElementsAre("lr4", "lr3", ""));
  EXPECT_THAT(each(trainings, "/source"), ElementsAre("./b/", "./a/", "./c/"));
  EXPECT_THAT(each(trainings, "/series/points/0/step"), ElementsAre(0, 0, 1));
  EXPECT_THAT(each(trainings, "/plot"), testing::Each(trainings.at(0).at("plot")));
  EXPECT_EQ(read("/experiments/" + id_of('b')).at("trainings"), Json::array({trainings[0]}));
}

TEST_P(ExperimentPagesTest, ADivergenceIsFromTheFirstModelOfItsExperiment) {
  for (const char job : {'1', '2', '3', '4'}) {
    pb::JobRow row = checkpoint(job, std::string("m") + job);
    pb::TaskResult& task = *row.mutable_result()->add_tasks();
    add_result(graded_sums({pb::MISS_NONE}), task);
    task.set_listed_tokens(32);
    io::write_row(writer_->session(), row);
  }
  save_experiment('a', "", {{"./m1", '1'}, {"./m2", '2'}});
  save_experiment('b', "", {{"./m2", '2'}, {"./m3", '3'}});
  const Json table = read("/checkpoints");
  EXPECT_THAT(each(table.at("columns"), "/measures_divergence"), ElementsAre(true));
  EXPECT_THAT(each(table.at("rows"), "/cells/0/baseline/label"),
              ElementsAre(Json(), "./m2", "./m1", "./m1"));
  EXPECT_THAT(each(read("/experiments/" + id_of('b')).at("rows"), "/cells/0/baseline/label"),
              ElementsAre("./m2", "./m2"));
}

INSTANTIATE_TEST_SUITE_P(Databases, ExperimentPagesTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

}  // namespace
}  // namespace muster::web
