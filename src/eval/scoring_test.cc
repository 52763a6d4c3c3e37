// tests/data/python.json has the expected values; see tools/models/make_python_reference.py.
// tests/scoring/lm_eval_results_test.cc compares whole tasks with lm-eval.
#include "eval/scoring.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <fstream>
#include <functional>

#include "base/source_path_for_test.h"
#include "eval/documents_digest.h"
#include "eval/exact_match.h"
#include "eval/irt.h"
#include "eval/perplexity.h"
#include "eval/pickle.h"
#include "eval/python_pattern.h"
#include "eval/python_random.h"
#include "eval/tasks/evaluate.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const Json& python(const char* section) {
  static const Json whole = Json::parse(std::ifstream(source_path("tests/data/python.json")));
  return whole.at(section);
}

std::string unhexed(const Json& hex) { return from_hex(hex.get<std::string>()).value(); }

TEST(PythonRandom, DrawsWhatPythonDraws) {
  for (const Json& expected : python("random")) {
    PythonRandom random(expected["seed"].get<uint64_t>());
    const size_t size = expected["size"], count = expected["sample"].size();
    EXPECT_EQ(Json(random.sample(size, count)), expected["sample"]);
    EXPECT_EQ(Json(random.choices(size, count)), expected["choices"]);
    EXPECT_EQ(random.random(), expected["random"].get<double>());
  }
}

Json matches_json(const PythonPattern& pattern, const std::string& text) {
  Json all = Json::array();
  const auto matches = pattern.find_all(text).value();
  for (const PythonPattern::Match& match : matches) {
    Json one = Json::array({match.whole});
    for (const std::string_view group : match.groups) one.push_back(std::string(group));
    all.push_back(std::move(one));
  }
  return all;
}

TEST(PythonPattern, MatchesWhatPythonMatches) {
  for (const Json& expected : python("patterns")) {
    const auto pattern = PythonPattern::compile(expected["pattern"]);
    ASSERT_TRUE(pattern) << pattern.error().message;
    for (size_t i = 0; i < python("texts").size(); ++i) {
      const std::string text = python("texts")[i];
      EXPECT_EQ(matches_json(*pattern, text).dump(), expected["matches"][i].dump())
          << expected["pattern"].dump();
      EXPECT_EQ(pattern->erase_all(text).value(), expected["erased"][i].get<std::string>());
    }
  }
}

// Python 3.11 knows neither the letter U+1E4D0 nor the digit U+11F50, which came with Unicode 15.
TEST(PythonPattern, ClassesDoNotDependOnOnigurumasVersion) {
  const std::string later = "\U0001E4D0\U00011F50";
  const auto without = [&](const char* pattern) {
    return PythonPattern::compile(pattern).value().erase_all("é٣-" + later).value();
  };
  EXPECT_EQ(without(R"(\w)"), "-" + later);
  EXPECT_EQ(without(R"(\W)"), "é٣");
  EXPECT_EQ(without(R"([\d-])"), "é" + later);
  EXPECT_EQ(without(R"(\D)"), "٣");
  EXPECT_EQ(without(R"([^\W\d])"), "٣-" + later);
  EXPECT_EQ(without(R"(-\B)"), "é٣" + later);
}

TEST(PythonPattern, RefusesInvalidAndLongPatterns) {
  EXPECT_THAT(PythonPattern::compile("(a").error().message, HasSubstr("invalid pattern '(a'"));
  EXPECT_THAT(PythonPattern::compile(std::string(1025, 'a')).error().message, HasSubstr("1024"));
  EXPECT_FALSE(PythonPattern::compile("\xff"));
}

TEST(PythonPattern, TheBudgetIsSharedByTheMatchesOfOneText) {
  const PythonPattern pattern = PythonPattern::compile("(?:a|a)+b|!").value();
  const std::string costly = std::string(14, 'a') + "!";
  EXPECT_EQ(pattern.find_all(costly).value().size(), 1u);
  std::string repeated;
  for (int i = 0; i < 200; ++i) repeated += costly;
  EXPECT_FALSE(pattern.find_all(repeated));
}

