#include "eval/scoring.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/printable.h"
#include "eval/python_pattern.h"

namespace muster::eval {
namespace {

constexpr size_t kMaxScoringMetrics = 16, kMaxIgnoredPatterns = 16, kMaxMetricNameBytes = 64;
constexpr int64_t kMaxMatchIndex = 1'000'000;

// In the order of the enumerators.
constexpr std::array<std::string_view, 5> kOutputNames{
    "multiple_choice", "loglikelihood", "loglikelihood_rolling", "generate_until", "unscored"};
constexpr std::array<std::string_view, 7> kMeasureNames{
    "accuracy",      "accuracy_per_length", "true_mass",      "greedy",
    "loglikelihood", "exact_match",         "exact_match_any"};
constexpr std::array<std::string_view, 6> kAggregationNames{
    "mean", "perplexity", "word_perplexity", "byte_perplexity", "bits_per_byte", "gp_irt"};

template <typename Enum, size_t kCount>
Result<Enum> get_enumerator(const Json& object, const char* key,
                            const std::array<std::string_view, kCount>& names) {
  MUSTER_TRY(const std::string name, get_string(object, key));
  const auto found = std::find(names.begin(), names.end(), name);
  if (found != names.end()) return static_cast<Enum>(found - names.begin());
  return fail(Code::kDataLoss, std::string("unknown ") + key + " '" + printable(name, 64) + "'");
}

// Such a name becomes a key in results files and in the database.
Result<std::string> get_key_name(const Json& object, const char* key) {
  MUSTER_TRY(std::string name, get_string(object, key));
  const bool is_plain = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-';
  });
  if (is_plain && !name.empty() && name.size() <= kMaxMetricNameBytes) return name;
  return fail(Code::kDataLoss, std::string(key) + " must be 1 to 64 letters, digits, '_' or '-'");
}

Result<const Json*> get_short_list(const Json& object, const char* key, size_t max_size) {
  const Json& list = get_or_null(object, key);
  if (list.is_array() && list.size() <= max_size) return &list;
  return fail(Code::kDataLoss, std::string(key) + " must be a list of at most " +
                                   std::to_string(max_size) + " entries");
}

Result<Filter> filter_from_json(const Json& json) {
  Filter filter;
  MUSTER_TRY(filter.name, get_key_name(json, "name"));
  MUSTER_TRY(filter.pattern, get_string(json, "pattern"));
  MUSTER_TRY_STATUS(PythonPattern::compile(filter.pattern));
  MUSTER_TRY(const int64_t match, get_int(json, "match"));
  if (match < -kMaxMatchIndex || match > kMaxMatchIndex) {
    return fail(Code::kDataLoss, "match must be between -1000000 and 1000000");
  }
  filter.match = static_cast<int>(match);
  return filter;
}

Result<Metric> metric_from_json(const Json& json) {
  Metric metric;
  MUSTER_TRY(metric.name, get_key_name(json, "name"));
  MUSTER_TRY(metric.measure, get_enumerator<Measure>(json, "measure", kMeasureNames));
  MUSTER_TRY(metric.aggregation,
             get_enumerator<Aggregation>(json, "aggregation", kAggregationNames));
  MUSTER_TRY(metric.filter, filter_from_json(get_or_null(json, "filter")));
  MUSTER_TRY(metric.is_main, get_bool(json, "main"));
  return metric;
}

Result<ExactMatch> exact_match_from_json(const Json& json) {
  ExactMatch options;
  MUSTER_TRY(const Json* patterns, get_short_list(json, "ignored_patterns", kMaxIgnoredPatterns));
  for (const Json& pattern : *patterns) {
    if (!pattern.is_string()) return fail(Code::kDataLoss, "ignored_patterns must be strings");
    options.ignored_patterns.push_back(pattern.get<std::string>());
    MUSTER_TRY_STATUS(PythonPattern::compile(options.ignored_patterns.back()));
  }
  MUSTER_TRY(options.ignore_case, get_bool(json, "ignore_case"));
  MUSTER_TRY(options.ignore_punctuation, get_bool(json, "ignore_punctuation"));
  MUSTER_TRY(options.strip, get_bool(json, "strip"));
  return options;
}

bool output_has_metric(Output output, const Metric& metric) {
  const Aggregation how = metric.aggregation;
  const bool is_averaged = how == Aggregation::kMean || how == Aggregation::kGpIrt;
  if (output != Output::kGenerate && !metric.filter.pattern.empty()) return false;
  switch (metric.measure) {
    case Measure::kAccuracy:
    case Measure::kAccuracyPerLength:
    case Measure::kTrueMass:
      return output == Output::kMultipleChoice && is_averaged;
    case Measure::kGreedy:
      return output == Output::kLoglikelihood && is_averaged;
    case Measure::kExactMatch:
    case Measure::kExactMatchAny:
      return output == Output::kGenerate && is_averaged;
    case Measure::kLoglikelihood:
      return !is_averaged && output == (how == Aggregation::kPerplexity ? Output::kLoglikelihood
                                                                        : Output::kRolling);
  }
  return false;
}

