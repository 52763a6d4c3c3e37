#include "host/imports/imported_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <utility>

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
  MUSTER_TRY(SampledTask samples, read_sampled_task(text));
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

}  // namespace
}  // namespace muster::host
