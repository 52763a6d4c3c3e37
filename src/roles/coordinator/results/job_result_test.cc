#include "roles/coordinator/results/job_result.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "eval/task_data.h"
#include "roles/coordinator/results/item_result.h"
#include "roles/coordinator/reuse.h"
#include "roles/coordinator/voting/judging.h"
#include "wire/model/text_cuts.h"
#include "wire/results/group_scores.h"
#include "wire/results/result_table.h"

namespace muster::roles::coordinator {
namespace {

// Two choices, of which the first is right; as `right` says, the model thinks so or not.
std::vector<pb::Response> answer(bool right) {
  std::vector<pb::Response> choices(2);
  choices[0].set_loglikelihood(right ? -1 : -3);
  choices[1].set_loglikelihood(-2);
  return choices;
}

class JobResultTest : public testing::Test {
 protected:
  JobResultTest() { row.mutable_request()->set_redundancy(2); }

  // Tasks of so many items each.
  void freeze(const std::vector<size_t>& sizes) {
    for (size_t size : sizes) {
      FrozenTask& task = tasks->emplace_back();
      task.task = "task " + std::to_string(tasks->size());
      task.version = "v" + std::to_string(tasks->size());
      task.num_fewshot = static_cast<int32_t>(tasks->size());
      task.documents = 1000 + static_cast<int64_t>(tasks->size());
      task.note = "note " + std::to_string(tasks->size());
      task.scoring = {.output = eval::Output::kMultipleChoice,
                      .metrics = {{.name = "acc", .is_main = true}}};
      for (size_t i = 0; i < size; ++i) {
        eval::Item& item = task.items.emplace_back();
        item.requests = {{"question", " right"}, {"question", " wrong"}};
        item.lengths = {5, 5};
      }
    }
    Rng rng(1);
    items.freeze(tasks, rng);
  }
  void settle(uint32_t index, bool right, size_t votes = 2, const std::string& its_class = "A") {
    Vote value;
    value.numeric_class = its_class;
    value.responses = answer(right);
    items.settle(index, value, votes);
  }
  pb::JobResult result(const std::string& note = "") {
    return job_result(row, items, 12.5, {wire::make_note(pb::Note::MODEL, note)});
  }

