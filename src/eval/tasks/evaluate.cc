#include "eval/tasks/evaluate.h"

#include <algorithm>
#include <cmath>
#include <numbers>

#include "base/check.h"
#include "eval/exact_match.h"
#include "eval/irt.h"
#include "eval/metric.h"
#include "eval/perplexity.h"
#include "eval/tasks/item_flaws.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

bool uses_measure(const Scoring& scoring, Measure measure) {
  return std::any_of(scoring.metrics.begin(), scoring.metrics.end(),
                     [&](const Metric& metric) { return metric.measure == measure; });
}

Kind request_kind_of(Output output) {
  if (output == Output::kRolling) return Kind::kRolling;
  return output == Output::kGenerate ? Kind::kGenerate : Kind::kLoglikelihood;
}

// Empty if nothing is wrong.
std::string choices_defect(const Scoring& scoring, const Item& item) {
  const size_t choices = item.requests.size();
  if (item.lengths.size() != choices) return "it needs one length per choice";
  if (*std::min_element(item.lengths.begin(), item.lengths.end()) < 0) {
    return "a choice has a negative length";
  }
  if (item.gold < 0 || item.gold >= static_cast<int64_t>(choices)) {
    return "its gold index is " + std::to_string(item.gold) + ", but it has " +
           std::to_string(choices) + " choices";
  }
  if (item.labels.empty() && !uses_measure(scoring, Measure::kTrueMass)) return "";
  const bool are_flags = std::all_of(item.labels.begin(), item.labels.end(),
                                     [](int64_t label) { return label == 0 || label == 1; });
  return are_flags && item.labels.size() == choices ? "" : "it needs a label of 0 or 1 per choice";
}

std::string item_defect(const Scoring& scoring, const Item& item) {
  if (item.requests.empty()) return "it has no requests";
  if (scoring.output == Output::kUnscored) return "";
  // A text with token lists is scored like a rolling one, but after a context.
  const bool is_listed_text =
      scoring.output == Output::kRolling && item.requests.front().lists_tokens;
  const Kind kind = is_listed_text ? Kind::kLoglikelihood : request_kind_of(scoring.output);
  if (std::any_of(item.requests.begin(), item.requests.end(),
                  [&](const Request& request) { return request.kind != kind; })) {
    return "a request does not fit the output type " + std::string(to_string(scoring.output));
  }
  if (scoring.output == Output::kMultipleChoice) return choices_defect(scoring, item);
  if (item.requests.size() != 1) return "it must have exactly one request";
  if (uses_measure(scoring, Measure::kExactMatchAny) &&
      accepted_answers(Measure::kExactMatchAny, item.target).empty()) {
    return "its target must be a JSON array of 1 to 1,000 strings";
  }
  return item.words < 0 || item.bytes < 0 ? "it has a negative number of words or bytes" : "";
}

// Shifted by the largest log-likelihood, so that long choices do not underflow to 0 / 0.
double true_mass(const Item& item, const std::vector<Response>& responses) {
  double largest = responses.front().loglikelihood;
  for (const Response& response : responses) largest = std::max(largest, response.loglikelihood);
  double of_true = 0, of_all = 0;
  for (size_t i = 0; i < responses.size(); ++i) {
    const double mass = std::exp(responses[i].loglikelihood - largest);
    of_all += mass;
    if (item.labels[i] == 1) of_true += mass;
  }
  return of_true / of_all;
}

// `answer` is set to what the filter extracts, as it is compared, unless that finds nothing.
Result<double> exact_match_value(const Scoring& scoring, const Metric& metric, const Item& item,
                                 const Response& response, std::string& answer) {
  const std::string text = answer_text(item.requests.front().generation, response);
  MUSTER_TRY(const std::string found, apply_filter(metric.filter, text));
  if (found != kNoFilterMatch)
    answer = normalized_answer(scoring.exact_match, found).value_or(found);
  for (const std::string& target : accepted_answers(metric.measure, item.target)) {
    MUSTER_TRY(const bool matches, is_exact_match(scoring.exact_match, found, target));
    if (matches) return 1.0;
  }
  return 0.0;
}

