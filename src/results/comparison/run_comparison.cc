#include "results/comparison/run_comparison.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <limits>
#include <map>

#include "base/printable.h"
#include "eval/metric.h"
#include "eval/statistics/holm.h"
#include "results/comparison/model_distance.h"
#include "results/comparison/setup_differences.h"
#include "results/run_settings.h"
#include "wire/pages/run_items.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/gradings.h"
#include "wire/results/item_marks.h"
#include "wire/results/judge_check.h"
#include "wire/results/metric_traits.h"
#include "wire/results/result_outline.h"
#include "wire/route.h"

namespace muster::results {
namespace {

constexpr double kSure = 0.05;

// One run's part in the comparison of a task.
struct ComparedTask {
  const RunItems& run;
  const pb::TaskResult& result;
  const pb::TaskMarks& marks;

  [[nodiscard]] size_t documents() const {
    const int64_t count = result.evaluated_documents();
    return count > 0 ? static_cast<size_t>(count) : marks.marks().size();
  }
  [[nodiscard]] bool has_samples() const { return documents() < marks.marks().size(); }
  [[nodiscard]] Json settings() const { return score_settings(run.row, result); }
};

std::optional<ComparedTask> compared_task(const RunItems& run, const std::string& task) {
  const auto is_named = [&](const auto& one) { return one.task() == task; };
  const auto& results = run.row.result().tasks();
  const auto result = std::find_if(results.begin(), results.end(), is_named);
  const auto marks = std::find_if(run.tasks.begin(), run.tasks.end(), is_named);
  if (result == results.end() || marks == run.tasks.end()) return std::nullopt;
  return ComparedTask{run, *result, *marks};
}

std::optional<ComparedTask> compared_task(std::span<const RunItems> parts,
                                          const std::string& task) {
  for (const RunItems& run : parts) {
    if (auto found = compared_task(run, task)) return found;
  }
  return std::nullopt;
}

std::optional<ComparedTask> only_task_of(std::span<const RunItems> parts) {
  if (parts.size() != 1 || parts.front().row.request().tasks_size() != 1) return std::nullopt;
  return compared_task(parts.front(), parts.front().row.request().tasks(0));
}

bool is_uploaded_task(const ComparedTask& side) {
  return wire::route_of(side.run.row.request(), side.result).is_upload();
}

// Bits per byte, and the logarithm of a perplexity, are proportional to the mean log-likelihood.
double scaled_score(const std::string& metric, double score, double ratio) {
  return metric.find("perplexity") != std::string::npos ? std::pow(score, ratio) : score * ratio;
}

// A run's own score counts if all its documents are common.
void score_common_documents(const pb::Metric* of_a, const pb::Metric* of_b, TaskComparison& out) {
  if (of_a != nullptr && out.common == out.items_a) out.score_a = of_a->value();
  if (of_b != nullptr && out.common == out.items_b) out.score_b = of_b->value();
  if (!out.result) return;
  const double mean_a = eval::mean(out.values_a), mean_b = eval::mean(out.values_b);
  if (!out.by_loglikelihood) {
    out.score_a = out.score_a.value_or(mean_a);
    out.score_b = out.score_b.value_or(mean_b);
  } else if (out.score_a && !out.score_b) {
    out.score_b = scaled_score(out.metric, *out.score_a, mean_b / mean_a);
  } else if (out.score_b && !out.score_a) {
    out.score_a = scaled_score(out.metric, *out.score_b, mean_a / mean_b);
  }
}

// 1 where an item is right, 0 where it is not.
std::vector<double> values_of(const std::string& marks, size_t count) {
  std::vector<double> values;
  for (const char mark : marks.substr(0, count)) {
    values.push_back((wire::marks_of(mark) & wire::item_mark::kRight) != 0 ? 1 : 0);
  }
  return values;
}

// "exact_match_avg@8,strict-match" becomes "exact_match,strict-match".
std::string without_average(std::string name) {
  if (name.starts_with("avg@")) name.insert(0, "pass@1_");  // Code tasks drop that base name.
  const size_t at = name.find("_avg@");
  if (at != std::string::npos) name.erase(at, name.find(',', at) - at);
  return name;
}

// The average over any number of samples estimates the same as the value of a single sample.
const pb::Metric* counterpart_in(const pb::TaskResult& task, const std::string& name) {
  if (const pb::Metric* same = wire::find_metric(task.metrics(), name)) return same;
  for (const pb::Metric& metric : task.metrics()) {
    if (without_average(metric.name()) == without_average(name)) return &metric;
  }
  return nullptr;
}

// The name of one of muster's metrics without its scorer. Any other name is unchanged.
std::string without_scorer(const std::string& name) {
  return name.starts_with(wire::kScorerMetric) ? wire::split_metric_name(name).metric : name;
}

// A run's metric that estimates the same as `name`, whichever of muster's scorers it has.
const pb::Metric* counterpart_of_any_scorer(const pb::TaskResult& task, const std::string& name) {
  const pb::Metric* same = counterpart_in(task, name);
  return same != nullptr ? same
                         : named_metric(task.metrics(), without_average(without_scorer(name)));
}

// Fails unless both runs have this metric of muster's from the same scorer.
Status check_same_scorer(const pb::TaskResult& a, const pb::TaskResult& b,
                         const std::string& name) {
  const pb::Metric *of_a = named_metric(a.metrics(), name),
                   *of_b = counterpart_of_any_scorer(b, name);
  if (of_a == nullptr || of_b == nullptr) {
    const bool has_scorer = wire::scorer_metric((of_a == nullptr ? a : b).metrics()) != nullptr;
    return fail(Code::kFailed,
                std::string("run ") + (of_a == nullptr ? "A" : "B") + " has no " +
                    without_scorer(name) +
                    (has_scorer ? "" : "; repeat its command with --scorer to score it again"));
  }
  const std::string scorer_a = wire::split_metric_name(of_a->name()).filter,
                    scorer_b = wire::split_metric_name(of_b->name()).filter;
  if (scorer_a != scorer_b) {
    return fail(Code::kFailed, "run A used the scorer " + scorer_a + " and run B used " + scorer_b +
                                   "; repeat one command with the other's --scorer");
  }
  if (!wire::is_same_grading(a, b)) {
    return fail(Code::kFailed, "the runs were graded by different versions of " + scorer_a +
                                   "; repeat the older command to score its stored answers again");
  }
  if (wire::count_of(pb::MISS_NOT_GRADED, a) + wire::count_of(pb::MISS_NOT_GRADED, b) == 0)
    return {};
  return fail(Code::kFailed, scorer_a + " has left some answers ungraded");
}

// B's main metric if it is `name` with another filter, as when one run of a file has a `pattern`.
// Empty otherwise, and if B also has `name`.
std::string main_with_other_filter(const pb::TaskResult& b, const std::string& name) {
  const pb::Metric* main = wire::main_metric(b);
  if (main == nullptr || name.empty() || counterpart_in(b, name) != nullptr) return "";
  const auto measure = [](const std::string& metric) {
    return wire::split_metric_name(without_average(metric)).metric;
  };
  return measure(main->name()) == measure(name) ? main->name() : "";
}

bool has_no_targets(const pb::TaskResult& task) {
  return !task.questions_digest().empty() && task.questions_digest() == task.documents_digest();
}

bool has_same_questions(const pb::TaskResult& a, const pb::TaskResult& b) {
  return !a.questions_digest().empty() && a.questions_digest() == b.questions_digest();
}

void add_sentence(const std::string& sentence, std::string& text) {
  text.append(text.empty() ? "" : " ").append(sentence);
}

struct PairedValues {
  std::vector<double> a, b;
};

class RunComparer {
 public:
  explicit RunComparer(const CompareSources& sources) : sources_(sources) {}

