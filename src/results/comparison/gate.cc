#include "results/comparison/gate.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

#include "wire/results/grades.h"
#include "wire/results/judge_check.h"
#include "wire/results/partial_result.h"
#include "wire/runs/unfinished_run.h"

namespace muster::results {
namespace {

// A loss of 1 in 50 must pass a limit of 0.02, although the subtraction may round up.
constexpr double kGateRounding = 1e-9;

std::string gate_number(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.4g", value);
  return text.data();
}

void check_is_final(const char* side, std::span<const RunItems> parts, Gate& gate) {
  for (const RunItems& run : parts) {
    const auto& tasks = wire::scores_of(run.row).tasks();
    const std::string subject = std::string("the ") + side + " is ";
    if (run.row.state() != pb::JOB_STATE_DONE) {
      gate.failures.push_back(subject + "not done; its state is " +
                              std::string(wire::state_word(run.row)));
    } else if (std::ranges::any_of(tasks, &pb::TaskResult::has_incomplete)) {
      gate.failures.push_back(subject + "incomplete");
    } else if (std::ranges::any_of(tasks, &pb::TaskResult::provisional)) {
      gate.failures.push_back(subject + "provisional");
    }
  }
}

const pb::TaskResult* result_in_parts(std::span<const RunItems> parts, const std::string& task) {
  for (const RunItems& run : parts) {
    const auto& tasks = run.row.result().tasks();
    const auto found = std::ranges::find(tasks, task, &pb::TaskResult::task);
    if (found != tasks.end()) return &*found;
  }
  return nullptr;
}

void measure_drop(const TaskComparison& one, double max_drop, TaskGate& gate) {
  if (!one.score_a || !one.score_b || !std::isfinite(*one.score_b - *one.score_a)) {
    gate.failures.push_back("its scores cannot be compared" +
                            (one.obstacle.empty() ? "" : ": " + one.obstacle));
    return;
  }
  gate.drop = one.lower_is_better ? *one.score_b - *one.score_a : *one.score_a - *one.score_b;
  if (*gate.drop > max_drop + kGateRounding) {
    gate.failures.push_back(one.metric + " is worse by " + gate_number(*gate.drop) +
                            ", and the limit is " + gate_number(max_drop));
  }
  if (!one.result || !one.result->interval) return;
  const auto as_drop = [&](double difference) {
    const double change = in_score_units(difference, one, *one.score_a);
    return one.lower_is_better ? change : 0 - change;
  };
  const double first = as_drop(one.result->interval->low),
               second = as_drop(one.result->interval->high);
  const eval::Interval interval{std::min(first, second), std::max(first, second)};
  gate.interval = interval;
  gate.has_too_few_questions = max_drop > 0 && interval.high - interval.low > 2 * max_drop &&
                               interval.low <= max_drop && interval.high > max_drop;
}

// `own` is the baseline's result, or null for a group.
void check_task_gate(const TaskComparison& one, const pb::TaskResult* own, const GateRule& rule,
                     TaskGate& gate) {
  gate.metric = one.metric;
  if (one.common == 0) {
    gate.failures.push_back(one.obstacle.empty()
                                ? "the runs have no question in common"
                                : "its questions cannot be paired: " + one.obstacle);
    return;
  }
  if (one.common < one.items_a) {
    gate.failures.push_back("the new run lacks " + std::to_string(one.items_a - one.common) +
                            " of the baseline's " + std::to_string(one.items_a) + " questions");
  }
  if (one.targets_differ) gate.failures.emplace_back("the target of a question has changed");
  // lm-eval's exact_match is often 0 in both runs, and would pass any model.
  const pb::Metric* leading = own == nullptr ? nullptr : wire::scorer_metric(own->metrics());
  if (rule.follows_leading && leading != nullptr && !one.metric.starts_with(wire::kScorerMetric)) {
    gate.failures.push_back("the new run lacks the baseline's leading score, " + leading->name());
    return;
  }
  measure_drop(one, rule.max_drop, gate);
}

void check_judge_passed(const char* side, std::span<const RunItems> parts, TaskGate& gate) {
  if (!gate.metric.starts_with(wire::kScorerMetric)) return;
  for (const RunItems& run : parts) {
    if (!wire::judge_warning(run.row.result(), gate.task).empty())
      gate.failures.push_back(std::string("the judge of the ") + side + " failed its controls");
  }
}

}  // namespace

bool Gate::has_passed() const { return all_failures().empty(); }

std::vector<std::string> Gate::all_failures() const {
  std::vector<std::string> all = failures;
  for (const TaskGate& task : tasks) {
    for (const std::string& failure : task.failures) all.push_back(task.task + ": " + failure);
  }
  return all;
}

Gate check_gate(std::span<const RunItems> base, std::span<const RunItems> changed,
                const std::vector<TaskComparison>& comparisons, const GateRule& rule) {
  Gate gate{.max_drop = rule.max_drop, .failures = {}, .tasks = {}};
  check_is_final("baseline", base, gate);
  check_is_final("new run", changed, gate);
  if (!rule.task.empty()) gate.tasks.push_back({.task = rule.task, .metric = ""});
  for (const RunItems& part : rule.task.empty() ? base : base.first(0)) {
    for (const std::string& task : part.row.request().tasks())
      gate.tasks.push_back({.task = task, .metric = ""});
  }
  if (gate.tasks.empty()) gate.failures.emplace_back("the baseline has no task");
  for (TaskGate& task : gate.tasks) {
    const pb::TaskResult* own = result_in_parts(base, task.task);
    const auto found = std::ranges::find(comparisons, task.task, &TaskComparison::task);
    if (found != comparisons.end()) {
      check_task_gate(*found, own, rule, task);
      check_judge_passed("baseline", base, task);
      check_judge_passed("new run", changed, task);
    } else if (own != nullptr && result_in_parts(changed, task.task) == nullptr) {
      task.failures.emplace_back("the new run has no complete score of this task");
    } else {
      task.failures.emplace_back("the runs have no score of it in common");
    }
  }
  return gate;
}

Json gate_json(const Gate& gate) {
  Json json{{"passed", gate.has_passed()},
            {"max_drop", gate.max_drop},
            {"failures", gate.all_failures()},
            {"tasks", Json::array()}};
  for (const TaskGate& task : gate.tasks) {
    json["tasks"].push_back({{"task", task.task},
                             {"metric", task.metric},
                             {"passed", task.failures.empty()},
                             {"drop", task.drop ? Json(*task.drop) : Json()},
                             {"low", task.interval ? Json(task.interval->low) : Json()},
                             {"high", task.interval ? Json(task.interval->high) : Json()},
                             {"too_few_questions", task.has_too_few_questions}});
  }
  return json;
}

}  // namespace muster::results