TEST(PythonPattern, TheLongestGenerationFitsTheBudget) {
  std::string text;
  while (text.size() < (48u << 10)) text += "1 + 1, ## 2.\n";
  for (const char* pattern : {"(?s).*#### ", "(-?[$0-9.,]{2,})|(-?[0-9]+)", R"(\.$)"}) {
    EXPECT_TRUE(PythonPattern::compile(pattern).value().find_all(text)) << pattern;
  }
}

TEST(Text, LowerIsPythons) {
  for (const Json& pair : python("lower")) {
    EXPECT_EQ(lower(pair[0].get<std::string>()), pair[1].get<std::string>());
  }
}

TEST(Filter, TakesTheSelectedMatchAndItsFirstGroup) {
  EXPECT_EQ(filtered({}, " as is "), " as is ");
  EXPECT_EQ(filtered({"f", R"( \d)", 1}, " 1 2 3"), "2");
  EXPECT_EQ(filtered({"f", R"( \d)", -3}, " 1 2 3"), "1");
  EXPECT_EQ(filtered({"f", R"( \d)", 3}, " 1 2 3"), "[invalid]");
  EXPECT_EQ(filtered({"f", "(a)|(b)"}, "b"), "b");
  EXPECT_EQ(filtered({"f", "(a)|(b)|c"}, "c"), "[invalid]");
  EXPECT_EQ(filtered({"f", "(a)|c"}, "c"), "");
}

TEST(ExactMatch, EachOptionAppliesToBothSides) {
  const auto matches = [](const ExactMatch& options, const char* one, const char* other) {
    EXPECT_FALSE(is_exact_match({}, one, other).value());
    return is_exact_match(options, one, other).value() &&
           is_exact_match(options, other, one).value();
  };
  EXPECT_TRUE(matches({.ignore_case = true}, "École", "école"));
  EXPECT_TRUE(matches({.ignore_punctuation = true}, "it's!", "its"));
  EXPECT_FALSE(matches({.ignore_punctuation = true}, "¿qué", "qué"));
  EXPECT_TRUE(matches({.strip = true}, " a\n", "a"));
  EXPECT_TRUE(matches({.ignored_patterns = {"^The "}}, "The owl", "owl"));
}

Scoring generation_scoring(const std::string& pattern) {
  return {.output = Output::kGenerate,
          .metrics = {{.name = "exact_match",
                       .measure = Measure::kExactMatch,
                       .filter = {"last", pattern, -1},
                       .is_main = true}},
          .exact_match = {.ignored_patterns = {","}, .ignore_case = true, .strip = true}};
}

TEST(Scoring, SurvivesJson) {
  for (const Scoring& scoring : {Scoring(), generation_scoring(R"(\d+)")}) {
    EXPECT_EQ(to_json(scoring_from_json(to_json(scoring)).value()), to_json(scoring));
  }
  EXPECT_EQ(generation_scoring("").main()->key(), "exact_match,last");
}

TEST(Scoring, MalformedJsonIsRefusedWithItsReason) {
  const std::vector<std::pair<std::function<void(Json&)>, const char*>> changes = {
      {[](Json& json) { json = 3; }, "output"},
      {[](Json& json) { json["output"] = "other"; }, "unknown output"},
      {[](Json& json) { json["output"] = "multiple_choice"; }, "output type lacks"},
      {[](Json& json) { json["metrics"][0]["aggregation"] = "perplexity"; }, "output type lacks"},
      {[](Json& json) { json["metrics"][0]["name"] = "a,b"; }, "letters"},
      {[](Json& json) { json["metrics"][0]["main"] = false; }, "exactly one"},
      {[](Json& json) { json["metrics"].push_back(Json(json["metrics"][0])); }, "twice"},
      {[](Json& json) { json["metrics"][0]["filter"]["pattern"] = "("; }, "invalid pattern"},
      {[](Json& json) { json["metrics"][0]["filter"]["match"] = 1LL << 32; }, "match must"},
      {[](Json& json) { json["exact_match"]["ignored_patterns"][0] = "["; }, "invalid pattern"}};
  for (const auto& [change, reason] : changes) {
    Json json = to_json(generation_scoring("a"));
    change(json);
    const auto scoring = scoring_from_json(json);
    ASSERT_FALSE(scoring) << reason;
    EXPECT_EQ(scoring.error().code, Code::kDataLoss);
    EXPECT_THAT(scoring.error().message, HasSubstr(reason));
  }
}