  TaskComparison compare_task(const ComparedTask& a, const ComparedTask& b) {
    TaskComparison out{.task = a.result.task(),
                       .items_a = static_cast<int64_t>(a.documents()),
                       .items_b = static_cast<int64_t>(b.documents())};
    out.has_samples = a.has_samples() || b.has_samples();
    out.reported = a.result.reported() || b.result.reported();
    out.task_of_b = b.result.task();
    if (wire::route_of(a.run.row).records_settings() &&
        wire::route_of(b.run.row).records_settings())
      out.settings_difference = describe_difference(a.settings(), b.settings());
    pair_documents(a, b, out);
    if (out.common == 0) return out;
    if (out.task != out.task_of_b)
      add_sentence("In B, the task is named " + printable(out.task_of_b) + ".",
                   out.settings_difference);
    if (out.targets_differ) {
      add_sentence("The questions are the same, but each run is scored by its own targets.",
                   out.settings_difference);
    }
    out.lacks_targets = has_no_targets(a.result) || has_no_targets(b.result);
    if (const Status measured = measure_models(a, b, out); !measured) {
      out.obstacle = measured.error().message;
      out.tokens_differ = measured.error().code == Code::kInvalidArgument;
      out.is_unread = measured.error().code == Code::kUnsupported;
      return out;
    }
    auto values = paired_values(a, b, out);
    const auto result = values.and_then(test_values);
    if (!result) {
      out.obstacle = result.error().message;
      out.is_unread = !values && values.error().code == Code::kUnsupported;
      return out;
    }
    if (!out.metric_of_b.empty()) {
      add_sentence("The answers were extracted differently: A is scored by " +
                       printable(out.metric) + " and B by " + printable(out.metric_of_b) + ".",
                   out.settings_difference);
    }
    if (out.metric.starts_with(wire::kScorerMetric)) {
      out.judge_warning = wire::judge_warning(a.result);
      if (out.judge_warning.empty()) out.judge_warning = wire::judge_warning(b.result);
    }
    out.result = *result;
    out.values_a = std::move(values->a);
    out.values_b = std::move(values->b);
    score_common_documents(nullptr, nullptr, out);
    compared_[out.task] = out;
    return out;
  }