// Fails only if a pattern gives up.
Result<double> measured_value(const Scoring& scoring, const Metric& metric, const Item& item,
                              const std::vector<Response>& responses, std::string& answer) {
  MUSTER_CHECK(!responses.empty() && responses.size() == item.requests.size());
  const auto gold = static_cast<size_t>(item.gold);
  switch (metric.measure) {
    case Measure::kAccuracy:
      return picks_of(item, responses).plain == gold ? 1.0 : 0.0;
    case Measure::kAccuracyPerLength:
      return picks_of(item, responses).per_length == gold ? 1.0 : 0.0;
    case Measure::kTrueMass:
      return true_mass(item, responses);
    case Measure::kGreedy:
      return responses.front().is_greedy ? 1.0 : 0.0;
    case Measure::kLoglikelihood:
      return responses.front().loglikelihood;
    case Measure::kExactMatch:
    case Measure::kExactMatchAny:
      break;
  }
  return exact_match_value(scoring, metric, item, responses.front(), answer);
}

// `abandoned` counts, for each metric, the answers on which a pattern gave up.
Verdict verdict_on(const Scoring& scoring, const Item& item, const std::vector<Response>& responses,
                   std::vector<size_t>& abandoned) {
  const std::vector<std::string> filters = extracting_filters(scoring);
  Verdict verdict{.doc_id = item.doc_id};
  for (const Metric& metric : scoring.metrics) {
    std::string answer;
    const Result<double> value = measured_value(scoring, metric, item, responses, answer);
    if (!value) ++abandoned[verdict.values.size()];
    verdict.values.push_back(value.value_or(0));
    const bool extracts = !metric.filter.pattern.empty();
    if (&metric == scoring.main() && metric.measure != Measure::kLoglikelihood)
      verdict.reason = reason_for(verdict.values.back() > 0.5, !extracts || !answer.empty());
    // Without a filter, the whole text is the answer that takes part in maj@K.
    if (!extracts && item.requests.front().kind == Kind::kGenerate)
      verdict.metric_answers[static_cast<uint32_t>(verdict.values.size() - 1)] = answer;
    const size_t next = verdict.answers.size();
    if (extracts && next < filters.size() && filters[next] == metric.filter.name)
      verdict.answers.push_back(std::move(answer));
  }
  return verdict;
}

// Computes the metrics of one task, one after the other.
class TaskEvaluator {
 public:
  TaskEvaluator(const TaskData& task, const std::vector<std::vector<Response>>& responses)
      : task_(task), abandoned_(task.scoring.metrics.size()) {
    for (size_t i = 0; i < responses.size(); ++i)
      evaluation_.verdicts.push_back(
          verdict_on(task.scoring, task.items.read(i, Detail::kScoring), responses[i], abandoned_));
  }

  Evaluation run() && {
    for (const Metric& metric : task_.scoring.metrics) {
      auto score = aggregated(metric, values_of(metric));
      if (score) score = finite(*std::move(score));
      if (score) {
        evaluation_.scores.push_back(*std::move(score));
      } else if (metric.aggregation == Aggregation::kGpIrt) {
        evaluation_.estimate_note = metric.key() + " is omitted: " + score.error().message;
      } else {
        note(metric.key() + " is omitted: " + score.error().message);
      }
    }
    for (const ItemFlaw& flaw : find_item_flaws(task_)) note(flaw.text);
    return std::move(evaluation_);
  }

 private:
  void note(const std::string& text) {
    evaluation_.note += (evaluation_.note.empty() ? "" : "; ") + text;
  }

  std::vector<double> values_of(const Metric& metric) {
    const auto index = static_cast<size_t>(&metric - task_.scoring.metrics.data());
    std::vector<double> values;
    for (const Verdict& verdict : evaluation_.verdicts) values.push_back(verdict.values[index]);
    if (const size_t abandoned = abandoned_[index]; abandoned > 0) {
      note(metric.key() + " counts " + std::to_string(abandoned) + " of " +
           std::to_string(values.size()) +
           " answers as wrong because a pattern exceeded its backtracking limit");
    }
    return values;
  }