Scoring mass_scoring() {
  return {.output = Output::kMultipleChoice,
          .metrics = {{.name = "acc", .measure = Measure::kTrueMass, .is_main = true}}};
}

Item two_choices() { return {.requests = {{}, {}}, .lengths = {1, 1}, .labels = {1, 0}}; }

TEST(Evaluate, ItemsThatCannotBeJudgedAreRefused) {
  EXPECT_TRUE(check_item(mass_scoring(), two_choices()));
  const std::vector<std::function<void(Item&)>> changes = {
      [](Item& item) { item.gold = 2; },
      [](Item& item) { item.gold = -1; },
      [](Item& item) { item.lengths.pop_back(); },
      [](Item& item) { item.labels.clear(); },
      [](Item& item) { item.requests.clear(); },
      [](Item& item) { item.requests[1].kind = Kind::kRolling; }};
  for (const auto& change : changes) {
    Item item = two_choices();
    change(item);
    EXPECT_FALSE(check_item(mass_scoring(), item));
  }
}

TEST(Evaluate, ProbabilityMassDoesNotUnderflow) {
  const Verdict verdict = judge(mass_scoring(), two_choices(), {{-2000}, {-2000 - std::log(3.0)}});
  EXPECT_THAT(verdict.values, ElementsAre(testing::DoubleNear(0.75, 1e-12)));
  EXPECT_TRUE(verdict.is_right());
  EXPECT_FALSE(judge(mass_scoring(), two_choices(), {{-1}, {-1}}).is_right());
}

TEST(Evaluate, AnAnswerThatAPatternGivesUpOnIsWrongWithANote) {
  const TaskData task{.items = {{.requests = {{.kind = Kind::kGenerate}}, .target = "!"}},
                      .scoring = generation_scoring("(?:a|a)+b|!")};
  EXPECT_EQ(evaluate(task, {{{.text = "aa!"}}}).scores.at(0).value, 1);
  const Evaluation evaluation = evaluate(task, {{{.text = std::string(40, 'a') + "!"}}});
  EXPECT_EQ(evaluation.scores.at(0).value, 0);
  EXPECT_THAT(evaluation.note, HasSubstr("counts 1 of 1 answers as wrong"));
}

TEST(Evaluate, AValueThatIsNotFiniteIsOmittedWithANote) {
  const Measure measure = Measure::kLoglikelihood;
  TaskData task{.items = {{.requests = {{}}, .words = 1, .bytes = 1000}},
                .scoring = {.output = Output::kRolling,
                            .metrics = {{"words", measure, Aggregation::kWordPerplexity},
                                        {"bytes", measure, Aggregation::kBytePerplexity}}}};
  const Evaluation rolling = evaluate(task, {{{-1000}}});
  ASSERT_EQ(rolling.scores.size(), 1u);
  EXPECT_DOUBLE_EQ(rolling.scores[0].value, std::exp(1));
  EXPECT_THAT(rolling.note, HasSubstr("words is omitted: it exceeds"));

  task.scoring = {Output::kLoglikelihood, {{"perplexity", measure, Aggregation::kPerplexity}}};
  task.items.edit().resize(2, Item{.requests = {{}}});
  const Evaluation spread = evaluate(task, {{{-1}}, {{-800}}});
  EXPECT_FALSE(spread.scores.at(0).stderr_value);
  EXPECT_THAT(spread.note, HasSubstr("standard error of perplexity is omitted"));
}