  // Over the items of all its tasks. None unless each was compared by a metric of the group.
  [[nodiscard]] std::optional<TaskComparison> compare_group(const wire::OutlineEntry& entry) const {
    TaskComparison out{.task = entry.group->group(), .same_items = true, .is_group = true};
    PairedValues all;
    for (const pb::TaskResult* task : entry.tasks) {
      const auto found = compared_.find(task->task());
      if (found == compared_.end()) return std::nullopt;
      const TaskComparison& part = found->second;
      if (out.metric.empty()) out.metric = without_scorer(part.metric);
      if (without_scorer(part.metric) != out.metric || !part.metric_of_b.empty())
        return std::nullopt;
      out.items_a += part.items_a;
      out.items_b += part.items_b;
      out.common += part.common;
      out.same_items = out.same_items && part.same_items;
      out.prompts_differ = out.prompts_differ || part.prompts_differ;
      out.targets_differ = out.targets_differ || part.targets_differ;
      out.has_samples = out.has_samples || part.has_samples;
      out.reported = out.reported || part.reported;
      if (out.judge_warning.empty()) out.judge_warning = part.judge_warning;
      if (out.settings_difference.empty()) out.settings_difference = part.settings_difference;
      all.a.insert(all.a.end(), part.values_a.begin(), part.values_a.end());
      all.b.insert(all.b.end(), part.values_b.begin(), part.values_b.end());
    }
    const pb::Metric* metric = named_metric(entry.group->metrics(), out.metric);
    if (metric == nullptr) return std::nullopt;
    out.metric = metric->name();
    out.task_of_b = out.task;
    out.lower_is_better = metric->traits().lower_is_better();
    if (const auto result = test_values(all)) out.result = *result;
    if (out.result) {
      out.score_a = eval::mean(all.a);
      out.score_b = eval::mean(all.b);
    }
    return out;
  }

 private:
  static Result<eval::Comparison> test_values(const PairedValues& values) {
    return eval::compare(values.a, values.b, {}, Rng(1));
  }

  static bool can_rebuild(const ComparedTask& side) {
    return !is_uploaded_task(side) &&
           wire::rebuild_task(side.result.task(), side.documents(), side.marks.task_digest());
  }

  [[nodiscard]] bool begin_alike(const ComparedTask& a, const ComparedTask& b) const {
    if (a.result.num_fewshot() == b.result.num_fewshot() && can_rebuild(a) && can_rebuild(b)) {
      return true;
    }
    const ComparedTask &shorter = a.documents() < b.documents() ? a : b,
                       &longer = &shorter == &a ? b : a;
    const std::string& digest = shorter.result.documents_digest();
    return a.documents() != b.documents() && !digest.empty() && sources_.first_documents &&
           sources_.first_documents(
               longer.run, longer.result,
               shorter.documents() *
                   static_cast<size_t>(wire::items_per_document(longer.result))) == digest;
  }