  Result<Score> aggregated(const Metric& metric, const std::vector<double>& values) {
    if (values.empty()) return fail(Code::kFailed, "the task has no items");
    if (!std::all_of(values.begin(), values.end(), [](double x) { return std::isfinite(x); })) {
      return fail(Code::kFailed, "the value of an item is not finite");
    }
    switch (metric.aggregation) {
      case Aggregation::kMean:
        return Score{metric, mean(values), mean_stderr(values)};
      case Aggregation::kPerplexity:
        return Score{metric, perplexity(values), bootstrapped(metric, values)};
      case Aggregation::kWordPerplexity:
        return Score{metric, std::exp(nats_per(&Item::words, values)), {}};
      case Aggregation::kBytePerplexity:
        return Score{metric, std::exp(nats_per(&Item::bytes, values)), {}};
      case Aggregation::kBitsPerByte:
        return Score{metric, nats_per(&Item::bytes, values) / std::numbers::ln2, {}};
      case Aggregation::kGpIrt:
        break;
    }
    return estimated(metric, values);
  }

  std::optional<double> bootstrapped(const Metric& metric, const std::vector<double>& values) {
    if (values.size() < 2) return std::nullopt;
    if (const size_t count = perplexity_resamples(values.size()); count < kPerplexityResamples) {
      note("the standard error of " + metric.key() + " is from " + std::to_string(count) +
           " resamples instead of " + std::to_string(kPerplexityResamples));
    }
    return perplexity_stderr(values);
  }

  [[nodiscard]] double nats_per(int64_t Item::*unit, const std::vector<double>& values) const {
    double units = 0;
    for (size_t i = 0; i < task_.items.size(); ++i) {
      units += static_cast<double>(task_.items.read(i, Detail::kScoring).*unit);
    }
    return -compensated_sum(values) / units;
  }

  [[nodiscard]] Result<Score> estimated(const Metric& metric,
                                        const std::vector<double>& values) const {
    const size_t needed = task_.irt ? task_.irt->anchors.size() : kIrtAnchors;
    if (values.size() != needed) {
      return fail(Code::kFailed,
                  "the gp-IRT estimate needs all " + std::to_string(needed) + " items");
    }
    if (!task_.irt_error.empty()) {
      return fail(Code::kFailed, "the gp-IRT estimate needs its parameters: " + task_.irt_error);
    }
    if (!task_.irt) {
      return fail(Code::kFailed,
                  "the gp-IRT estimate needs tinyBenchmarks.pkl, which the coordinator does not "
                  "have (see its --irt_file)");
    }
    return Score{metric, gp_irt(*task_.irt, values), {}};
  }

  Result<Score> finite(Score score) {
    if (!std::isfinite(score.value)) {
      return fail(Code::kFailed, std::isnan(score.value)
                                     ? "it is undefined"
                                     : "it exceeds the largest number, 1.8e308");
    }
    if (score.stderr_value && !std::isfinite(*score.stderr_value)) {
      score.stderr_value.reset();
      note("the standard error of " + score.metric.key() + " is omitted: it is not finite");
    }
    return score;
  }

  const TaskData& task_;
  std::vector<size_t> abandoned_;
  Evaluation evaluation_;
};

}  // namespace

Status check_item(const Scoring& scoring, const Item& item) {
  const std::string defect = item_defect(scoring, item);
  if (defect.empty()) return {};
  return fail(Code::kDataLoss, "document " + std::to_string(item.doc_id) + ": " + defect);
}

std::string cut_at_stops(std::string text, const std::vector<std::string>& until) {
  for (const std::string& stop : until) {
    if (!stop.empty()) text.resize(std::min(text.size(), text.find(stop)));
  }
  return text;
}

std::string answer_text(const Generation& generation, const Response& response) {
  return cut_at_stops(split_thinking(generation, response).answer, generation.until);
}

std::string filtered(const Filter& filter, const std::string& text) {
  return apply_filter(filter, text).value_or(kNoFilterMatch);
}

std::vector<std::string> extracting_filters(const Scoring& scoring) {
  std::vector<std::string> names;
  for (const Metric& metric : scoring.metrics) {
    if (!metric.filter.pattern.empty() && std::ranges::count(names, metric.filter.name) == 0)
      names.push_back(metric.filter.name);
  }
  return names;
}

Verdict judge(const Scoring& scoring, const Item& item, const std::vector<Response>& responses) {
  std::vector<size_t> abandoned(scoring.metrics.size());
  return verdict_on(scoring, item, responses, abandoned);
}

Evaluation evaluate(const TaskData& task, const std::vector<std::vector<Response>>& responses) {
  MUSTER_CHECK(responses.size() == task.items.size());
  return TaskEvaluator(task, responses).run();
}

}  // namespace muster::eval