TEST(Perplexity, SumsAreCompensatedAndBootstrapsBounded) {
  EXPECT_EQ(compensated_sum({1, 1e100, 1, -1e100}), 2);
  EXPECT_EQ(perplexity_resamples(20'000), 100'000u);
  EXPECT_EQ(perplexity_resamples(1'000'000), 2000u);
}

TEST(DocumentsDigest, DependsOnDocumentsAndTheirOrderButNotOnPrompts) {
  const Item one{.requests = {{"a", "b"}}, .doc = {{"q", 1}}}, two{.doc = {{"q", 2}}};
  const Item reworded{.requests = {{"c", "b"}}, .doc = one.doc};
  EXPECT_EQ(documents_digest({one, two}), documents_digest({reworded, two}));
  EXPECT_NE(documents_digest({one, two}), documents_digest({two, one}));
  EXPECT_NE(documents_digest({Item{.requests = one.requests}}),
            documents_digest({Item{.requests = reworded.requests}}));
}

TEST(Pickle, ReadsNumbersAndArraysOfEveryProtocol) {
  for (const Json& hex : python("pickle")["pickles"]) {
    const std::string bytes = unhexed(hex);
    const Pickle pickle = Pickle::parse(bytes).value();
    for (const auto& entry : python("pickle")["numbers"].items()) {
      const auto numbers = pickle.numbers(pickle.find({"in", entry.key()}).value());
      ASSERT_TRUE(numbers) << entry.key() << ": " << numbers.error().message;
      EXPECT_EQ(Json(numbers->shape), entry.value()["shape"]) << entry.key();
      EXPECT_EQ(Json(numbers->values), entry.value()["values"]) << entry.key();
    }
    for (size_t size = 0; size < bytes.size(); ++size) {
      EXPECT_FALSE(Pickle::parse(std::string_view(bytes).substr(0, size)));
    }
  }
}

TEST(Pickle, ACallIsAnInertValue) {
  const Pickle pickle = Pickle::parse(
                            "\x80\x02"
                            "cbuiltins\nint\nK\x07\x85R.")
                            .value();
  EXPECT_FALSE(pickle.numbers(pickle.root()));
}

TEST(Pickle, SizeAndNumberOfValuesAreLimited) {
  EXPECT_THAT(Pickle::parse(std::string(kMaxPickleBytes + 1, 'N')).error().message,
              HasSubstr("the limit is 16777216"));
  EXPECT_THAT(Pickle::parse("\x80\x04" + std::string(kMaxPickleValues + 1, '(')).error().message,
              HasSubstr("more than 2000000 values"));
}

TEST(Irt, EstimatesAreThoseOfScipy) {
  const std::string bytes = unhexed(python("irt")["pickle"]);
  for (const Json& expected : python("irt")["cases"]) {
    const auto parameters = read_irt_parameters(bytes, expected["scenario"]);
    ASSERT_TRUE(parameters) << parameters.error().message;
    EXPECT_NEAR(gp_irt(**parameters, expected["values"]), expected["gp_irt"].get<double>(), 1e-6);
  }
  EXPECT_EQ(read_irt_parameters(bytes, "gsm8k").error().message,
            "tinyBenchmarks.pkl: it has no entry 'gsm8k'");
}

TEST(Irt, WithoutParametersOrAllItemsOnlyTheRawMeanIsGiven) {
  TaskData task{.items = std::vector<Item>(100, two_choices()),
                .scoring = {.output = Output::kMultipleChoice,
                            .metrics = {{.name = "acc_raw", .is_main = true},
                                        {.name = "acc", .aggregation = Aggregation::kGpIrt}}}};
  std::vector<std::vector<Response>> responses(100, std::vector<Response>{{-1}, {-2}});
  EXPECT_THAT(evaluate(task, responses).estimate_note, HasSubstr("needs tinyBenchmarks.pkl"));
  task.irt_error = "its download failed";
  EXPECT_THAT(evaluate(task, responses).estimate_note, HasSubstr("its download failed"));
  task.irt_error.clear();

  task.irt = read_irt_parameters(unhexed(python("irt")["pickle"]), "mmlu").value();
  const Evaluation whole = evaluate(task, responses);
  EXPECT_EQ(whole.estimate_note, "");
  EXPECT_EQ(whole.scores.at(1).value, gp_irt(*task.irt, std::vector<double>(100, 1)));
  EXPECT_FALSE(whole.scores.at(1).stderr_value);

  task.items.edit().pop_back();
  responses.pop_back();
  const Evaluation limited = evaluate(task, responses);
  EXPECT_EQ(limited.scores.size(), 1u);
  EXPECT_EQ(limited.estimate_note, "acc is omitted: the gp-IRT estimate needs all 100 items");
}

}  // namespace
}  // namespace muster::eval