  // Decides from the stored digests, which needs no text.
  [[nodiscard]] bool pair_by_position(const ComparedTask& a, const ComparedTask& b,
                                      TaskComparison& out) const {
    const bool same_prompts = a.marks.task_digest() == b.marks.task_digest();
    const std::string &of_a = a.result.documents_digest(), &of_b = b.result.documents_digest();
    out.same_items = a.documents() == b.documents() &&
                     (of_a.empty() || of_b.empty() ? same_prompts : of_a == of_b);
    if (!out.same_items && has_same_questions(a.result, b.result))
      out.same_items = out.targets_differ = true;
    if (!out.same_items && !begin_alike(a, b)) return false;
    out.common = std::min(out.items_a, out.items_b);
    out.prompts_differ = out.same_items && a.result.repeats() == b.result.repeats()
                             ? !same_prompts
                             : a.result.num_fewshot() != b.result.num_fewshot();
    return true;
  }

  [[nodiscard]] Status pair_by_question(const ComparedTask& a, const ComparedTask& b,
                                        TaskComparison& out) const {
    MUSTER_TRY(const TaskQuestions of_a, sources_.questions(a.run, a.result));
    MUSTER_TRY(const TaskQuestions of_b, sources_.questions(b.run, b.result));
    if (of_a.documents.size() != a.documents() || of_b.documents.size() != b.documents())
      return fail(Code::kDataLoss, "the job's pages lack some of its items");
    QuestionPairs found = pair_questions(of_a, of_b);
    out.common = std::ssize(found.pairs);
    out.same_items = out.common > 0 && out.common == out.items_a && out.common == out.items_b;
    out.pairs = std::move(found.pairs);
    out.prompts_differ = found.prompts_differ;
    out.targets_differ = found.targets_differ;
    return {};
  }

  void pair_documents(const ComparedTask& a, const ComparedTask& b, TaskComparison& out) const {
    const bool is_paired = pair_by_position(a, b, out);
    // The digest of an imported task lacks the generation settings, so it differs for equal
    // prompts.
    const bool has_import = !wire::route_of(a.run.row).records_settings() ||
                            !wire::route_of(b.run.row).records_settings();
    if ((is_paired && !has_import) || !sources_.questions) return;
    if (const Status paired = pair_by_question(a, b, out); !paired && !is_paired)
      out.obstacle = paired.error().message;
  }

  [[nodiscard]] Status measure_models(const ComparedTask& a, const ComparedTask& b,
                                      TaskComparison& out) const {
    if (!sources_.answers) return {};
    const AnswerReaders answers{sources_.answers(a.run, a.result),
                                sources_.answers(b.run, b.result)};
    const bool in_a = a.result.listed_tokens() > 0, in_b = b.result.listed_tokens() > 0;
    if (in_a && in_b) {
      const auto pair = [&](size_t index) { return out.pair(index); };
      // Token ids are a part of the texts.
      const auto may_read = [&] {
        return sources_.questions && sources_.questions(a.run, a.result) &&
               sources_.questions(b.run, b.result);
      };
      MUSTER_TRY(out.divergence,
                 read_divergence(answers, static_cast<size_t>(out.common), pair, may_read));
    } else if (in_a || in_b) {
      add_sentence(std::string("Run ") + (in_a ? "B" : "A") +
                       " has no token lists, so there is no KL divergence.",
                   out.settings_difference);
    } else if (has_quantized_weights(a.run.row.model()) ||
               has_quantized_weights(b.run.row.model())) {
      out.other_inputs = count_other_inputs(answers).value_or(0);
    }
    return {};
  }

  // As CompareSources::metric, for one task.
  std::string asked_metric(const pb::TaskResult& a, const pb::TaskResult& b,
                           TaskComparison& out) const {
    if (!sources_.metric.empty()) return sources_.metric;
    const bool in_a = wire::leading_metric(a, sources_.lead) != wire::main_metric(a),
               in_b = wire::leading_metric(b, sources_.lead) != wire::main_metric(b);
    if (!in_a && !in_b) return "";
    if (in_a == in_b || out.lacks_targets) return wire::kScorerMetric;
    add_sentence(std::string("Only run ") + (in_a ? "A" : "B") +
                     " has muster_acc, so this is lm-eval's metric.",
                 out.settings_difference);
    return "";
  }

