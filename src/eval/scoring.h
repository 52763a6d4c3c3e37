#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace muster::eval {

// lm-eval's output types. The pool computes no metrics for kUnscored, which the plugin uses.
enum class Output : uint8_t { kMultipleChoice, kLoglikelihood, kRolling, kGenerate, kUnscored };

// "multiple_choice", "loglikelihood", "loglikelihood_rolling", "generate_until" or "unscored".
std::string_view to_string(Output output);
std::optional<Output> to_output(std::string_view name);

// How an item's responses become one value.
enum class Measure : uint8_t {
  kAccuracy,           // 1 if the most likely choice is the right one.
  kAccuracyPerLength,  // The same, with each log-likelihood divided by the choice's length.
  kTrueMass,           // The probability of the choices in Item::labels, among all choices.
  kGreedy,             // 1 if the continuation is what greedy decoding gives.
  kLoglikelihood,      // Of the item's only request.
  kExactMatch,         // 1 if the filtered text equals Item::target.
  kExactMatchAny,      // The same for any string of the JSON array in Item::target.
};

// How the items' values become the task's value.
enum class Aggregation : uint8_t {
  kMean,
  kPerplexity,
  kWordPerplexity,
  kBytePerplexity,
  kBitsPerByte,
  kGpIrt,  // tinyBenchmarks' estimate of the full benchmark's score.
};

// Takes the answer from generated text, like lm-eval's `regex` filter followed by `take_first`.
struct Filter {
  std::string name = "none";
  std::string pattern;  // Empty: the whole text.
  int match = 0;        // Which match, as a Python index: -1 is the last.
};

// The options of lm-eval's exact_match. They apply to the answer and to the target.
struct ExactMatch {
  std::vector<std::string> ignored_patterns;
  bool ignore_case = false, ignore_punctuation = false, strip = false;
};

struct Metric {
  std::string name;  // "acc".
  Measure measure = Measure::kAccuracy;
  Aggregation aggregation = Aggregation::kMean;
  Filter filter;
  bool is_main = false;  // It stands for the task, and decides whether an item is right.

  // As in pb::Metric: the name, followed by "," and the filter's name unless that is "none".
  [[nodiscard]] std::string key() const;
  [[nodiscard]] bool higher_is_better() const;
  // The mean of values that are 0 or 1.
  [[nodiscard]] bool is_proportion() const;
};

// Everything that turns a task's answers into numbers. Exactly one metric is the main one, except
// that kUnscored and questions without targets have no metrics.
struct Scoring {
  Output output = Output::kUnscored;
  std::vector<Metric> metrics;
  ExactMatch exact_match;
  std::string irt_scenario;  // With Aggregation::kGpIrt: "mmlu", "arc", ...
  // With kUnscored: the output type of a task that lm-eval scores when the job ends.
  std::optional<Output> external;

  [[nodiscard]] bool lacks_targets() const {
    return output == Output::kGenerate && metrics.empty();
  }
  // Null if there are no metrics.
  [[nodiscard]] const Metric* main() const;
};

Json to_json(const Scoring& scoring);
// kDataLoss if it is malformed, has an invalid pattern, or has a metric that its output lacks.
Result<Scoring> scoring_from_json(const Json& json);

}  // namespace muster::eval