  pb::JobRow row;
  std::shared_ptr<FrozenTasks> tasks = std::make_shared<FrozenTasks>();
  Items items{2};
};

TEST_F(JobResultTest, InACommandsOwnPoolTheWorkersOfAHostHaveOneVote) {
  freeze({2});
  for (const auto& [index, machine, host] :
       {std::tuple{0U, "m1", "a"}, {0U, "m2", "a"}, {1U, "m1", "a"}, {1U, "m3", "b"}})
    (void)items.vote(index, {machine, host, sha256(machine), "A", answer(true)});
  settle(0, true);
  settle(1, true);
  EXPECT_EQ(result().tasks(0).items_below(), 0);
  row.mutable_request()->set_setup("own");
  EXPECT_EQ(result().tasks(0).items_below(), 1);
  EXPECT_EQ(result().tasks(0).least_votes(), 1U);
}

TEST_F(JobResultTest, EachTaskHasItsOwnItems) {
  freeze({4, 2});
  for (uint32_t i = 0; i < 4; ++i) settle(i, i == 0);
  for (uint32_t i = 4; i < 6; ++i) settle(i, true);
  const pb::JobResult out = result();
  ASSERT_EQ(out.tasks_size(), 2);
  EXPECT_EQ(out.tasks(0).items(), 4);
  EXPECT_EQ(out.tasks(1).items(), 2);
  EXPECT_EQ(out.tasks(1).task(), "task 2");
  EXPECT_EQ(out.tasks(1).version(), "v2");
  EXPECT_EQ(out.tasks(1).num_fewshot(), 2);
  EXPECT_EQ(out.tasks(1).documents(), 1002);
  EXPECT_EQ(out.tasks(1).note(), "note 2");
}

// Whoever reads one task's score alone, as on the leaderboard, is told, too.
TEST_F(JobResultTest, EachTaskHasWhatIsOddAboutTheModel) {
  freeze({1, 1});
  settle(0, true);
  settle(1, true);
  const pb::JobResult out = result("an odd head");
  EXPECT_EQ(out.note(), "an odd head");
  EXPECT_EQ(out.tasks(0).note(), "note 1; an odd head");
  EXPECT_EQ(out.tasks(1).note(), "note 2; an odd head");
}

TEST_F(JobResultTest, TheLegendAndAGroupHaveTheirOwnNotes) {
  freeze({1, 1});
  settle(0, true);
  settle(1, true);
  pb::JobResult out = result("an odd head");
  EXPECT_EQ(std::ranges::count(wire::result_table(out).legend, std::string("task 1: note 1")), 1);

  pb::GroupResult& group = *out.add_groups();
  group.add_children("task 1");
  group.add_metrics();
  EXPECT_EQ(wire::group_scores(out).at(0).note(), "an odd head");
}

// The last bits of a sum depend on its order.
TEST_F(JobResultTest, ResponsesAreEvaluatedInItemOrderWhicheverSettledFirst) {
  freeze({3, 1});
  for (uint32_t i = 4; i-- > 0;) settle(i, i == 0);
  const Evaluate evaluate = evaluation_of(row, tasks, items);
  std::vector<std::vector<double>> firsts;
  for (const auto& task : *evaluate.responses) {
    firsts.emplace_back();
    for (const auto& item : task) firsts.back().push_back(item.at(0).loglikelihood());
  }
  EXPECT_EQ(firsts, (std::vector<std::vector<double>>{{-1, -3, -3}, {-3}}));
}

TEST_F(JobResultTest, TakesMetricsNotesAndGroupsFromTheEvaluation) {
  freeze({1});
  settle(0, true);
  pb::JobResult evaluated, out = result();
  evaluated.add_tasks()->add_metrics()->set_value(0.25);
  evaluated.mutable_tasks(0)->set_note("no estimate");
  evaluated.add_groups()->set_group("all");
  add_metrics(evaluated, out);
  EXPECT_EQ(out.tasks(0).metrics(0).value(), 0.25);
  EXPECT_EQ(out.tasks(0).note(), "note 1; no estimate");
  EXPECT_EQ(out.groups(0).group(), "all");
}

TEST_F(JobResultTest, ReusesOnlyAnswersThatThisJobWouldAccept) {
  freeze({6});
  // Each voter is a machine's name, whose first letter is its owner.
  const auto earlier = [&](uint32_t item, const std::vector<std::string>& voters) {
    ReusableAnswer reusable{.item = item};
    reusable.result.set_request_digest(items[item].digest());
    for (const pb::Response& response : answer(true)) *reusable.result.add_responses() = response;
    for (const std::string& machine : voters) {
      pb::ItemVote& vote = *reusable.result.add_votes();
      vote.set_machine(machine);
      vote.set_owner(machine.substr(0, 1));
      vote.set_numeric_class("C");
    }
    return reusable;
  };
  std::vector<ReusableAnswer> answers = {earlier(0, {"a1", "b1"}),       earlier(1, {"a1", "a2"}),
                                         earlier(2, {"a1", "b1", "q1"}), earlier(3, {"a1", "b1"}),
                                         earlier(4, {"a1", "b1"}),       earlier(5, {"a1"})};
  answers[3].result.set_request_digest("of other requests");
  settle(4, false);
  Standings standings({});
  standings.set_quarantined({"q1"});

  EXPECT_EQ(reuse_answers(ReusableAnswers(answers), {.votes = 3}, standings, items).items, 0u);
  EXPECT_EQ(reuse_answers(ReusableAnswers(answers), {.votes = 2, .distinct_owners = true},
                          standings, items)
                .items,
            1u);
  EXPECT_TRUE(items[0].is_reused);
  EXPECT_EQ(reuse_answers(ReusableAnswers(answers), {.votes = 2}, standings, items).items, 1u);
  EXPECT_TRUE(items[1].is_reused);
  EXPECT_FALSE(items[4].is_reused);

  for (const uint32_t open : {2u, 3u, 5u}) settle(open, true);
  const pb::TaskResult task = result().tasks(0);
  EXPECT_EQ(task.reused(), 2);
  ASSERT_EQ(task.numeric_classes_size(), 2);
  EXPECT_EQ(task.numeric_classes(1), "C");
}

TEST_F(JobResultTest, SaysOfHowManyVotesItIs) {
  freeze({3, 3, 1});
  settle(0, true, 3);
  settle(1, true, 2);
  settle(2, true, 2);
  settle(3, true, 1);
  settle(4, true, 1);
  settle(5, true, 2);
  settle(6, true, 5);
  const pb::JobResult out = result();
  EXPECT_EQ(out.tasks(0).wanted_votes(), 2u);
  EXPECT_EQ(out.tasks(0).least_votes(), 2u);
  EXPECT_EQ(out.tasks(0).items_below(), 0);
  EXPECT_EQ(out.tasks(1).least_votes(), 1u);
  EXPECT_EQ(out.tasks(1).items_below(), 2);
  EXPECT_EQ(out.tasks(2).least_votes(), 5u);
}

TEST_F(JobResultTest, NamesTheClassesOfItsValuesTheMostFrequentFirst) {
  freeze({3, 1});
  for (const uint32_t item : {0u, 3u}) settle(item, true, 2, "A");
  for (const uint32_t item : {1u, 2u}) settle(item, true, 2, "B");
  const pb::JobResult out = result();
  ASSERT_EQ(out.tasks(0).numeric_classes_size(), 2);
  EXPECT_EQ(out.tasks(0).numeric_classes(0), "B");
  EXPECT_EQ(out.tasks(0).numeric_classes(1), "A");
  ASSERT_EQ(out.tasks(1).numeric_classes_size(), 1);
  EXPECT_EQ(out.tasks(1).numeric_classes(0), "A");
}

TEST_F(JobResultTest, CountsACutPromptThatOnlyTheNewerOfTwoVotersReports) {
  freeze({2});
  for (const uint32_t item : {0u, 1u}) {
    const Vote older{"a", "a", sha256("a"), "A", answer(true)};
    Vote newer{"b", "b", sha256("b"), "A", answer(item == 0)};
    newer.responses[0].set_cut_to(64);
    EXPECT_EQ(agree(older, newer), item == 0);
    (void)items.vote(item, older);
    (void)items.vote(item, newer);
    settle(item, true);
  }
  EXPECT_TRUE(result().tasks(0).note().starts_with("note 1; 1 of 2 prompts were cut"));
}

TEST_F(JobResultTest, ACutPromptDoesNotHideACacheCut) {
  freeze({2});
  for (const uint32_t item : {0u, 1u}) {
    Vote vote{"a", "a", sha256("a"), "A", answer(true)};
    vote.responses[0].set_cut_to(item == 0 ? 64 : 40);
    vote.responses[0].set_filled_context(item == 1);
    items.settle(item, vote, 1);
    items.acknowledge(item);
  }
  const pb::TaskResult task = result().tasks(0);
  EXPECT_EQ(task.cut_prompts(), 1);
  EXPECT_EQ(task.cut_to(), 64u);
  EXPECT_EQ(task.cache_cuts(), 1);
  EXPECT_TRUE(wire::has_cache_cuts(task));
}

TEST_F(JobResultTest, NamesTheClassesOfAllAnswersTheModelAndTheTime) {
  freeze({1});
  for (const char* its_class : {"C", "A"}) {
    (void)items.vote(0, {its_class, its_class, sha256(its_class), its_class, answer(true)});
  }
  settle(0, true);
  row.mutable_model()->set_commit("commit");
  const pb::JobResult out = result();
  ASSERT_EQ(out.numeric_classes_size(), 2);
  EXPECT_EQ(out.numeric_classes(0), "A");
  EXPECT_EQ(out.numeric_classes(1), "C");
  EXPECT_EQ(out.model().commit(), "commit");
  EXPECT_EQ(out.seconds(), 12.5);
}

TEST_F(JobResultTest, HasTheMedianToleranceAndAdvisesFloat32WhereNoiseDecides) {
  freeze({3});
  uint32_t index = 0;
  for (const double tolerance : {0.1, 1.5, 0.3}) {  // The two choices are 1 apart.
    Vote value;
    value.numeric_class = "A";
    value.responses = answer(true);
    value.tolerance = tolerance;
    items.settle(index++, value, 2);
  }
  row.mutable_model()->set_dtype("float32");
  EXPECT_EQ(result().tasks(0).tolerance(), 0.3);
  EXPECT_EQ(result().tasks(0).ties(), 1);
  const eval::Scoring by_lm_eval{.external = eval::Output::kMultipleChoice};
  EXPECT_FALSE(is_tie(items[0], by_lm_eval));
  EXPECT_TRUE(is_tie(items[1], by_lm_eval));
  EXPECT_EQ(result().tasks(0).note(), "note 1");
  row.mutable_model()->set_dtype("bfloat16");
  EXPECT_EQ(result().tasks(0).note(),
            "note 1; in 1 of 3 items the two best choices are within the rounding noise of "
            "bfloat16; use dtype=float32 for a stable score");
}

TEST_F(JobResultTest, NotesTheItemsOnWhichOneOwnerOutvotedAnother) {
  freeze({2});
  for (const uint32_t item : {0u, 1u}) {
    (void)items.vote(item, {"a1", "a", sha256("a1"), "A", answer(true)});
    (void)items.vote(item, {"x", item == 0 ? "a" : "c", sha256("x"), "A", answer(true)});
    (void)items.vote(item, {"b1", "b", sha256("b1"), "A", answer(false)});
    settle(item, true);
    EXPECT_EQ(items[item].decision().judge(*items[item].votes.find("b1")).is_outvoted, item == 1);
  }
  EXPECT_NE(result().tasks(0).note().find("in 1 of 2 items one owner's machines outvoted"),
            std::string::npos);
}

}  // namespace
}  // namespace muster::roles::coordinator