  // Also sets the metric of `out`. A's main metric is the default.
  Result<PairedValues> paired_values(const ComparedTask& a, const ComparedTask& b,
                                     TaskComparison& out) const {
    const pb::Metric* main = wire::main_metric(a.result);
    const std::string asked = asked_metric(a.result, b.result, out);
    out.metric = asked.empty() && main != nullptr ? main->name() : asked;
    const pb::Metric* metric = named_metric(a.result.metrics(), out.metric);
    if (asked.starts_with(wire::kScorerMetric))
      MUSTER_TRY_STATUS(check_same_scorer(a.result, b.result, out.metric));
    if (metric != nullptr) out.metric = metric->name();
    out.by_loglikelihood =
        metric != nullptr && metric->traits().lower_is_better() && !metric->traits().is_mean();
    out.lower_is_better = metric != nullptr && metric->traits().lower_is_better();
    if (asked.empty()) out.metric_of_b = main_with_other_filter(b.result, out.metric);
    const std::string& in_b = out.metric_of_b.empty() ? out.metric : out.metric_of_b;
    const pb::Metric* of_b = counterpart_in(b.result, in_b);
    // Samples without their results file do not tell the direction.
    out.lower_is_better |= of_b != nullptr && of_b->traits().lower_is_better();
    score_common_documents(counterpart_in(a.result, out.metric), of_b, out);
    PairedValues values;
    MUSTER_TRY(values.a, common_values(a, out.metric, out, &DocumentPair::a));
    MUSTER_TRY(values.b, common_values(b, in_b, out, &DocumentPair::b));
    return values;
  }

  [[nodiscard]] Result<std::vector<double>> common_values(const ComparedTask& side,
                                                          const std::string& name,
                                                          const TaskComparison& paired,
                                                          size_t DocumentPair::*position) const {
    if (paired.pairs.empty()) return item_values(side, name, static_cast<size_t>(paired.common));
    const size_t last = std::ranges::max(paired.pairs, {}, position).*position;
    MUSTER_TRY(const std::vector<double> all, item_values(side, name, last + 1));
    std::vector<double> values;
    for (const DocumentPair& pair : paired.pairs) values.push_back(all.at(pair.*position));
    return values;
  }

  [[nodiscard]] Result<std::vector<double>> item_values(const ComparedTask& side,
                                                        const std::string& name,
                                                        size_t count) const {
    const pb::TaskResult& task = side.result;
    // The marks of release 1 are always those of a proportion.
    if (name.empty() && task.output_type().empty()) return values_of(side.marks.marks(), count);
    if (wire::is_unscored(task)) return fail(Code::kFailed, "the pool computed no metrics");
    if (has_no_targets(task) && !name.starts_with(wire::kScorerMetric))
      return fail(Code::kFailed, "the questions have no targets");
    const pb::Metric* metric = counterpart_in(task, name);
    if (metric == nullptr) {
      return fail(Code::kFailed, "a run lacks " + (name.empty() ? "its main metric" : name));
    }
    const pb::MetricTraits traits = wire::traits_of(task.task(), *metric);
    auto marked = traits.is_main() ? values_from_marks(task, side.marks.marks()) : std::nullopt;
    if (marked && marked->size() >= count) {
      marked->resize(count);
      return *std::move(marked);
    }
    const wire::Route route = wire::route_of(side.run.row.request(), task);
    if ((route.uses_lm_eval || route.is_reported) &&
        !(traits.has_value_index() && (traits.is_mean() || traits.lower_is_better()))) {
      return fail(Code::kFailed, name + " is not a mean over documents");
    }
    if (!traits.is_mean() && !traits.lower_is_better()) {
      return fail(Code::kFailed, name + " is an estimate for the whole task; use its raw mean");
    }
    if (!traits.has_value_index()) {
      return fail(Code::kFailed, "a run does not have each answer's value of " + name);
    }
    if (!sources_.values) return fail(Code::kFailed, "only 'muster compare' tests " + name);
    return sources_.values(side.run, task, traits.value_index(), count);
  }

