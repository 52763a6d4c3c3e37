// Runs whose items are in pages: every kind of task, groups, and uploads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "base/hex.h"
#include "eval/documents_digest.h"
#include "eval/metric.h"
#include "eval/tasks/evaluate.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "io/database/connection/dialect.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/rows.h"
#include "results/item_scores.h"
#include "web/accounts_stage_for_test.h"
#include "web/api/run_task.h"
#include "web/json/job_json.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/item_requests.h"
#include "wire/pages/page_item.h"
#include "wire/pages/pages.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"
#include "wire/results/notes.h"

namespace muster::web {
namespace {

using testing::HasSubstr;
using testing::Not;
using Responses = std::vector<pb::Response>;

constexpr const char *kFirst = "aa00000000000000", *kSecond = "bb00000000000000";

Responses likelihoods(const std::vector<double>& values) {
  Responses responses(values.size());
  for (size_t i = 0; i < values.size(); ++i) responses[i].set_loglikelihood(values[i]);
  return responses;
}

Responses generated(const std::string& text) {
  pb::Response response;
  response.set_text(text);
  response.set_tokens(9);
  return {response};
}

// A task with the scoring of the built-in task of that name.
eval::TaskData task_with(const std::string& name, const std::vector<eval::Document>& documents) {
  const eval::Scoring& scoring = eval::find_task(name).value()->scoring;
  const eval::Prompting prompting{.output = scoring.output,
                                  .generation = {.until = {"Question:"}, .max_tokens = 64}};
  return {.task = name,
          .version = "1.0",
          .documents = std::ssize(documents),
          .items = eval::assemble_items(eval::view_of(documents), {}, prompting).value(),
          .scoring = scoring,
          .config = {{"doc_to_text", "secret template"}}};
}

eval::Document secret_question() {
  return {.context = "Which secret?",
          .choices = {"secret one", "secret two"},
          .gold = 1,
          .doc = {{"question", "Which secret?"}}};
}

eval::Document secret_sum() { return {.context = "A secret sum?", .target = "secret\n#### 18"}; }

struct Answered {
  eval::TaskData task;
  Responses responses;            // To each of its items.
  std::vector<pb::Grade> grades;  // If not empty, one per item, and the task has muster_acc.
  std::string scorer = "number";
};

// Each item says "Café: 18 €", which strict-match rejects.
Answered graded_sums(const std::vector<pb::Miss>& misses) {
  Answered sums{task_with("gsm8k", std::vector(misses.size(), secret_sum())),
                generated("Café: 18 €, secret")};
  for (const pb::Miss miss : misses) {
    pb::Grade& grade = sums.grades.emplace_back();
    grade.set_miss(miss);
    grade.set_answer("18");
    grade.set_begin(7);
    grade.set_end(9);
    grade.set_reason("a secret reason");
    grade.set_program("secret()");
  }
  return sums;
}

class PagedRunsTest : public AccountsStage {
 protected:
  void SetUp() override {
    AccountsStage::SetUp();
    pb::PoolRow pool;
    pool.set_pool("9be1");
    io::write_row(writer_->session(), pool);
  }

  static pb::JobRow done_run(const std::string& job) {
    pb::JobRow row;
    row.set_job(job);
    row.set_run(1);
    row.set_state(pb::JOB_STATE_DONE);
    row.set_researcher("Ada");
    row.set_ended_at_ms(5000);
    row.mutable_request()->set_model("org/" + job.substr(0, 2));
    row.mutable_request()->set_redundancy(2);
    row.mutable_model()->set_name(row.request().model());
    row.mutable_model()->set_commit("c1");
    return row;
  }
  static pb::JobRow upload(const std::string& job) {
    pb::JobRow row = done_run(job);
    row.mutable_request()->set_manifest("set by save()");
    return row;
  }

  // Stores the pages, the items' results and the row, as a finished job leaves them.
  void save(pb::JobRow row, const std::vector<Answered>& tasks) {
    std::vector<eval::TaskData> all;
    for (const Answered& one : tasks) {
      all.push_back(one.task);
      row.mutable_request()->add_tasks(one.task.task);
      add_result(one, *row.mutable_result()->add_tasks());
      save_items(row, one);
    }
    save_row(std::move(row), all);
  }

  void save_row(pb::JobRow row, const std::vector<eval::TaskData>& all) {
    save_packed(std::move(row), wire::pack_pages(all).value());
  }
  void save_packed(pb::JobRow row, const wire::PackedJob& packed) {
    row.request().manifest().empty() ? row.set_manifest(packed.manifest)
                                     : row.mutable_request()->set_manifest(packed.manifest);
    const std::string owner = wire::page_owner(row);
    for (const wire::PackedPage& page : packed.pages) {
      const std::string digest = to_hex(page.digest);
      writer_->session() << "INSERT INTO pages (owner, digest, bytes, used_ms, data) VALUES "
                            "(:owner, :digest, 1, 1, "
                         << io::binary_literal(writer_->session(), page.packed)
                         << ") ON CONFLICT DO NOTHING",
          soci::use(owner), soci::use(digest);
    }
    io::write_row(writer_->session(), row);
  }
  static void add_result(const Answered& one, pb::TaskResult& result) {
    const eval::TaskData& task = one.task;
    result.set_task(task.task);
    result.set_num_fewshot(task.num_fewshot);
    result.set_items(std::ssize(task.items));
    // A built-in task with these few documents would not be ranked, so its size is left unknown.
    if (!eval::find_task(task.task)) result.set_documents(task.documents);
    result.set_output_type(std::string(eval::to_string(task.scoring.output)));
    result.set_documents_digest(std::string(eval::documents_digest(task.items).view()));
    const std::vector responses(task.items.size(), wire::to_responses(one.responses));
    for (const eval::Score& score : eval::evaluate(task, responses).scores) {
      pb::Metric& metric = *result.add_metrics();
      metric.set_name(score.metric.key());
      metric.set_value(score.value);
      metric.mutable_traits()->set_is_main(score.metric.is_main);
      metric.mutable_traits()->set_lower_is_better(!score.metric.higher_is_better());
      metric.mutable_traits()->set_is_proportion(score.metric.is_proportion());
      metric.mutable_traits()->set_value_index(static_cast<uint32_t>(result.metrics_size() - 1));
    }
    if (one.grades.empty()) return;
    result.mutable_misses()->Resize(pb::Miss_ARRAYSIZE, 0);
    for (const pb::Grade& grade : one.grades)
      result.set_misses(grade.miss(), result.misses(grade.miss()) + 1);
    pb::Metric& own = *result.add_metrics();
    own.set_name("muster_acc," + one.scorer);
    own.set_value(static_cast<double>(result.misses(0)) / static_cast<double>(result.items()));
    own.mutable_traits()->set_is_of_scorer(true);
    own.mutable_traits()->set_is_proportion(true);
    own.mutable_traits()->set_is_mean(true);
    own.mutable_traits()->set_value_index(static_cast<uint32_t>(result.metrics_size() - 1));
  }
  void save_items(const pb::JobRow& row, const Answered& one) {
    roles::SaveItems save{.job = row.job(), .run = 1, .at_ms = 4000};
    save.chunk.set_task(one.task.task);
    save.chunk.set_items(static_cast<uint32_t>(one.task.items.size()));
    save.chunk.set_task_digest(std::string(32, 'd'));
    for (const eval::Item& item : one.task.items) {
      const auto verdict = eval::judge(one.task.scoring, item, wire::to_responses(one.responses));
      const auto& values = verdict.values;
      const bool is_right = verdict.is_right();
      pb::ItemResult& result = *save.chunk.add_results();
      result.set_marks(wire::item_mark::kSettled | (is_right ? wire::item_mark::kRight : 0));
      result.mutable_responses()->Add(one.responses.begin(), one.responses.end());
      result.mutable_values()->Add(values.begin(), values.end());
      result.mutable_reused_from()->set_votes(3);
      if (one.grades.empty()) continue;
      *result.mutable_grade() = one.grades.at(static_cast<size_t>(save.chunk.results_size() - 1));
      result.add_values(result.grade().miss() == pb::MISS_NONE ? 1 : 0);
    }
    io::write_items(writer_->session(), save);
  }