Status check_scoring_metrics(const Scoring& scoring) {
  std::set<std::string> keys;
  size_t main_metrics = 0;
  for (const Metric& metric : scoring.metrics) {
    const auto refuse = [&](std::string_view why) {
      return fail(Error{Code::kDataLoss, std::string(why)}.in("metric " + metric.key()));
    };
    if (!output_has_metric(scoring.output, metric)) return refuse("the output type lacks it");
    if (!keys.insert(metric.key()).second) return refuse("it is listed twice");
    const bool has_other_filter =
        std::any_of(scoring.metrics.begin(), scoring.metrics.end(), [&](const Metric& other) {
          return other.filter.name == metric.filter.name &&
                 (other.filter.pattern != metric.filter.pattern ||
                  other.filter.match != metric.filter.match);
        });
    if (has_other_filter) return refuse("another filter has the same name");
    main_metrics += metric.is_main ? 1 : 0;
  }
  if (main_metrics == 1 || scoring.output == Output::kUnscored) return {};
  return fail(Code::kDataLoss, "exactly one metric must be the main one");
}

Result<Scoring> read_scoring(const Json& json) {
  Scoring scoring;
  MUSTER_TRY(scoring.output, get_enumerator<Output>(json, "output", kOutputNames));
  if (scoring.output == Output::kUnscored && json.contains("external")) {
    MUSTER_TRY(scoring.external, get_enumerator<Output>(json, "external", kOutputNames));
  }
  if (scoring.output == Output::kUnscored && get_or_null(json, "metrics").empty()) return scoring;
  if (scoring.output == Output::kGenerate && get_or_null(json, "metrics") == Json::array())
    return scoring;
  MUSTER_TRY(const Json* metrics, get_short_list(json, "metrics", kMaxScoringMetrics));
  for (const Json& entry : *metrics) {
    MUSTER_TRY(Metric metric, metric_from_json(entry));
    scoring.metrics.push_back(std::move(metric));
  }
  MUSTER_TRY(scoring.exact_match, exact_match_from_json(get_or_null(json, "exact_match")));
  MUSTER_TRY(scoring.irt_scenario, get_string(json, "irt_scenario"));
  MUSTER_TRY_STATUS(check_scoring_metrics(scoring));
  return scoring;
}

}  // namespace

std::string_view to_string(Output output) { return kOutputNames.at(static_cast<size_t>(output)); }

std::optional<Output> to_output(std::string_view name) {
  const auto* found = std::ranges::find(kOutputNames, name);
  if (found == kOutputNames.end()) return std::nullopt;
  return static_cast<Output>(found - kOutputNames.begin());
}

std::string Metric::key() const { return filter.name == "none" ? name : name + "," + filter.name; }

bool Metric::higher_is_better() const {
  return aggregation == Aggregation::kMean || aggregation == Aggregation::kGpIrt;
}

bool Metric::is_proportion() const {
  return aggregation == Aggregation::kMean && measure != Measure::kTrueMass &&
         measure != Measure::kLoglikelihood;
}

const Metric* Scoring::main() const {
  for (const Metric& metric : metrics) {
    if (metric.is_main) return &metric;
  }
  return nullptr;
}

Json to_json(const Scoring& scoring) {
  if (scoring.external) {
    return {{"output", to_string(scoring.output)}, {"external", to_string(*scoring.external)}};
  }
  Json metrics = Json::array();
  for (const Metric& metric : scoring.metrics) {
    const Filter& filter = metric.filter;
    metrics.push_back(
        {{"name", metric.name},
         {"measure", kMeasureNames.at(static_cast<size_t>(metric.measure))},
         {"aggregation", kAggregationNames.at(static_cast<size_t>(metric.aggregation))},
         {"filter", {{"name", filter.name}, {"pattern", filter.pattern}, {"match", filter.match}}},
         {"main", metric.is_main}});
  }
  const ExactMatch& options = scoring.exact_match;
  return {{"output", to_string(scoring.output)},
          {"metrics", std::move(metrics)},
          {"exact_match",
           {{"ignored_patterns", options.ignored_patterns},
            {"ignore_case", options.ignore_case},
            {"ignore_punctuation", options.ignore_punctuation},
            {"strip", options.strip}}},
          {"irt_scenario", scoring.irt_scenario}};
}

Result<Scoring> scoring_from_json(const Json& json) {
  auto scoring = read_scoring(json);
  if (!scoring) return fail(Code::kDataLoss, "scoring: " + scoring.error().message);
  return scoring;
}

}  // namespace muster::eval
