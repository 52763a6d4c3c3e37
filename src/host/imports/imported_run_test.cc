#include "host/imports/imported_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "host/imports/sample_layouts.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"

namespace muster::host {
namespace {

using testing::HasSubstr;

std::string generated_line(int id, const std::string& text, const Json& more = Json::object()) {
  Json line{{"doc_id", id},
            {"doc", {{"question", std::to_string(id)}}},
            {"target", "7"},
            {"arguments", {{"gen_args_0", {{"arg_0", "Q"}, {"arg_1", {{"until", "x"}}}}}}},
            {"resps", Json::array({Json::array({text})})},
            {"filter", "none"},
            {"metrics", {"exact_match"}},
            {"exact_match", text == "7" ? 1.0 : 0.0}};
  line.update(more);
  return line.dump() + "\n";
}

Result<ImportedRun> imported(const std::string& text, const Json& results = {}) {
  MUSTER_TRY(SampledTask samples, read_sampled_task(text, logged_filters("t", results)));
  samples.name = "t";
  return import_run({{std::move(samples), "f", &results}}, "f", std::nullopt);
}

TEST(ImportedRun, KeepsTheFilesMetricAndAddsMusterAcc) {
  const ImportedRun run = imported(generated_line(1, "It is 7.") + generated_line(0, "7")).value();
  const pb::TaskResult& task = run.row.result().tasks(0);
  EXPECT_TRUE(run.row.is_imported());
  EXPECT_EQ(wire::main_metric(task)->value(), 0.5);
  EXPECT_EQ(wire::scorer_metric(task.metrics())->value(), 1);
  EXPECT_EQ(run.chunks.at(0).at(0).results(0).responses(0).text(), "7") << "in the order of doc_id";
}

TEST(ImportedRun, ReadsTheListsOfOlderFiles) {
  const ImportedRun run =
      imported(R"({"doc_id": 0, "doc": {"x": NaN}, "target": 0, "acc": 0.0, )"
               R"("arguments": [["Q", " a"], ["Q", " b"], ["Q", " c"]], )"
               R"("resps": [[[-3.0, false]], [[-1.5, true]], [[-2.0, false]]]})")
          .value();
  EXPECT_EQ(run.row.result().tasks(0).output_type(), "multiple_choice");
  EXPECT_EQ(run.tasks.at(0).items.front().lengths.size(), 3U);
  EXPECT_EQ(run.chunks.at(0).at(0).results(0).responses(1).loglikelihood(), -1.5);
}

TEST(ImportedRun, FindsUnlistedMetricsWhoseNumbersAreTexts) {
  const auto metrics_of = [](const Json& more) {
    Json line = Json::parse(generated_line(0, "7", more));
    line.erase("metrics");
    const ImportedRun run = imported(line.dump()).value();
    std::vector<std::string> found;
    for (const pb::Metric& metric : run.row.result().tasks(0).metrics()) {
      if (!metric.traits().is_of_scorer())
        found.push_back(metric.name() + " " + std::to_string(metric.value()));
    }
    return found;
  };
  EXPECT_THAT(
      metrics_of({{"doc_id", "0"}, {"exact_match", "1.0"}, {"wer", "0.5"}, {"doc_hash", "12"}}),
      testing::ElementsAre("exact_match 1.000000", "wer 0.500000"));
  EXPECT_THAT(metrics_of({{"f1", "0.25"}, {"id", "17"}}),
              testing::ElementsAre("exact_match 1.000000", "f1 0.250000"));
}

TEST(ImportedRun, ReadsAnIndentedArray) {
  const std::string array =
      Json::parse("[" + generated_line(0, "7") + "," + generated_line(1, "8") + "]").dump(2);
  EXPECT_TRUE(is_samples_text(array));
  EXPECT_EQ(wire::main_metric(imported(array).value().row.result().tasks(0))->value(), 0.5);
  EXPECT_EQ(imported("# A comment\n").error().message,
            "line 1: expected a sample as one JSON object");
}

TEST(ImportedRun, NamesTheDocumentWhoseMetricIsMissing) {
  const std::string text =
      generated_line(0, "7") + generated_line(1, "7", {{"exact_match", nullptr}});
  EXPECT_THAT(imported(text).error().message, HasSubstr("document 1 has no finite exact_match"));
}

TEST(ImportedRun, TheOrderOfKeysDoesNotMatter) {
  const SampledTask task =
      read_sampled_task(R"({"doc_id": 0.0, "resps": [[[-1, false]], [[-2, false]]], "arguments": {)"
                        R"("gen_args_1": {"arg_1": " b", "arg_0": "Q"}, )"
                        R"("gen_args_0": {"arg_1": " a", "arg_0": "Q"}}})")
          .value();
  const eval::Request& first = task.documents.at(0).item.requests.at(0);
  EXPECT_EQ(first.context + first.continuation, "Q a");
}

TEST(ImportedRun, APerplexityIsNoMean) {
  const ImportedRun run = imported(R"({"doc_id": 0, "arguments": [["a b"]], "resps": [["-6"]], )"
                                   R"("metrics": ["word_perplexity"], "word_perplexity": [-6, 2]})")
                              .value();
  const pb::Metric& metric = run.row.result().tasks(0).metrics(0);
  EXPECT_DOUBLE_EQ(metric.value(), std::exp(3));
  EXPECT_TRUE(metric.traits().lower_is_better() && !metric.traits().is_mean());
}

TEST(ImportedRun, AJudgesVerdictsLead) {
  const Json grades = Json::array({Json{{"correct", false}, {"score", 0.25}}});
  const std::string line =
      generated_line(0, "7", {{"muster", {{"scorer", "judge:m"}, {"grades", grades}}}});
  const ImportedRun run = imported(line).value();
  EXPECT_EQ(wire::scorer_metric(run.grading.value().scores().tasks(0).metrics())->value(), 0.25);
  const Json other{{"results", {{"t", {{"muster_acc,judge:m", 1}}}}}};
  EXPECT_THAT(imported(line, other).error().message, HasSubstr("do not give"));
}

TEST(ImportedRun, RefusesWhatIsCutOrIncomplete) {
  const std::string two = generated_line(0, "7") + generated_line(1, "8");
  const auto error = [](const std::string& text, const Json& results = {}) {
    return imported(text, results).error().message;
  };
  EXPECT_THAT(error(two.substr(0, two.size() - 9)), HasSubstr("line 2: it is no complete JSON"));
  EXPECT_THAT(error(two + generated_line(0, "7", {{"filter", "other"}})),
              HasSubstr("line 3: the file ends with only 1 of 2 documents"));
  EXPECT_THAT(error(two, {{"n-samples", {{"t", {{"effective", 3}}}}}}),
              HasSubstr("ends after 2 documents"));
  EXPECT_THAT(error(two + two), HasSubstr("line 3: document 0 occurs twice"));
  EXPECT_THAT(error(generated_line(0, "", {{"resps", Json::array({Json::array({nullptr})})}})),
              HasSubstr("incomplete"));
  EXPECT_THAT(error(generated_line(0, "", {{"metrics", {"bleu"}}, {"bleu", {"a", "b"}}})),
              HasSubstr("put the results file"));
  EXPECT_THAT(error("\n"), HasSubstr("no samples"));
}

Json with_texts(const std::vector<std::string>& texts) {
  return {{"resps", Json::array({Json(texts)})}};
}

TEST(ImportedRun, LeavesOutTheResponsesThatPadAProcess) {
  const std::string first = generated_line(0, "7", with_texts({"7", "8"}));
  const std::string padded = generated_line(1, "7", with_texts({"7", "7", "8", "8"})) + first;
  EXPECT_THAT(read_sampled_task(padded).value().note, HasSubstr("1 document has more responses"));
  const pb::TaskResult task = imported(padded).value().row.result().tasks(0);
  EXPECT_EQ(task.items(), 4);
  EXPECT_EQ(wire::scorer_metric(task.metrics())->value(), 0.75);
  for (const std::vector<std::string>& texts : {std::vector<std::string>{"7"}, {"7", "7", "7"}}) {
    EXPECT_THAT(imported(first + generated_line(1, "7", with_texts(texts))).error().message,
                HasSubstr("but the first has 2"));
  }
}

std::string line_without_filter(int id, const std::string& text, double value) {
  Json line = Json::parse(generated_line(id, text, {{"exact_match", value}}));
  line.erase("filter");
  line.erase("metrics");
  return line.dump() + "\n";
}

TEST(ImportedRun, LinesWithoutAFilterFollowTheOrderOfTheFilters) {
  const std::string strict = line_without_filter(0, "7", 0) + line_without_filter(1, "8", 0);
  const std::string loose = line_without_filter(0, "7", 1) + line_without_filter(1, "8", 0);
  const auto metrics = [](const std::string& text, const std::string& results) {
    const ImportedRun run = imported(text, Json::parse(results)).value();
    std::string listed;
    for (const pb::Metric& metric : run.row.result().tasks(0).metrics()) {
      if (metric.traits().is_of_scorer() || !metric.traits().is_proportion()) continue;
      listed += metric.name() + "=" + Json(metric.value()).dump() + " ";
    }
    return listed;
  };
  EXPECT_EQ(metrics(strict + loose,
                    R"({"configs": {"t": {"filter_list": [{"name": "z"}, {"name": "a"}]}}})"),
            "exact_match,z=0.0 exact_match,a=0.5 ");
  EXPECT_EQ(metrics(loose, R"({"configs": {"t": {"filter_list": [{"name": "z"}]}},)"
                           R"("results": {"t": {"exact_match,z": 0.5}}})"),
            "exact_match,z=0.5 ");
  EXPECT_EQ(metrics(strict + loose, "null"), "exact_match,filter-1=0.0 exact_match,filter-2=0.5 ");
  EXPECT_EQ(metrics(loose, "null"), "exact_match=0.5 ");
  EXPECT_THAT(logged_filters("gsm8k", {}),
              testing::ElementsAre("strict-match", "flexible-extract"));
  EXPECT_THAT(imported(strict + line_without_filter(0, "7", 1)).error().message,
              HasSubstr("only 1 of 2"));
  EXPECT_THAT(imported(strict + line_without_filter(0, "9", 0)).error().message,
              HasSubstr("line 3: document 0 occurs twice"));
}

TEST(ImportedRun, TheHashOfItsLinesShowsThatASelectionIsWhole) {
  const Json hashes{{"doc_hash", "d"}, {"prompt_hash", "p"}, {"target_hash", "t"}};
  Json results;
  results["n-samples"]["t"]["effective"] = 1319;
  results["task_hashes"]["t"] = sha256("dptdpt").hex();
  EXPECT_TRUE(imported(generated_line(5, "7", hashes) + generated_line(9, "7", hashes), results));
  EXPECT_THAT(imported(generated_line(5, "7", hashes), results).error().message,
              HasSubstr("truncated"));
}

TEST(ImportedRun, AQuestionMayHaveOneChoice) {
  const std::string one =
      R"({"doc_id": 0, "exact_match": 1, "arguments": [["Q", " a"]], "resps": [[[-1, true]]]})"
      "\n";
  const std::string two =
      R"({"doc_id": 1, "exact_match": 0, "arguments": [["R", " a"], ["R", " b"]], )"
      R"("resps": [[[-1, false]], [[-2, false]]]})"
      "\n";
  for (const std::string& text : {one + two, two + one}) {
    const pb::TaskResult task = imported(text).value().row.result().tasks(0);
    EXPECT_EQ(task.output_type(), "multiple_choice");
    EXPECT_EQ(wire::main_metric(task)->value(), 0.5);
  }
  EXPECT_THAT(imported(two + generated_line(0, "7")).error().message, HasSubstr("the kind of"));
}

TEST(ImportedRun, OnlyAMetricThatShouldRiseMakesAnswersRightOrWrong) {
  const auto task_with = [](const std::string& metric, const std::string& results) {
    const std::string line =
        generated_line(0, "7", {{"metrics", Json::array({metric})}, {metric, 0}});
    return imported(line, Json::parse(results)).value().row.result().tasks(0);
  };
  const pb::TaskResult unknown = task_with("wer", "null");
  EXPECT_TRUE(unknown.metrics(0).traits().direction_is_unknown());
  EXPECT_FALSE(unknown.metrics(0).traits().is_proportion());
  EXPECT_TRUE(unknown.misses().empty());
  EXPECT_THAT(unknown.note(), HasSubstr("whether a higher wer is better"));
  for (const char* results :
       {R"({"higher_is_better": {"t": {"wer": false}}})",
        R"({"configs": {"t": {"metric_list": [{"metric": "wer", "higher_is_better": false}]}}})"}) {
    const pb::TaskResult lower = task_with("wer", results);
    EXPECT_TRUE(lower.metrics(0).traits().lower_is_better());
    EXPECT_FALSE(lower.metrics(0).traits().direction_is_unknown());
    EXPECT_TRUE(lower.misses().empty());
  }
  for (const char* metric :
       {"pass@1", "prompt_level_strict_acc", "rougeL_max", "f1", "math_verify"})
    EXPECT_EQ(task_with(metric, "null").misses(pb::MISS_WRONG_ANSWER), 1) << metric;
}

TEST(ImportedRun, NotesMissesThatLookCut) {
  const auto note = [](const std::string& ending, size_t bytes) {
    std::string text, lines;
    while (text.size() < bytes) text += "We add 1 to it. ";
    for (int id = 0; id < 3; ++id) lines += generated_line(id, text + ending);
    return imported(lines).value().row.result().tasks(0).note();
  };
  EXPECT_THAT(note("Then 3 times", 800), HasSubstr("3 of 3 misses look cut"));
  EXPECT_THAT(note("Then 3 times", 100), testing::Not(HasSubstr("look cut")));
  EXPECT_THAT(note("So it is **9.**\n", 800), testing::Not(HasSubstr("look cut")));
  EXPECT_THAT(note("\n#### 9", 800), testing::Not(HasSubstr("look cut")));
}

TEST(ImportedRun, ReadsTheMessagesOfAChatApi) {
  const Json messages = Json::parse(R"([{"role": "user", "content": "Why?\nA. So"}])");
  for (const Json& prompt : {Json::array({messages.dump()}), Json(messages.dump()), messages}) {
    Json more;
    more["arguments"]["gen_args_0"] = {{"arg_0", prompt}, {"arg_1", Json::object()}};
    EXPECT_EQ(imported(generated_line(0, "7", more)).value().tasks.at(0).items.front().messages,
              messages);
  }
  for (const char* other : {R"("[{x")", R"(["Q"])", "[]", R"([{"role": "user"}])", "3"})
    EXPECT_TRUE(messages_in_prompt(Json::parse(other)).is_null()) << other;
}

TEST(ImportedRun, CountsCutTexts) {
  const Json grades = Json::array({Json{{"reached_limit", true}}});
  const std::string line = generated_line(0, "8", {{"muster", {{"grades", grades}}}});
  EXPECT_EQ(imported(line).value().row.result().tasks(0).cut_texts(), 1);
}

}  // namespace
}  // namespace muster::host
