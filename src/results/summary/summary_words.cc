#include "results/summary/summary_words.h"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

#include "base/printable.h"
#include "results/comparison/comparison_words.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"

namespace muster::results {
namespace {

// Their loss ratios, if the loss is far higher on most tasks.
std::vector<double> far_higher_losses(const ExperimentSummary& summary, size_t model) {
  std::vector<double> ratios;
  for (const SummaryScore& row : summary.tasks) {
    const auto& change = row.cells[model].change;
    if (change && change->has_far_higher_loss) ratios.push_back(*change->loss_ratio);
  }
  if (2 * ratios.size() <= summary.tasks.size()) ratios.clear();
  return ratios;
}

// Where the model has this trend: "on average", "on piqa and arc_easy", or nothing.
std::string places_of(Trend trend, const ExperimentSummary& summary, size_t model) {
  const auto has_it = [&](const SummaryScore& row) {
    return row.cells[model].change && row.cells[model].change->trend == trend;
  };
  if (summary.mean && has_it(*summary.mean)) return "on average";
  std::vector<std::string> tasks;
  for (const SummaryScore& row : summary.tasks) {
    if (has_it(row)) tasks.push_back(row.task);
  }
  return tasks.empty() ? "" : "on " + names_in_words(tasks);
}

// " (mean -6.9 to +1.9 points)", or nothing if no single score stands for the model.
std::string bounds_in_words(const ExperimentSummary& summary, size_t model) {
  if (!summary.mean && summary.tasks.size() > 1) return "";
  const SummaryScore& row = summary.mean ? *summary.mean : summary.tasks.front();
  const auto& change = row.cells[model].change;
  if (!change || !change->interval) return "";
  return fmt::format(" ({}{}{}{})", summary.mean ? "mean " : "",
                     summary_interval(*change->interval, row.is_share),
                     row.is_share ? " points" : "",
                     change->may_be_chance() ? ", which may be chance among this many tests" : "");
}

// Empty unless only the floor keeps a change from being clear.
std::string floor_outcome(const ExperimentSummary& summary, size_t model) {
  const auto is_at_floor = [&](const SummaryScore& row) {
    return row.cells[model].change && row.cells[model].change->is_at_floor;
  };
  std::vector<std::string> tasks;
  for (const SummaryScore& row : summary.tasks) {
    if (is_at_floor(row)) tasks.push_back(row.task);
  }
  if (summary.models[model].trend != Trend::kUnclear ||
      (tasks.empty() && !(summary.mean && is_at_floor(*summary.mean))))
    return "";
  return fmt::format(
      "is neither better nor worse than {}: {}the higher score is not above the floor",
      summary.models.front().name,
      summary.tasks.size() == 1 ? ""
      : tasks.empty()           ? "where they differ, "
                                : "on " + names_in_words(tasks) + ", ");
}

// What follows the model's name.
std::string outcome_in_words(const ExperimentSummary& summary, size_t model) {
  const std::string& first = summary.models.front().name;
  const Trend trend = *summary.models[model].trend;
  if (trend == Trend::kUnclear) return "shows no clear difference from " + first;
  if (trend != Trend::kMixed) {
    const std::string places = places_of(trend, summary, model);
    const bool is_everywhere = summary.tasks.size() == 1 || places == "on average";
    return fmt::format("is {} than {}{}", trend == Trend::kBetter ? "better" : "worse", first,
                       is_everywhere ? "" : " " + places);
  }
  std::string text;
  for (const auto& [one, word] :
       {std::pair(Trend::kBetter, "better"), std::pair(Trend::kWorse, "worse"),
        std::pair(Trend::kMixed, "different")}) {
    if (const std::string places = places_of(one, summary, model); !places.empty())
      text += fmt::format("{}{} {}", text.empty() ? "" : ", ", word, places);
  }
  return fmt::format("is mixed against {}: {}", first, text);
}

// Empty if the model wrote something on every task.
std::string silence_in_words(const ExperimentSummary& summary, size_t model) {
  const std::vector<std::string>& tasks = summary.models[model].wrote_nothing;
  if (tasks.empty()) return "";
  return "wrote nothing" +
         (tasks.size() < summary.tasks.size() ? " on " + names_in_words(tasks) : "");
}

// Empty unless the loss is far higher on most tasks.
std::string loss_in_words(const ExperimentSummary& summary, size_t model) {
  const std::vector<double> losses = far_higher_losses(summary, model);
  if (losses.empty()) return "";
  const std::string low = fmt::format("{:.1f}", std::ranges::min(losses)),
                    high = fmt::format("{:.1f}", std::ranges::max(losses));
  return fmt::format("has {} times the loss of {} on the right answers{}",
                     low == high ? low : low + " to " + high, summary.models.front().name,
                     summary.tasks.size() == 1
                         ? ""
                         : fmt::format(" in {} of {} tasks", losses.size(), summary.tasks.size()));
}

std::string why_no_verdict(const ExperimentSummary& summary, size_t model) {
  for (const size_t index : {model, size_t{0}}) {
    const ExperimentSummary::Model& one = summary.models[index];
    if (!one.state.empty())
      return fmt::format("{} has no final result ({})", index == model ? "it" : one.name,
                         one.state);
  }
  if (const std::string silence = silence_in_words(summary, 0); !silence.empty())
    return summary.models.front().name + " " + silence;
  if (const auto& changed = summary.models[model].with_other_targets; !changed.empty())
    return "the targets of " + names_in_words(changed) + " have changed";
  std::vector<std::string> tasks;
  for (const SummaryScore& row : summary.tasks) {
    if (!row.cells[model].change) tasks.push_back(row.task);
  }
  return tasks.empty() ? "no score could be tested"
                       : names_in_words(tasks) + " could not be compared";
}

// A clear trend comes first. Without one, the sentence begins with what else the reader must know.
VerdictSentence sentence_on_model(const ExperimentSummary& summary, size_t model) {
  const std::string& name = summary.models[model].name;
  const std::optional<Trend> trend = summary.models[model].trend;
  const std::string silence = silence_in_words(summary, model);
  if (!trend) {
    if (!silence.empty() && summary.models[model].wrote_nothing == summary.models[0].wrote_nothing)
      return {fmt::format("No verdict on {}: both it and {} {}.", name, summary.models[0].name,
                          silence)};
    return {fmt::format("No verdict on {}{}: {}.", name,
                        silence.empty() ? "" : ", which " + silence,
                        why_no_verdict(summary, model))};
  }
  const std::string loss = loss_in_words(summary, model);
  std::string outcome = floor_outcome(summary, model);
  if (outcome.empty()) outcome = outcome_in_words(summary, model) + bounds_in_words(summary, model);
  const std::vector<std::string>& lost = summary.models[model].lost_parts;
  std::vector<std::string> remarks{
      silence, lost.empty() ? "" : "is clearly worse on " + names_in_words(lost), loss};
  std::erase(remarks, "");
  const std::string remark = fmt::to_string(fmt::join(remarks, " and "));
  if (remark.empty()) return {fmt::format("{} {}.", name, outcome), *trend};
  if (trend == Trend::kUnclear) {
    return {fmt::format("{} {}, but its score {}.", name, remark, outcome),
            loss.empty() && lost.empty() ? Trend::kUnclear : Trend::kWorse};
  }
  return {
      fmt::format("{} {}, {} {}.", name, outcome, trend == Trend::kBetter ? "but" : "and", remark),
      *trend};
}

std::vector<VerdictSentence> sentences_by_outcome(const ExperimentSummary& summary) {
  std::map<std::optional<Trend>, std::vector<std::string>> names;
  std::vector<std::string> with_higher_loss, silent, with_lost_parts;
  for (size_t i = 1; i < summary.models.size(); ++i) {
    const ExperimentSummary::Model& model = summary.models[i];
    names[model.trend].push_back(model.name);
    if (model.trend && !far_higher_losses(summary, i).empty())
      with_higher_loss.push_back(model.name);
    if (!model.wrote_nothing.empty()) silent.push_back(model.name);
    if (model.trend && !model.lost_parts.empty())
      with_lost_parts.push_back(model.name + " (" + names_in_words(model.lost_parts) + ")");
  }
  std::vector<VerdictSentence> sentences;
  const auto add = [&](const std::string& lead, const std::vector<std::string>& models,
                       Trend trend) {
    if (!models.empty())
      sentences.push_back({fmt::format("{}: {}.", lead, names_in_words(models)), trend});
  };
  const std::string &first = summary.models.front().name, silence = silence_in_words(summary, 0);
  add("No verdict against " + first + (silence.empty() ? "" : ", which " + silence),
      names[std::nullopt], Trend::kUnclear);
  add("No clear difference from " + first, names[Trend::kUnclear], Trend::kUnclear);
  add("Mixed against " + first, names[Trend::kMixed], Trend::kMixed);
  add("Worse than " + first, names[Trend::kWorse], Trend::kWorse);
  add("Better than " + first, names[Trend::kBetter], Trend::kBetter);
  add("Clearly worse on a part of a task", with_lost_parts, Trend::kWorse);
  add("On most tasks, at least 1.5 times the loss of " + first, with_higher_loss, Trend::kWorse);
  add(summary.tasks.size() == 1 ? "Wrote nothing" : "Wrote nothing on a task", silent,
      Trend::kUnclear);
  return sentences;
}

}  // namespace

std::string metric_in_words(const std::string& metric) {
  if (metric == wire::kMacroF1Metric) return "macro F1";
  if (metric == wire::kSetF1Metric) return "set F1";
  if (metric == wire::kValidJsonMetric) return "valid JSON";
  const wire::MetricName name = wire::split_metric_name(printable(metric));
  return name.filter == "none" ? name.metric : fmt::format("{} ({})", name.metric, name.filter);
}

std::string summary_change(double difference, bool is_share) {
  std::string size = wire::score_number(std::abs(difference), is_share);
  if (size.find_first_not_of("0.") == std::string::npos) return size;
  return (difference < 0 ? "-" : "+") + size;
}

std::string summary_interval(const eval::Interval& interval, bool is_share) {
  return summary_change(interval.low, is_share) + " to " + summary_change(interval.high, is_share);
}

std::string summary_range(const eval::Interval& interval, bool is_share) {
  return wire::score_number(interval.low, is_share) + " to " +
         wire::score_number(interval.high, is_share);
}

std::vector<VerdictSentence> verdict_sentences(const ExperimentSummary& summary) {
  constexpr size_t kMaxOwnSentences = 3;
  if (summary.tasks.empty()) return {};
  const bool is_grouped = summary.models.size() - 1 > kMaxOwnSentences;
  std::vector<VerdictSentence> sentences;
  if (is_grouped) sentences = sentences_by_outcome(summary);
  for (size_t i = 1; !is_grouped && i < summary.models.size(); ++i)
    sentences.push_back(sentence_on_model(summary, i));
  const char* subject = summary.models.size() > 1 ? "The verdict" : "The table";
  for (size_t i = 0; i < std::min(summary.missing_parts.size(), kMaxOwnSentences); ++i)
    sentences.push_back({fmt::format("{} lacks {}.", subject, summary.missing_parts[i])});
  return sentences;
}

std::string verdict_text(const ExperimentSummary& summary) {
  std::string text;
  for (const VerdictSentence& sentence : verdict_sentences(summary))
    text.append(text.empty() ? "" : " ").append(sentence.text);
  return text;
}

}  // namespace muster::results
