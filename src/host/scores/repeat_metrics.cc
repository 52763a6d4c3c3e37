#include "host/scores/repeat_metrics.h"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include "eval/metric.h"
#include "eval/repeats.h"

namespace muster::host {
namespace {

using DocumentSamples = std::span<const eval::Verdict>;

// The powers of two, and K. pass@1 would equal avg@K.
std::vector<uint32_t> pass_sizes(uint32_t repeats) {
  std::vector<uint32_t> sizes;
  for (uint32_t k = 2; k < repeats; k *= 2) sizes.push_back(k);
  sizes.push_back(repeats);
  return sizes;
}

// "exact_match_pass@4,strict-match". Code tasks call their only metric pass@1, which is dropped.
std::string derived_key(const std::string& key, const char* kind, uint32_t k) {
  const std::string name = key.substr(0, key.find(','));
  return (name == "pass@1" ? "" : name + "_") + kind + "@" + std::to_string(k) +
         key.substr(name.size());
}

double sum_of_samples(DocumentSamples samples, size_t index) {
  double sum = 0;
  for (const eval::Verdict& sample : samples) sum += sample.values[index];
  return sum;
}

class RepeatMetrics {
 public:
  RepeatMetrics(uint32_t repeats, TaskScores& task) : repeats_(repeats), task_(task) {}

  // Its items keep their own values.
  void add_average(const pb::Metric& base) {
    pb::Metric& metric = *task_.result.add_metrics() = base;
    metric.set_name(derived_key(base.name(), "avg", repeats_));
    metric.mutable_traits()->set_is_proportion(false);
    metric.clear_stderr();
    if (!base.traits().is_mean() || !base.traits().has_value_index()) return;
    set_mean(by_document([&](DocumentSamples samples) {
               return sum_of_samples(samples, base.traits().value_index()) / repeats_;
             }),
             metric);
  }

  void add_pass(const pb::Metric& base, uint32_t k) {
    add(derived_key(base.name(), "pass", k), by_document([&](DocumentSamples samples) {
          const double right = sum_of_samples(samples, base.traits().value_index());
          return eval::pass_at_k(repeats_, static_cast<uint32_t>(right), k);
        }));
  }

  void add_majority(const pb::Metric& base) {
    const auto& filters = task_.result.filters();
    const size_t comma = base.name().find(',');
    const std::string name = comma == std::string::npos ? "none" : base.name().substr(comma + 1);
    const auto filter = std::find(filters.begin(), filters.end(), name) - filters.begin();
    const uint32_t index = base.traits().value_index();
    const bool has_votes = std::ranges::all_of(task_.verdicts, [&](const eval::Verdict& sample) {
      return sample.metric_answers.contains(index);
    });
    if (!has_votes && filter == filters.size()) return;
    add(derived_key(base.name(), "maj", repeats_), by_document([&](DocumentSamples samples) {
          std::vector<std::string_view> answers;
          for (const eval::Verdict& sample : samples)
            answers.emplace_back(has_votes ? sample.metric_answers.at(index)
                                           : sample.answers[filter]);
          const auto chosen = eval::majority_sample(answers);
          return chosen ? samples[*chosen].values[index] : 0;
        }));
  }

 private:
  static void set_mean(const std::vector<double>& values, pb::Metric& metric) {
    metric.set_value(eval::mean(values));
    if (const auto error = eval::mean_stderr(values)) metric.set_stderr(*error);
  }

  std::vector<double> by_document(const std::function<double(DocumentSamples)>& value) const {
    std::vector<double> values;
    for (size_t first = 0; first < task_.verdicts.size(); first += repeats_) {
      values.push_back(value(DocumentSamples(task_.verdicts).subspan(first, repeats_)));
    }
    return values;
  }

  void add(const std::string& key, const std::vector<double>& values) {
    pb::Metric& metric = *task_.result.add_metrics();
    metric.set_name(key);
    set_mean(values, metric);
    metric.mutable_traits()->set_is_mean(true);
    metric.mutable_traits()->set_value_index(
        static_cast<uint32_t>(task_.verdicts.front().values.size()));
    for (size_t i = 0; i < task_.verdicts.size(); ++i)
      task_.verdicts[i].values.push_back(values[i / repeats_]);
  }

  uint32_t repeats_;
  TaskScores& task_;
};

}  // namespace

void derive_repeat_metrics(uint32_t repeats, TaskScores& task) {
  task.result.set_repeats(repeats);
  RepeatMetrics derived(repeats, task);
  for (const pb::Metric& base : std::exchange(*task.result.mutable_metrics(), {})) {
    derived.add_average(base);
    if (!base.traits().is_proportion() || base.traits().lower_is_better()) continue;
    for (const uint32_t k : pass_sizes(repeats)) derived.add_pass(base, k);
    derived.add_majority(base);
  }
}

std::vector<std::string> repeat_metric_keys(const std::string& key, uint32_t repeats) {
  std::vector<std::string> keys = {derived_key(key, "avg", repeats)};
  for (const uint32_t k : pass_sizes(repeats)) keys.push_back(derived_key(key, "pass", k));
  keys.push_back(derived_key(key, "maj", repeats));
  return keys;
}

}  // namespace muster::host