  [[nodiscard]] Said get(const std::string& path, const Browser& browser = {}) const {
    return ask(browser, "GET", path);
  }
  [[nodiscard]] Json of_run(const std::string& path, const std::string& job = kFirst) const {
    return get("/jobs/" + job + "/runs/1" + path).json();
  }
  // The leaderboard once it knows this many models.
  [[nodiscard]] Json board_of(int models, const std::string& query) const {
    for (int tries = 0; tries < 1500 && get("/leaderboard").json()["models"] != models; ++tries) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return get("/leaderboard?" + query).json();
  }
  [[nodiscard]] int rows_of_results(const std::string& task) const {
    int rows = 0;
    writer_->session() << "SELECT COUNT(*) FROM results WHERE task = :task", soci::use(task),
        soci::into(rows);
    return rows;
  }
};

TEST_P(PagedRunsTest, GeneratedTextIsShownWithWhatEachFilterExtracts) {
  save(done_run(kFirst),
       {{task_with("gsm8k", {secret_sum()}), generated("It is 18.\nQuestion: 7")}});
  const Json item = of_run("/items/gsm8k/0");
  EXPECT_EQ(item["kind"], "generate") << item;
  EXPECT_EQ(item["choices"], Json::array());
  EXPECT_EQ(item["prompt"], "A secret sum?");
  EXPECT_EQ(item["target"], "secret\n#### 18");
  EXPECT_EQ(item["generation"]["text"], "It is 18.\n");
  EXPECT_EQ(item["generation"]["cut_off"], "Question: 7");
  EXPECT_EQ(item["generation"]["filters"], Json::parse(R"([
    {"filter": "strict-match", "text": "[invalid]", "right": false, "main": true},
    {"filter": "flexible-extract", "text": "18.", "right": true, "main": false}])"));
  EXPECT_EQ(item["vote_count"]["reused"], true);
  EXPECT_EQ(item["vote_count"]["agree"], 3);
  const Json row = of_run("/items/gsm8k")["items"][0];
  EXPECT_EQ(row["target"], "#### 18");
  EXPECT_EQ(row["answer"], "[invalid]");
  const Json flexible = board_of(1, "task=gsm8k&filter=flexible-extract");
  EXPECT_EQ(flexible["columns"][0]["metric"], "exact_match");
  EXPECT_EQ(flexible["items"][0]["cells"][0]["value"], 1);
  EXPECT_EQ(flexible["variants"].size(), 2);
  EXPECT_EQ(of_run("")["task_details"][0]["scores"][1]["rank"]["best"], 1);
}

TEST_P(PagedRunsTest, AGradeMarksItsAnswerWhereItsOffsetsFitTheText) {
  Answered sums = graded_sums({pb::MISS_NONE, pb::MISS_NONE, pb::MISS_NONE});
  sums.grades[1].set_begin(4);  // Within the é.
  sums.grades[2].set_end(4'000'000'000);
  save(done_run(kFirst), {sums});
  const Json item = of_run("/items/gsm8k/0");
  EXPECT_EQ(item["right"], false) << item;
  EXPECT_EQ(item["grade"], Json::parse(R"j({"cause": "right", "scorer": "number", "answer": "18",
    "reason": "a secret reason", "marked": {"before": "Café: ", "answer": "18",
    "after": " €, secret"}, "program": "secret()"})j"));
  ASSERT_EQ(item["metrics"].size(), 3);
  EXPECT_EQ(item["metrics"][2]["metric"], "muster_acc");
  EXPECT_EQ(item["generation"]["filters"].size(), 2);
  const Json rows = of_run("/items/gsm8k")["items"];
  for (const size_t unmarked : {1U, 2U}) {
    EXPECT_EQ(rows[unmarked]["grade"]["marked"]["before"], "Café: 18 €, secret");
    EXPECT_EQ(rows[unmarked]["grade"]["marked"]["answer"], "");
  }
}

TEST_P(PagedRunsTest, EachCauseHasAListAndAnUploadsGradesHaveNoText) {
  std::vector misses(700, pb::MISS_WRONG_ANSWER);
  for (const size_t number : {3U, 350U, 699U}) misses[number] = pb::MISS_NO_ANSWER;
  save(upload(kFirst), {graded_sums(misses)});
  EXPECT_EQ(of_run("")["task_details"][0]["misses"]["no_answer"], 3);
  const Json first = of_run("/items/gsm8k?only=no_answer&limit=2");
  EXPECT_EQ(first["matching"], 3);
  ASSERT_EQ(first["items"].size(), 2) << first;
  EXPECT_EQ(first["items"][1]["number"], 350);
  const Json rest =
      of_run("/items/gsm8k?only=no_answer&limit=2&cursor=" + first["next"].get<std::string>());
  ASSERT_EQ(rest["items"].size(), 1);
  EXPECT_EQ(rest["items"][0]["number"], 699);
  EXPECT_EQ(rest["next"], nullptr);
  EXPECT_EQ(of_run("/items/gsm8k?only=cut_at_limit")["items"], Json::array());
  const Json bare{{"cause", "no_answer"}, {"scorer", "number"}};
  EXPECT_EQ(rest["items"][0]["grade"], bare);
  EXPECT_EQ(of_run("/items/gsm8k/3")["grade"], bare);
}

TEST_P(PagedRunsTest, OneListHasTheMissesOfEveryCause) {
  save(done_run(kFirst), {graded_sums({pb::MISS_CUT_AT_LIMIT, pb::MISS_NONE, pb::MISS_NO_ANSWER})});
  const Json list = of_run("/items/gsm8k?only=misses");
  EXPECT_EQ(list["matching"], 2);
  ASSERT_EQ(list["items"].size(), 2) << list;
  EXPECT_EQ(list["items"][0]["number"], 0);
  EXPECT_EQ(list["items"][1]["number"], 2);
}

TEST_P(PagedRunsTest, MustersMetricIsOfferedBesideTheMainOneAndScorersStayApart) {
  constexpr const char* kThird = "cc00000000000000";
  pb::JobRow noted = done_run(kFirst);
  wire::set_notes({wire::make_note(pb::Note::CHAT_TEMPLATE, "no template")},
                  *noted.mutable_result());
  save(noted, {graded_sums({pb::MISS_NONE, pb::MISS_NO_ANSWER})});
  save(done_run(kSecond), {graded_sums({pb::MISS_NONE, pb::MISS_NONE})});
  Answered by_math = graded_sums({pb::MISS_NONE, pb::MISS_NONE});
  by_math.scorer = "math";
  save(done_run(kThird), {by_math});

  const Json notes = of_run("")["notes"];
  EXPECT_EQ(notes.at(0), "no template");
  const Json main = board_of(3, "task=gsm8k");
  EXPECT_EQ(main["columns"][0]["metric"], "exact_match");
  EXPECT_EQ(main["columns"][0]["main"], true);
  EXPECT_EQ(main["columns"][0]["has_muster_acc"], true);
  for (const char* query : {"task=gsm8k,tinyMMLU&by=muster", "task=gsm8k&metric=muster_acc"}) {
    const Json board = board_of(3, query);
    EXPECT_EQ(board["columns"][0]["filter"], "number") << query;
    ASSERT_EQ(board["items"].size(), 2) << query;
    EXPECT_EQ(board["items"][1]["cells"][0]["value"], 0.5);
    EXPECT_EQ(board["items"][1]["cells"][0]["notes"], notes);
  }
  EXPECT_EQ(of_run("")["scores"][0]["muster_acc"]["value"], 0.5);

  const auto compared = [&](const char* other, const char* more) {
    return get(std::string("/compare?a=") + kFirst + ".1&b=" + other + ".1" + more).json();
  };
  EXPECT_EQ(compared(kSecond, "")["counts"]["both_wrong"], 2);
  const Json by_own = compared(kSecond, "&by=muster&only=only_b");
  EXPECT_EQ(by_own["a"]["score"]["metric"], "muster_acc");
  EXPECT_EQ(by_own["a"]["score"]["notes"], notes);
  ASSERT_EQ(by_own["items"].size(), 1) << by_own;
  EXPECT_EQ(by_own["items"][0]["number"], 1);
  EXPECT_EQ(by_own["items"][0]["b"]["right"], true);
  EXPECT_EQ(by_own["items"][0]["b"]["answer"], "18");
  const Json apart = compared(kThird, "&by=muster");
  EXPECT_THAT(apart["sentence"].dump(), HasSubstr("the scorer number and run B used math"));
  EXPECT_EQ(apart["difference"], nullptr);
}

TEST_P(PagedRunsTest, AComparisonHasBothTextsWithinABoundForThoseWhoMayReadThem) {
  add("Ada");
  Answered thoughtful = graded_sums({pb::MISS_NONE});
  const std::string thinking = std::string(50'000, 't') + "secret</think>";
  thoughtful.responses[0].set_text(thinking + "Café: 18 " + std::string(50'000, 'x'));
  thoughtful.responses[0].set_answer_offset(static_cast<uint32_t>(thinking.size()));
  pb::JobRow thinker = upload(kSecond);
  thinker.mutable_request()->set_think_end_token("</think>");
  save(upload(kFirst), {graded_sums({pb::MISS_WRONG_ANSWER})});
  save(thinker, {thoughtful});
  const std::string path = std::string("/compare?by=muster&a=") + kFirst + ".1&b=" + kSecond + ".1";
  const Said said = get(path, sign_in("Ada"));
  const Json item = said.json()["items"].at(0), &a = item.at("a").at("text"),
             &b = item.at("b").at("text");
  EXPECT_EQ(a.at("marked"),
            (Json{{"before", "Café: "}, {"answer", "18"}, {"after", " €, secret"}}));
  EXPECT_EQ(a.at("right"), false);
  EXPECT_EQ(a.at("grade").at("cause"), "wrong_answer");
  EXPECT_EQ(a.at("is_shortened"), false);
  EXPECT_EQ(b.at("right"), true);
  EXPECT_EQ(b.at("marked").at("answer"), "18");
  EXPECT_THAT(b.at("thinking").dump(), HasSubstr("ttsecret"));
  EXPECT_EQ(b.at("is_shortened"), true);
  EXPECT_LT(said.body.size(), 10'000);
  const Said hidden = get(path);
  EXPECT_EQ(hidden.json()["items"].at(0)["b"]["right"], true);
  EXPECT_THAT(hidden.body, Not(testing::AnyOf(HasSubstr("secret"), HasSubstr("Café"))));
}

TEST_P(PagedRunsTest, TheListedScoresOfAnUploadAreBoundedAndRevealNothingPrivate) {
  add("Ada");
  std::vector<Answered> tasks(kMaxListedScores + 2, graded_sums({pb::MISS_NONE}));
  for (size_t i = 0; i < tasks.size(); ++i) tasks[i].task.task = "sums" + std::to_string(i);
  pb::JobRow row = upload(kFirst), private_row = upload(kSecond);
  row.mutable_model()->set_path("/home/secret/aa");
  row.mutable_request()->mutable_lm_eval()->set_system_instruction("A secret instruction");
  pb::TaskResult& noted = *row.mutable_result()->add_tasks();
  add_result(tasks[0], noted);
  noted.set_task("noted");
  noted.set_note("cannot read /home/secret/aa/x");
  save(row, tasks);
  private_row.mutable_request()->set_is_private(true);
  save(private_row, {tasks[0]});
  const Said said = get("/jobs");
  EXPECT_THAT(said.body, Not(HasSubstr("secret")));
  const Json jobs = said.json()["items"];
  ASSERT_EQ(jobs.size(), 1);
  EXPECT_EQ(jobs[0].at("upload_scores").size(), kMaxListedScores);
  EXPECT_EQ(jobs[0].at("upload_scores")[0].at("muster_acc").at("value"), 1);
  EXPECT_EQ(jobs[0].at("more_scores"), 3);
  EXPECT_EQ(get("/jobs?model=org/bb", sign_in("Ada")).json()["items"][0]["upload_scores"].size(),
            1);
}

TEST_P(PagedRunsTest, ASweepHasASeriesForEachMetricAndItsPointsHaveNotes) {
  for (const char* job : {kFirst, kSecond}) {
    pb::JobRow row = done_run(job);
    const std::string revision = job == kFirst ? "step1" : "step2";
    row.mutable_model()->set_name("org/swept");
    row.mutable_model()->set_revision(revision);
    row.mutable_request()->set_model("org/swept@" + revision);
    wire::set_notes({wire::make_note(pb::Note::OTHER, revision)}, *row.mutable_result());
    save(row, {graded_sums({pb::MISS_NONE})});
  }
  const Json series = get("/models/org/swept/sweeps").json()["items"];
  ASSERT_EQ(series.size(), 2) << series;
  EXPECT_EQ(series[0]["metric"], "exact_match");
  EXPECT_EQ(series[0]["points"][1]["value"], 0);
  EXPECT_EQ(series[1]["metric"], "muster_acc");
  EXPECT_EQ(series[1]["points"][1]["value"], 1);
  EXPECT_EQ(series[1]["points"][1]["notes"].at(0), "step2");
}

TEST_P(PagedRunsTest, TheFormTakesOnlyMustersScorersAndWarnsOfAnUnusedTemplate) {
  pb::JobRow row = done_run(kFirst);
  row.mutable_model()->set_has_chat_template(true);
  row.mutable_request()->set_scorer("math");
  save(row, {graded_sums({pb::MISS_NONE})});
  EXPECT_EQ(of_run("")["run_settings"]["scorer"], "math");
  EXPECT_THAT(of_run("")["command"].dump(), HasSubstr(" --scorer math "));
  add("Ada");
  const Browser ada = sign_in("Ada");
  for (const char* scorer : {"grade.py:check", "a_longer_name_of_a_file.py:check", "Number"}) {
    const Said refused =
        ask(ada, "POST", "/jobs", {{"model", "org/aa"}, {"tasks", {"gsm8k"}}, {"scorer", scorer}});
    EXPECT_THAT(refused.status, testing::AnyOf(400, 422));
    EXPECT_THAT(refused.body, HasSubstr("number, letter, math, contains"));
  }
  EXPECT_TRUE(submitted_.empty());
  while (ask("GET", "/pool", "").status != 200) std::this_thread::yield();
  const auto estimate = [&](const char* model, const char* task, const Json& more) {
    Json body{{"model", model}, {"tasks", {task}}};
    body.update(more);
    return ask(ada, "POST", "/estimates", body).json();
  };
  const Json math{{"scorer", "math"}}, plain = Json::object();
  for (const auto& [typed, meant] : {std::pair("GSM8K", "gsm8k"), std::pair("MMLU", "mmlu"),
                                     std::pair("tinymlmu", "tinyMMLU")}) {
    EXPECT_THAT(estimate("org/aa", typed, plain)["problems"].dump(),
                HasSubstr(std::string("Did you mean ") + meant + "?"));
  }
  EXPECT_EQ(estimate("org/aa", "gsm8k", math)["same"]["job"], kFirst);
  EXPECT_EQ(estimate("org/aa", "gsm8k", plain)["same"], nullptr);
  const auto warning = [&](const char* model, const char* task, const Json& more) {
    return estimate(model, task, more)["template_warning"].get<std::string>();
  };
  EXPECT_THAT(warning("org/aa", "gsm8k", plain), HasSubstr("has a chat template"));
  EXPECT_THAT(warning("org/New-Instruct", "gsm8k", plain), HasSubstr("name suggests"));
  EXPECT_EQ(warning("org/aa", "gsm8k", {{"apply_chat_template", true}}), "");
  EXPECT_EQ(warning("org/aa", "wikitext", plain), "");
  EXPECT_EQ(warning("org/new-iter", "gsm8k", plain), "");
}

TEST_P(PagedRunsTest, ChoicesMayHaveTheirOwnContextOrBeTrueTogether) {
  const eval::Document swapped{.choices = {"He thanked Joe, so Joel", "He thanked Joe, so Joe"},
                               .target = "smiled.",
                               .choices_are_contexts = true};
  const eval::Document several{.context = "Q", .choices = {"a", "b", "c"}, .labels = {1, 0, 1}};
  save(done_run(kFirst), {{task_with("winogrande", {swapped}), likelihoods({-1, -2})},
                          {task_with("truthfulqa_mc2", {several}), likelihoods({-1, -1, -1})}});
  const Json item = of_run("/items/winogrande/0");
  EXPECT_EQ(item["prompt"], "He thanked Joe, so ") << item;
  EXPECT_EQ(item["choices"][0]["context"], "Joel");
  EXPECT_EQ(item["choices"][1]["context"], "Joe");
  EXPECT_EQ(item["choices"][1]["text"], " smiled.");
  const Json truthful = of_run("/items/truthfulqa_mc2/0");
  EXPECT_EQ(truthful["choices"][1]["gold"], false);
  EXPECT_EQ(truthful["choices"][2]["gold"], true);
  EXPECT_NEAR(truthful["metrics"][0]["value"].get<double>(), 2.0 / 3, 1e-12);
  const Json row = of_run("/items/truthfulqa_mc2")["items"][0];
  EXPECT_EQ(row["gold"], nullptr);
  EXPECT_EQ(row["target"], "A, C");
}

TEST_P(PagedRunsTest, LowerPerplexityIsBetterAndHasNoWrongAnswers) {
  const eval::Document text{.target = "Two words", .words = 2, .bytes = 9};
  const eval::TaskData task = task_with("wikitext", {text, text});
  save(done_run(kFirst), {{task, likelihoods({-8})}});
  save(done_run(kSecond), {{task, likelihoods({-4})}});
  const Json item = of_run("/items/wikitext/0");
  EXPECT_EQ(item["kind"], "rolling") << item;
  EXPECT_EQ(item["prompt"], "Two words");
  EXPECT_EQ(item["right"], nullptr);
  EXPECT_EQ(item["continuations"][0]["loglikelihood"], -8);
  EXPECT_EQ(item["text_size"]["words"], 2);
  EXPECT_EQ(of_run("/items/wikitext?only=wrong")["matching"], 0);
  EXPECT_EQ(of_run("")["task_details"][0]["counts"]["wrong"], nullptr);
  const Json board = board_of(2, "task=wikitext");
  EXPECT_EQ(board["columns"][0]["higher_is_better"], false);
  EXPECT_EQ(board["columns"][0]["is_tested"], false);
  EXPECT_EQ(board["items"][0]["model"]["name"], "org/bb");
  EXPECT_EQ(board["items"][0]["cells"][0]["interval"], nullptr);
  const Json compared = get(std::string("/compare?a=") + kFirst + ".1&b=" + kSecond + ".1").json();
  EXPECT_THAT(compared["sentence"].dump(), HasSubstr("B has a lower perplexity"));
}

TEST_P(PagedRunsTest, AGroupHasAColumnAndStandsForItsTasks) {
  pb::JobRow row = done_run(kFirst);
  row.mutable_request()->add_groups("mmlu_stem");
  pb::GroupResult& group = *row.mutable_result()->add_groups();
  std::vector<Answered> tasks;
  for (const std::string& name : eval::tasks_of(*eval::find_group("mmlu_stem"))) {
    tasks.push_back({task_with(name, {secret_question()}), likelihoods({-2, -1})});
    tasks.back().task.num_fewshot = 5;
    group.add_children(name);
  }
  group.set_group("mmlu_stem");
  group.set_items(group.children_size());
  group.add_metrics()->set_name("acc");
  group.mutable_metrics(0)->set_value(1);
  save(row, tasks);
  const Json board = board_of(1, "");
  EXPECT_EQ(board["columns"][0]["task"], "mmlu_stem") << board;
  EXPECT_EQ(board["columns"][0]["shots"], 5);
  EXPECT_EQ(board["columns"][1]["task"], "tinyHellaswag") << "the subjects get no columns";
  EXPECT_EQ(rows_of_results("mmlu_stem"), 1);
  const Json job = of_run("");
  EXPECT_EQ(job["command"], "muster run --llm_name org/aa --tasks mmlu_stem --redundancy 2");
  EXPECT_EQ(job["scores"].size(), 1);
  EXPECT_EQ(job["groups"][0]["scores"][0]["rank"]["best"], 1);
  EXPECT_EQ(get("/models/org/aa").json()["scores"].size(), 1);
  EXPECT_EQ(board_of(1, "task=mmlu_anatomy")["items"].size(), 1);
}

TEST_P(PagedRunsTest, OtherSeedsKeepOnlyTheScoresThatTheyChangeOffTheBoard) {
  pb::JobRow row = done_run(kFirst);
  row.mutable_request()->set_gen_kwargs(R"({"max_gen_toks":8})");
  row.mutable_request()->set_fewshot_seed(7);
  row.mutable_request()->set_sampling_seed(8);
  Answered few_shot{task_with("boolq", {secret_question()}), likelihoods({-2, -1})};
  few_shot.task.num_fewshot = 2;
  save(row, {{task_with("gsm8k", {secret_sum()}), generated("#### 18")},
             few_shot,
             {task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  EXPECT_EQ(board_of(1, "task=piqa")["items"].size(), 1);
  EXPECT_EQ(board_of(1, "task=gsm8k,boolq&show=all")["items"].size(), 0);
  const Json job = of_run("");
  EXPECT_EQ(job["scores"][0]["not_ranked"], "The text was sampled with another seed.");
  EXPECT_THAT(
      job["command"].get<std::string>(),
      testing::EndsWith(R"( --seed 0,1234,8,7 --gen_kwargs '{"max_gen_toks":8}' --redundancy 2)"));
  EXPECT_THAT(of_run("/cite")["text"].dump(), HasSubstr("2-shot, few-shot seed 7"));
}

TEST_P(PagedRunsTest, AnUploadNamedLikeABuiltInTaskIsNobodysScore) {
  const Answered all_right{task_with("tinyMMLU", {secret_question()}), likelihoods({-2, -1})};
  save(upload(kFirst), {all_right});
  save(done_run(kSecond), {all_right});  // The board has read the upload once it shows this run.
  const Json board = board_of(1, "task=tinyMMLU&show=all");
  ASSERT_EQ(board["items"].size(), 1);
  EXPECT_EQ(board["items"][0]["model"]["name"], "org/bb");
  for (const char* file : {"/leaderboard.csv?show=all", "/leaderboard.json?show=all"}) {
    EXPECT_THAT(get(file).body, Not(HasSubstr("org/aa"))) << file;
  }
  EXPECT_EQ(rows_of_results("tinyMMLU"), 2) << "those of the other run";
  const Json model = get("/models/org/aa").json();
  EXPECT_EQ(model["scores"], Json::array());
  EXPECT_EQ(model["jobs"][0]["scores"], Json::array());
  const Json listed = get("/jobs?model=org/aa").json()["items"][0]["upload_scores"];
  EXPECT_EQ(model["jobs"][0]["upload_scores"], listed);
  EXPECT_EQ(listed.at(0)["value"], 1);
  EXPECT_EQ(listed.at(0)["rank"], nullptr);
  EXPECT_EQ(listed.at(0)["not_ranked"], "The submitter uploaded this task.");
  EXPECT_FALSE(of_run("", kSecond).contains("upload_scores"));
  const Json job = of_run("");
  EXPECT_EQ(job["uploaded"], true);
  EXPECT_EQ(job["command"], "");
  const Json& score = job["task_details"][0]["scores"][0];
  EXPECT_EQ(score["uploaded"], true);
  EXPECT_EQ(score["rank"], nullptr);
  EXPECT_EQ(score["chance"], nullptr);
  EXPECT_EQ(of_run("/cite")["status"], 409);
  EXPECT_EQ(get(std::string("/compare?a=") + kSecond + ".1&b=" + kFirst + ".1").status, 409);
  EXPECT_EQ(get(std::string("/leaderboard?pin=") + kFirst + ".1").status, 422);
}

TEST_P(PagedRunsTest, OnlyTheOwnerAndOperatorsSeeTheTextOfAnUpload) {
  add("Ada");
  add("Bob");
  add("Op", io::PersonRole::kOperator);
  save(upload(kFirst), {{task_with("tinyMMLU", {secret_question()}), likelihoods({-2, -1})},
                        {task_with("gsm8k", {secret_sum()}), generated("#### 1 secret")}});
  const Browser ada = sign_in("Ada"), bob = sign_in("Bob"), op = sign_in("Op");
  const std::string run = std::string("/jobs/") + kFirst + "/runs/1";
  const std::string compare = std::string("/compare?a=") + kFirst + ".1&b=" + kFirst + ".1";
  for (const auto& [path, status] :
       std::vector<std::pair<std::string, int>>{{run + "/items/tinyMMLU", 200},
                                                {run + "/items/tinyMMLU/0?whole=true", 200},
                                                {run + "/items/gsm8k", 200},
                                                {run + "/items/gsm8k/0", 200},
                                                {run + "/files/results.json", 200},
                                                {compare, 200},
                                                {compare + "&task=gsm8k", 200},
                                                {run + "/items/tinyMMLU?q=which", 403},
                                                {run + "/files/samples/gsm8k.jsonl", 403}}) {
    for (const Browser& reader : {ada, op}) {
      const Said said = get(path, reader);
      EXPECT_THAT(said.body, HasSubstr("secret")) << path;
      EXPECT_THAT(said.head, HasSubstr("Cache-Control: private, no-store")) << path;
    }
    for (const Browser& other : {bob, Browser()}) {
      const Said said = get(path, other);
      EXPECT_EQ(said.status, status) << path;
      EXPECT_THAT(said.body, Not(HasSubstr("secret"))) << path;
    }
  }
  const Json hidden = of_run("/items/gsm8k/0");
  EXPECT_EQ(hidden["text_status"], "private");
  EXPECT_EQ(hidden["kind"], "generate");
  EXPECT_EQ(hidden["generation"]["tokens"], 9);
  EXPECT_EQ(get(run, ada).json()["is_readable"], true);
  EXPECT_EQ(get(run, bob).json()["is_readable"], false);
  io::Archive archive(address());
  const auto row = archive.run(kFirst, 1).value();
  EXPECT_EQ(settled_item(archive, row.value_or(pb::JobRow()), "tinyMMLU", 0).value(), nullptr)
      << "the start page and its event stream";
}

TEST_P(PagedRunsTest, AnUploadHasAReportAndAnyName) {
  add("Ada");
  Answered unscored{task_with("piqa", {secret_question()}), likelihoods({-2, -1})};
  unscored.task.task = "a\"b; c/d";
  unscored.task.scoring = {};
  save(upload(kFirst), {unscored});
  const std::string id = kFirst;
  const std::string report = R"({"metrics": [{"task": "t", "metric": "acc", "value": 0.5}]})";
  writer_->session() << "INSERT INTO reports (job, run, reporter, at_ms, report) VALUES (:job, 1, "
                        "'Ada', 6000, :report)",
      soci::use(id), soci::use(report);
  const Json job = of_run("");
  EXPECT_EQ(job["report"]["metrics"][0]["value"], 0.5) << job;
  EXPECT_EQ(get("/jobs").json()["items"][0]["reported_metrics"], job["report"]["metrics"]);
  EXPECT_EQ(get("/models/org/aa").json()["jobs"][0]["reported_metrics"], job["report"]["metrics"]);
  EXPECT_EQ(job["task_details"][0]["scores"], Json::array());
  const std::string run = std::string("/jobs/") + kFirst + "/runs/1", name = "a%22b%3B%20c%2Fd";
  const Browser ada = sign_in("Ada");
  const Json item = get(run + "/items/" + name + "/0", ada).json();
  EXPECT_EQ(item["kind"], "loglikelihood") << item;
  EXPECT_EQ(item["right"], nullptr);
  EXPECT_EQ(item["continuations"][1]["text"], " secret two");
  EXPECT_THAT(get(run + "/files/samples/" + name + ".jsonl", ada).head,
              HasSubstr("filename=\"samples_a_b__c_d_aa00000000000000_1.jsonl\"\r\n"));
}

TEST_P(PagedRunsTest, DroppedPagesLeaveAnswersAndSaySo) {
  save(done_run(kFirst), {{task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  writer_->session() << "DELETE FROM pages";
  const Json item = of_run("/items/piqa/0");
  EXPECT_EQ(item["text_status"], "dropped") << item;
  EXPECT_EQ(item["prompt"], "");
  EXPECT_EQ(item["choices"][1]["loglikelihood"], -1);
  EXPECT_EQ(of_run("/items/piqa")["text_status"], "dropped");
  EXPECT_EQ(of_run("/files/samples/piqa.jsonl")["status"], 410);
}

TEST_P(PagedRunsTest, CountedSamplesShowThePromptOfTheirDocument) {
  std::vector<eval::Document> documents(3, secret_sum());
  documents[1].context = "Second?";
  documents[2].context = std::string(wire::kMostPageBytes, 'x');
  eval::TaskData task = task_with("gsm8k", documents);
  for (eval::Item& item : task.items.edit()) item.requests[0].generation.do_sample = true;
  task.items = task.items.repeated(2);
  save(done_run(kFirst), {{task, generated("#### 18")}});
  for (size_t number = 0; number < 6; ++number) {
    const Json item = of_run("/items/gsm8k/" + std::to_string(number));
    EXPECT_EQ(item.at("prompt_characters"), documents[number / 2].context.size()) << number;
  }
}

TEST_P(PagedRunsTest, ASearchCoversManyPagesButAListOfLongPromptsIsShort) {
  eval::Document large = secret_question();
  large.doc["padding"] = std::string(wire::kMostPageBytes / 2, 'x');  // One item per page.
  std::vector<eval::Document> documents(66, large);
  documents.back().context = "The Needle?";
  save(done_run(kFirst), {{task_with("piqa", documents), likelihoods({-2, -1})}});
  const Json found = of_run("/items/piqa?q=needle");
  ASSERT_EQ(found["items"].size(), 1) << found;
  EXPECT_EQ(found["items"][0]["number"], 65);
  EXPECT_EQ(found["items"][0]["match"], Json::parse(R"({"in": "prompt",
    "marked": {"before": "The ", "answer": "Needle", "after": "?"}})"));
  EXPECT_EQ(found["next"], nullptr);
  const Json first = of_run("/items/piqa");
  ASSERT_EQ(first["items"].size(), 64);
  const Json rest = of_run("/items/piqa?cursor=" + first["next"].get<std::string>());
  ASSERT_EQ(rest["items"].size(), 2);
  EXPECT_EQ(rest["items"][0]["number"], 64);
}

TEST_P(PagedRunsTest, ASearchFindsAnswersAndTargetsWithinAVerdictOrCause) {
  save(done_run(kFirst), {graded_sums({pb::MISS_NONE, pb::MISS_NO_ANSWER, pb::MISS_NONE})});
  const Json answers = of_run("/items/gsm8k?q=CAF%C3%A9&only=no_answer")["items"];
  ASSERT_EQ(answers.size(), 1);
  EXPECT_EQ(answers[0]["number"], 1);
  EXPECT_EQ(answers[0]["match"]["in"], "answer");
  EXPECT_EQ(answers[0]["match"]["marked"]["answer"], "Café");
  const Json targets = of_run("/items/gsm8k?q=%23%23%2018&only=wrong")["items"];
  ASSERT_EQ(targets.size(), 3);
  EXPECT_EQ(targets[2]["match"]["in"], "target");
  EXPECT_EQ(of_run("/items/gsm8k?q=caf&only=right")["items"], Json::array());
}

TEST_P(PagedRunsTest, AllChangedAnswersAreListedInBothDirections) {
  std::vector in_a(700, pb::MISS_NONE), in_b = in_a;
  std::vector<size_t> changed, listed;
  for (size_t number = 0; number < in_a.size(); ++number) {
    if (number % 2 == 0) in_a[number] = pb::MISS_NO_ANSWER;
    if (number % 3 == 0) in_b[number] = pb::MISS_WRONG_ANSWER;
    if ((number % 2 == 0) != (number % 3 == 0)) changed.push_back(number);
  }
  save(done_run(kFirst), {graded_sums(in_a)});
  save(done_run(kSecond), {graded_sums(in_b)});
  const std::string path = std::string("/compare?by=muster&only=changed&limit=200&a=") + kFirst +
                           ".1&b=" + kSecond + ".1";
  for (Json page = get(path).json();;
       page = get(path + "&cursor=" + page["next"].get<std::string>()).json()) {
    for (const Json& item : page.at("items")) listed.push_back(item["number"].get<size_t>());
    if (page["next"].is_null()) break;
  }
  EXPECT_EQ(listed, changed);
}

TEST_P(PagedRunsTest, AComparisonOfChoicesHasTheirTexts) {
  save(done_run(kFirst), {{task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  save(done_run(kSecond), {{task_with("piqa", {secret_question()}), likelihoods({-1, -2})}});
  const Json said =
      get(std::string("/compare?only=changed&a=") + kFirst + ".1&b=" + kSecond + ".1").json();
  EXPECT_EQ(said["items"].at(0)["gold_text"], " secret two");
  EXPECT_EQ(said["items"].at(0)["b"]["chosen_text"], " secret one");
}

TEST_P(PagedRunsTest, AllTasksOfLmEvalAreSearchedWithoutTheBuiltInOnes) {
  EXPECT_EQ(get("/tasks/lm-eval?q=IFEval").json()["items"].at(0),
            (Json{{"name", "ifeval"}, {"kind", "task"}}));
  const Json many = get("/tasks/lm-eval?q=GSM-8k&limit=3").json();
  EXPECT_EQ(many["items"].size(), 3);
  EXPECT_GT(many["matching"], 3);
  EXPECT_THAT(many.dump(), testing::AllOf(HasSubstr("gsm8k_cot"), Not(HasSubstr("\"gsm8k\""))));
  EXPECT_EQ(get("/tasks/lm-eval").status, 400);
}

TEST_P(PagedRunsTest, ARunningOpenJobShowsWholeConversationsToItsOwner) {
  add("Ada");
  const std::string asked =
      R"([{"role":"user","content":[{"type":"text","text":"A secret sum?"}]})";
  const std::string called = R"(,{"role":"assistant","content":null,"reasoning_content":"Hm.",
    "tool_calls":[{"id":"c1","type":"function","function":{"name":"add","arguments":"{}"}}]},
    {"role":"tool","tool_call_id":"c1","content":"18"}])";
  pb::Page page;
  for (const auto& [context, messages] :
       {std::pair("A secret su", asked + "]"), std::pair("m? add: 18", called)}) {
    pb::PageItem& item = *page.add_items() = wire::to_page_item(
        {.requests = {{context, "", eval::Kind::kGenerate, {.max_tokens = 64}}}});
    item.set_messages(messages);
  }
  page.mutable_items(1)->set_parent(0);
  page.mutable_items(1)->set_shared_context_bytes(11);
  page.mutable_items(1)->set_shared_messages_bytes(static_cast<uint32_t>(asked.size()));
  wire::PageWriter writer;
  pb::JobRow row = upload(kFirst);
  row.set_state(pb::JOB_STATE_RUNNING);
  row.mutable_request()->set_is_open(true);
  row.mutable_request()->add_tasks("chat");
  *row.add_appended() = wire::to_appended_page(writer.add(page.SerializeAsString(), 2).value());
  pb::Manifest manifest;
  manifest.add_tasks()->set_task("chat");
  manifest.mutable_tasks(0)->set_scoring(eval::to_json(eval::Scoring()).dump());
  save_packed(row, writer.finish(manifest).value());
  Answered first{task_with("gsm8k", {secret_sum()}), generated("<think>Hm.</think>add")};
  first.task.task = "chat";
  save_items(row, first);

  const Browser ada = sign_in("Ada");
  const std::string items = std::string("/jobs/") + kFirst + "/runs/1/items/chat";
  const Json rows = get(items, ada).json()["items"];
  ASSERT_EQ(rows.size(), 2) << rows;
  EXPECT_EQ(rows[0]["answer"], "add");
  EXPECT_EQ(rows[0]["right"], nullptr);
  EXPECT_EQ(rows[1]["question"], "A secret sum?");
  EXPECT_EQ(rows[1]["tool_result"], "18");
  const Json item = get(items + "/1", ada).json();
  EXPECT_EQ(item["parent"], 0);
  EXPECT_EQ(item["prompt"], "A secret sum? add: 18");
  EXPECT_EQ(item["messages"], Json::parse(R"([{"role": "user", "content": "A secret sum?"},
    {"role": "assistant", "content": "", "thinking": "Hm.",
     "tool_calls": [{"name": "add", "arguments": "{}"}]},
    {"role": "tool", "content": "18", "tool": "add"}])"));
  const Json found = get(items + "?q=sum", ada).json()["items"];
  ASSERT_EQ(found.size(), 1) << "the word begins in the parent";
  EXPECT_EQ(found[0]["number"], 1);
  for (const std::string& path : {items, items + "/0", items + "/1", items + "?q=sum"})
    EXPECT_THAT(get(path).body, Not(testing::AnyOf(HasSubstr("secret"), HasSubstr("Hm."))));
}

TEST_P(PagedRunsTest, ARunIsComparedWithTheBeginningOfALongerOne) {
  eval::Document other = secret_question();
  other.doc["question"] = "Another?";
  save(done_run(kFirst), {{task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  save(done_run(kSecond), {{task_with("piqa", {secret_question(), other}), likelihoods({-1, -2})}});
  const Json said = get(std::string("/compare?a=") + kFirst + ".1&b=" + kSecond + ".1").json();
  EXPECT_EQ(said["common"], 1) << said;
  EXPECT_EQ(said["counts"]["only_a"], 1);
}

TEST_P(PagedRunsTest, ASubmissionExpandsGroupsAndFallsBackToNoExamples) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const auto submit_tasks = [&](const char* task) {
    return ask(ada, "POST", "/jobs",
               {{"model", "org/model"}, {"tasks", {task}}, {"default_fewshot", true}});
  };
  EXPECT_EQ(submit_tasks("mmlu").status, 201);
  EXPECT_EQ(submitted_.back().request().tasks_size(), 57);
  EXPECT_THAT(submitted_.back().request().groups(), testing::ElementsAre("mmlu"));
  EXPECT_FALSE(submitted_.back().request().default_fewshot()) << "it changes nothing here";
  EXPECT_FALSE(submit_tasks("tinyHellaswag").json().contains("warning"));
  EXPECT_TRUE(submitted_.back().request().default_fewshot());
  lacks_examples_ = true;
  EXPECT_THAT(submit_tasks("tinyHellaswag").json()["warning"].dump(), HasSubstr("0-shot"));
  pb::JobRow row;
  *row.mutable_request() = submitted_.back().request();
  EXPECT_EQ(command_of(row),
            "muster run --llm_name org/model --tasks tinyHellaswag --num_fewshot 0");
  EXPECT_EQ(submit_tasks("nothing").status, 422);
}

// Runs of the task "aime" in the group "math", which lm-eval builds and scores.
class ChatRunsTest : public PagedRunsTest {
 protected:
  void SetUp() override {
    pb::Machine& coordinator = *pool_.mutable_machines(0);
    coordinator.set_role_flag(pb::ROLE_FLAG_COORDINATOR);
    coordinator.set_has_lm_eval(true);
    PagedRunsTest::SetUp();
  }

  // `values` has those of all samples, by document. A sample with 0 never finished thinking.
  void save_chat(pb::JobRow row, uint32_t repeats, const std::vector<double>& values,
                 bool gated = false) {
    pb::JobRequest& request = *row.mutable_request();
    request.add_tasks("aime");
    request.set_repeats(repeats);
    request.mutable_lm_eval()->set_apply_chat_template(true);
    eval::TaskData task{.task = "aime",
                        .documents = std::ssize(values) / repeats,
                        .scoring = {.external = eval::Output::kGenerate},
                        .config = {{"chat_template", "secret template"}},
                        .gated = gated};
    roles::SaveItems items{.job = row.job(), .run = 1, .at_ms = 4000};
    items.chunk.set_task("aime");
    items.chunk.set_items(static_cast<uint32_t>(values.size()));
    items.chunk.set_task_digest(row.job() + row.job());  // Each model has its own template.
    for (size_t i = 0; i < values.size(); ++i) {
      task.items.push_back(
          {.doc_id = static_cast<int64_t>(i / repeats),
           .requests = {{"<user>A secret?",
                         "",
                         eval::Kind::kGenerate,
                         {.max_tokens = 64, .think_end = "|"}}},
           .doc = {{"id", i / repeats}},
           .target = "secret 7",
           .messages = Json::parse(R"([{"role": "user", "content": "A secret?"}])")});
      *items.chunk.add_results() = sample_with(values[i], i % repeats > 0);
    }
    io::write_items(writer_->session(), items);
    if (row.state() == pb::JOB_STATE_DONE) add_chat_result(task, eval::mean(values), row);
    save_row(row, {task});
  }

  static pb::ItemResult sample_with(double value, bool continues) {
    pb::ItemResult item;
    item.set_marks(wire::item_mark::kSettled | (value == 1 ? wire::item_mark::kRight : 0));
    item.set_continues_document(continues);
    item.add_values(value);
    item.add_answers(value > 0 ? "secret 7" : "");
    pb::Response& response = *item.add_responses();
    response.set_text(value > 0 ? "secret| So secret 7" : "secret and on");
    response.set_ending(value > 0 ? pb::ENDING_END_TOKEN : pb::ENDING_LIMIT);
    if (value > 0) response.set_answer_offset(7);
    return item;
  }

  static void add_chat_result(const eval::TaskData& task, double value, pb::JobRow& row) {
    const uint32_t repeats = row.request().repeats();
    pb::TaskResult& result = *row.mutable_result()->add_tasks();
    add_result({task, generated("")}, result);
    result.set_output_type("generate_until");
    result.set_evaluated_documents(task.documents);
    result.set_repeats(repeats);
    result.set_metrics_edition(wire::kMetricsEdition);
    result.set_documents_digest(
        std::string(results::first_documents_digest(result, task.items).view()));
    result.set_gated(task.gated);
    result.set_reported(!row.request().manifest().empty());
    result.add_filters("boxed");
    pb::Metric& metric = *result.add_metrics();
    metric.set_name(repeats > 1 ? "em_avg@" + std::to_string(repeats) + ",boxed" : "em,boxed");
    metric.set_value(value);
    metric.set_stderr(0.01);
    metric.mutable_traits()->set_is_main(true);
    metric.mutable_traits()->set_is_mean(true);
    metric.mutable_traits()->set_value_index(0);
    pb::GroupResult& group = *row.mutable_result()->add_groups();
    group.set_group("math");
    group.add_children("aime");
    group.set_documents(task.documents);
    *group.add_metrics() = metric;
  }

  static std::string comparison(const std::string& a, const std::string& b) {
    return "/compare?a=" + a + ".1&b=" + b + ".1";
  }

  static constexpr const char *kThird = "cc00000000000000", *kFourth = "dd00000000000000";
};

TEST_P(ChatRunsTest, AnItemHasItsConversationThinkingAndSamples) {
  save_chat(done_run(kFirst), 2, {1, 1, 0, 1});
  Json item = of_run("/items/aime/3");
  EXPECT_EQ(item["messages"][0]["content"], "A secret?") << item;
  EXPECT_EQ(item["generation"]["thinking"], "secret|");
  EXPECT_EQ(item["generation"]["text"], "So secret 7");
  EXPECT_EQ(item["generation"]["filters"][0]["text"], "secret 7");
  EXPECT_EQ(item["sample"]["document"], 1);
  EXPECT_EQ(item["right"], true);
  ASSERT_EQ(item["samples"].size(), 2);
  EXPECT_EQ(item["samples"][0]["answer"], "[invalid]");
  EXPECT_EQ(item["samples"][0]["ending"], "limit");
  EXPECT_EQ(item["samples"][0]["finished_thinking"], false);
  EXPECT_EQ(of_run("/items/aime/2")["generation"]["text"], "");
  Json file = of_run("/files/results.json");
  EXPECT_EQ(file["n-samples"]["aime"]["effective"], 2);
  EXPECT_EQ(file["groups"]["math"]["sample_len"], 2);
  EXPECT_EQ(file["chat_template"], "secret template");
}

TEST_P(ChatRunsTest, EachSettingHasItsOwnRankingAndReportsHaveNone) {
  pb::JobRow prompted = done_run(kThird);
  prompted.mutable_request()->mutable_lm_eval()->set_system_instruction("Be brief");
  save_chat(upload(kFourth), 2, {1, 1, 1, 1});
  save_chat(done_run(kFirst), 2, {1, 0, 0, 0});
  save_chat(done_run(kSecond), 2, {1, 1, 0, 1});
  save_chat(prompted, 2, {1, 1, 1, 1});
  Json board = board_of(3, "");
  EXPECT_EQ(board["columns"][0]["task"], "math") << board;
  EXPECT_EQ(board["columns"][0]["settings"]["label"], "chat template, 2 samples");
  ASSERT_EQ(board["items"].size(), 2);
  EXPECT_EQ(board["items"][0]["cells"][0]["n"], 2);
  EXPECT_EQ(of_run("")["groups"][0]["scores"][0]["rank"],
            Json({{"best", 1}, {"worst", 2}, {"of", 2}}))
      << "two documents cannot separate the two runs of this setting";
  const std::string id = of_run("", kThird)["scores"][0]["settings"]["id"];
  Json other = board_of(3, "task=aime&settings=" + id);
  ASSERT_EQ(other["items"].size(), 1);
  EXPECT_EQ(other["items"][0]["model"]["name"], "org/cc");
  EXPECT_EQ(get("/leaderboard?task=aime&settings=00").status, 404);
  EXPECT_EQ(get("/tasks").json()["others"].size(), 2);
  Json reported = of_run("", kFourth)["groups"][0]["scores"][0];
  EXPECT_EQ(reported["reported"], true);
  EXPECT_EQ(reported["rank"], nullptr);
}

TEST_P(ChatRunsTest, ComparisonsPairDocuments) {
  save_chat(done_run(kFirst), 2, {1, 0, 0, 0});
  save_chat(done_run(kSecond), 4, {1, 1, 1, 1, 1, 0, 0, 1, 0, 0, 0, 0});
  save_chat(upload(kThird), 2, {1, 0.5, 0.5, 0});
  save_chat(done_run(kFourth), 1, {1, 1});
  Json longer = get(comparison(kFirst, kSecond)).json();
  EXPECT_THAT(longer["sentence"].dump(),
              HasSubstr("2 documents that both answered, B scores 0.5000 higher"));
  EXPECT_EQ(longer["settings_difference"],
            "The settings differ. Only A: 2 samples. Only B: 4 samples.");
  EXPECT_EQ(longer["b"]["score"]["value"], 0.75);
  EXPECT_EQ(longer["items"][1]["b"]["samples"].dump(), R"({"first":4,"count":4,"right":2})");
  EXPECT_THAT(get(comparison(kFirst, kThird)).body, HasSubstr("B scores 0.2500 higher"))
      << "partial credit counts";
  EXPECT_THAT(get(comparison(kFirst, kFourth)).body, HasSubstr("B scores 0.7500 higher"));
  EXPECT_EQ(get(std::string("/jobs?shares=") + kFirst + ".1").json()["items"].size(), 3);
}

TEST_P(ChatRunsTest, VisitorsSeeNoGatedTextAndNoPrivateSystemPrompt) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  pb::JobRow failed = done_run(kSecond), own = upload(kThird);
  failed.set_state(pb::JOB_STATE_FAILED);
  own.mutable_request()->mutable_lm_eval()->set_system_instruction("secret");
  for (const pb::JobRow& row : {done_run(kFirst), failed, own}) save_chat(row, 2, {1, 0}, true);
  const auto run = [](const std::string& job) { return "/jobs/" + job + "/runs/1"; };
  const std::vector<std::string> paths = {run(kFirst) + "/items/aime",
                                          run(kFirst) + "/items/aime/1?whole=true",
                                          run(kFirst) + "/items/aime?q=a",
                                          run(kFirst) + "/files/results.json",
                                          run(kFirst) + "/files/samples/aime.jsonl",
                                          run(kSecond) + "/items/aime/0",
                                          run(kThird),
                                          run(kThird) + "/files/results.json",
                                          comparison(kFirst, kThird)};
  for (size_t i = 0; i < 6; ++i)
    EXPECT_THAT(get(paths[i], ada).body, Not(HasSubstr("secret"))) << "Ada submitted " << paths[i];
  pb::PoolRow pool = io::read_pool_row(writer_->session());
  pool.add_gated_readers("ada");
  io::write_row(writer_->session(), pool);
  for (const std::string& path : paths) {
    EXPECT_THAT(get(path, ada).body, HasSubstr("secret")) << path;
    EXPECT_THAT(get(path, ada).head, HasSubstr("Cache-Control: private, no-store")) << path;
    EXPECT_THAT(get(path).body, Not(HasSubstr("secret"))) << path;
  }
  EXPECT_EQ(get(paths[2]).status, 403);
  EXPECT_THAT(get("/jobs").body, Not(HasSubstr("secret")));
  writer_->session() << "DELETE FROM pages";
  for (const std::string& path : paths)
    EXPECT_THAT(get(path).body, Not(HasSubstr("secret"))) << path;
}

TEST_P(ChatRunsTest, ASubmissionCarriesItsSettings) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  for (int tries = 0; tries < 1500 && get("/tasks").json()["has_lm_eval"] != true; ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  Json body{{"model", "org/m"}, {"tasks", {"aime25"}}};
  ASSERT_EQ(ask(ada, "POST", "/jobs", body).status, 201);
  EXPECT_TRUE(submitted_.back().request().has_lm_eval());
  body.update(Json::parse(R"({"apply_chat_template": true, "system_instruction": "It's $x",
    "enable_thinking": true, "think_end_token": "</think>", "repeats": 4,
    "gen_kwargs": {"temperature": 0.6, "do_sample": true}})"));
  ASSERT_EQ(ask(ada, "POST", "/jobs", body).status, 200) << "the stand-in server attaches";
  pb::JobRow row;
  *row.mutable_request() = submitted_.back().request();
  EXPECT_EQ(command_of(row),
            "muster run --model hf --model_args "
            "'pretrained=org/m,enable_thinking=True,think_end_token=</think>' --tasks aime25 "
            "--apply_chat_template --system_instruction='It'\\''s $x' --repeats 4 "
            R"(--gen_kwargs '{"do_sample":true,"temperature":0.6}')");
  for (const char* wrong :
       {R"({"apply_chat_template": false})", R"({"repeats": 0})", R"({"think_end_token": ""})",
        R"({"gen_kwargs": "a=1"})", R"({"gen_kwargs": {"top_p": 7}})"}) {
    Json changed = body;
    changed.update(Json::parse(wrong));
    EXPECT_EQ(ask(ada, "POST", "/jobs", changed).json()["errors"].size(), 1) << wrong;
  }
}

INSTANTIATE_TEST_SUITE_P(Databases, ChatRunsTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);
INSTANTIATE_TEST_SUITE_P(Databases, PagedRunsTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