  const CompareSources& sources_;
  std::map<std::string, TaskComparison> compared_;
};

// Whether the run's score of a group weights its tasks otherwise than by their documents. A test
// over all documents would then be about another number.
bool has_other_weights(const pb::JobResult& result, const TaskComparison& group) {
  const auto total_of = [&](const pb::TaskResult& task) {
    const pb::Metric* metric = counterpart_of_any_scorer(task, group.metric);
    return metric == nullptr ? 0.0
                             : metric->value() * static_cast<double>(wire::document_count(task));
  };
  for (const wire::OutlineEntry& entry : wire::result_outline(result)) {
    if (entry.group == nullptr || entry.group->group() != group.task) continue;
    double total = 0;
    for (const pb::TaskResult* task : entry.tasks) total += total_of(*task);
    return std::abs(total - total_of(wire::entry_as_task(entry))) > 1e-6;
  }
  return false;
}

void adjust(std::vector<TaskComparison>& all) {
  std::vector<double> p;
  for (const TaskComparison& one : all) {
    const double untested = one.is_unread ? 1 : std::numeric_limits<double>::quiet_NaN();
    p.push_back(one.result ? one.result->p_value : untested);
  }
  const std::vector<double> adjusted = eval::holm_adjusted(p);
  for (size_t i = 0; i < all.size(); ++i) {
    if (all[i].result) all[i].p_adjusted = adjusted[i];
  }
}

// "14,042"
std::string in_thousands(int64_t count) {
  const std::string digits = std::to_string(count);
  std::string text;
  for (size_t i = 0; i < digits.size(); ++i) {
    if (i > 0 && (digits.size() - i) % 3 == 0) text += ',';
    text += digits[i];
  }
  return text;
}

// Rounded as browsers do it: halves go up, so that 0.625 is 0.63 everywhere.
std::string chance_of(double p) {
  char text[64];
  const double power = p < 0.01 ? 1000 : 100;
  std::snprintf(text, sizeof text, p < 0.01 ? "p = %.3f" : "p = %.2f",
                std::floor(p * power + 0.5) / power);
  const std::string words = p < 0.001 ? "p < 0.001" : text;
  return (p < kSure ? "that is unlikely to be chance (" : "that may be chance (") + words + ")";
}

std::string about_values(double difference, double p) {
  if (difference == 0) return "A and B have the same score.";
  char text[64];
  std::snprintf(text, sizeof text, "B scores %.4f %s than A; ", std::abs(difference),
                difference > 0 ? "higher" : "lower");
  return text + chance_of(p) + ".";
}

std::string about_loglikelihoods(double difference, double p) {
  if (difference == 0) return "A and B have the same perplexity.";
  return std::string("B has a ") + (difference > 0 ? "lower" : "higher") + " perplexity than A; " +
         chance_of(p) + ".";
}

std::string about_divergence(const eval::Divergence& divergence) {
  std::string text = std::string("the KL divergence of B from A is ") +
                     (divergence.is_lower_bound ? "at least " : "") +
                     divergence_number(divergence.mean) + " nats per token";
  if (const auto& interval = divergence.interval) {
    text += " (95% interval " + divergence_number(interval->low) + " to " +
            divergence_number(interval->high) + ")";
  }
  char share[32];
  std::snprintf(share, sizeof share, "%.1f%%", 100 * divergence.same_top_token);
  return text + ", and their top token is the same at " + share + " of " +
         in_thousands(divergence.tokens) + " positions." +
         (divergence.is_lower_bound ? " The models are too far apart for an estimate." : "");
}

std::string about_counts(const eval::PairedCounts& counts, double p) {
  const int64_t more = counts.only_b - counts.only_a;
  if (more == 0 && counts.only_a == 0) return "A and B have the same correct answers.";
  if (more == 0) return "A and B have the same score but differ on some items.";
  return "B answers " + in_thousands(std::abs(more)) + (more > 0 ? " more" : " fewer") +
         " correctly than A; " + chance_of(p) + ".";
}

}  // namespace

std::vector<TaskComparison> compare_runs(std::span<const RunItems> a, std::span<const RunItems> b,
                                         const CompareSources& sources) {
  RunComparer comparer(sources);
  std::vector<TaskComparison> all, groups;
  const auto add_task = [&](const ComparedTask& of_a, const ComparedTask& of_b) {
    const pb::Metric* in_b = named_metric(of_b.result.metrics(), sources.metric);
    if (sources.metric.empty() || named_metric(of_a.result.metrics(), sources.metric) != nullptr ||
        (in_b != nullptr && in_b->traits().is_of_scorer() && in_b->name() != sources.metric)) {
      all.push_back(comparer.compare_task(of_a, of_b));
    }
  };
  for (const RunItems& part : a) {
    for (const std::string& task : part.row.request().tasks()) {
      const auto of_a = compared_task(part, task), of_b = compared_task(b, task);
      if (of_a && of_b) add_task(*of_a, *of_b);
    }
  }
  // A file's task is named after the file, so a copy of it has another name.
  const auto only_a = only_task_of(a), only_b = only_task_of(b);
  if (sources.questions && only_a && only_b && only_a->result.task() != only_b->result.task() &&
      (is_uploaded_task(*only_a) || is_uploaded_task(*only_b))) {
    add_task(*only_a, *only_b);
    std::erase_if(all, [](const TaskComparison& one) { return one.common == 0; });
  }
  adjust(all);
  if (!sources.with_groups) return all;
  for (const RunItems& part : a) {
    for (const wire::OutlineEntry& entry : wire::result_outline(part.row.result())) {
      auto group = entry.group == nullptr ? std::nullopt : comparer.compare_group(entry);
      const auto weights_otherwise = [&](const RunItems& run) {
        return has_other_weights(run.row.result(), *group);
      };
      if (group && !weights_otherwise(part) && std::ranges::none_of(b, weights_otherwise))
        groups.push_back(*std::move(group));
    }
  }
  adjust(groups);
  all.insert(all.end(), groups.begin(), groups.end());
  return all;
}

double in_score_units(double difference, const TaskComparison& comparison, double score_a) {
  if (!comparison.by_loglikelihood) return difference;
  const double ratio = 1 + difference / eval::mean(comparison.values_a);
  return scaled_score(comparison.metric, score_a, ratio) - score_a;
}

const pb::Metric* named_metric(const wire::Metrics& metrics, const std::string& name) {
  if (const pb::Metric* same = wire::find_metric(metrics, name)) return same;
  if (name == wire::kScorerMetric) return wire::scorer_metric(metrics);
  for (const pb::Metric& metric : metrics) {
    if (metric.traits().is_of_scorer() && without_scorer(metric.name()) == name) return &metric;
  }
  return nullptr;
}

std::optional<std::vector<double>> values_from_marks(const pb::TaskResult& task,
                                                     const std::string& marks) {
  const pb::Metric* main = wire::main_metric(task);
  const auto samples = static_cast<size_t>(wire::items_per_document(task));
  if (main == nullptr || samples == 0) return std::nullopt;
  const pb::MetricTraits traits = wire::traits_of(task.task(), *main);
  std::vector<double> of_items = values_of(marks, marks.size());
  if (samples == 1 && traits.is_proportion() && !traits.lower_is_better()) return of_items;
  // Partial credit, which a mark cannot hold, would show as a difference between the means.
  if (samples == 1 || marks.empty() || !traits.is_mean() ||
      std::abs(eval::mean(of_items) - main->value()) > 1e-12)
    return std::nullopt;
  std::vector<double> values(of_items.size() / samples);
  for (size_t i = 0; i < values.size() * samples; ++i) values[i / samples] += of_items[i];
  for (double& value : values) value /= static_cast<double>(samples);
  return values;
}

std::string sentence_of(const TaskComparison& comparison) {
  const auto counted = [&](int64_t count) {
    return in_thousands(count) + (comparison.has_samples ? " document" : " item") +
           (count == 1 ? "" : "s");
  };
  if (comparison.changed_texts) {
    return "The answers differ on " + in_thousands(*comparison.changed_texts) + " of " +
           counted(comparison.common) + ". There are no scores to compare: " + comparison.obstacle +
           ".";
  }
  if (comparison.common > 0 && !comparison.result) {
    return "The " + counted(comparison.common) +
           " that both answered cannot be compared: " + comparison.obstacle + ".";
  }
  if (!comparison.result) {
    return "A has " + counted(comparison.items_a) + " and B has " + counted(comparison.items_b) +
           (comparison.obstacle.empty()
                ? ", but the items differ."
                : ", and their questions cannot be paired: " + comparison.obstacle + ".");
  }
  const std::string on = comparison.same_items
                             ? "On the same " + counted(comparison.common) + ", "
                             : "On the " + counted(comparison.common) + " that both answered, ";
  const double p = comparison.p_adjusted;
  if (comparison.divergence) return on + about_divergence(*comparison.divergence);
  if (comparison.by_loglikelihood)
    return on + about_loglikelihoods(comparison.result->difference, p);
  const std::string warning =
      comparison.judge_warning.empty() ? "" : " (" + comparison.judge_warning + ")";
  if (!comparison.result->counts || comparison.lower_is_better)
    return on + about_values(comparison.result->difference, p) + warning;
  return on + about_counts(*comparison.result->counts, p) + warning;
}

}  // namespace muster::results
