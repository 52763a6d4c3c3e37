#include "results/comparison/gate.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <map>

#include "results/comparison/comparison_words.h"
#include "wire/results/grades.h"
#include "wire/results/judge_check.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_outline.h"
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

// A group has the form of a task.
std::optional<pb::TaskResult> result_in_parts(std::span<const RunItems> parts,
                                              const std::string& name) {
  for (const RunItems& run : parts) {
    const pb::JobResult& result = run.row.result();
    const auto task = std::ranges::find(result.tasks(), name, &pb::TaskResult::task);
    if (task != result.tasks().end()) return *task;
    for (const wire::OutlineEntry& entry : wire::result_outline(result)) {
      if (entry.group != nullptr && entry.group->group() == name) return wire::entry_as_task(entry);
    }
  }
  return std::nullopt;
}

// With this many questions, the interval would reach as far as the limit on either side. The result
// has two significant digits.
int64_t questions_for_limit(const TaskComparison& one, const TaskGate& gate) {
  constexpr double kMaxQuestions = 1e12;
  const double z = eval::kCoverage95.z, reach = (gate.interval->high - gate.interval->low) / 2;
  const auto known = static_cast<double>(one.result->items);
  // If no answer has changed, the interval shrinks with the number itself, and not with its root.
  const double count = one.is_share && one.tested.a == one.tested.b
                           ? z * z / gate.max_drop
                           : known * std::pow(reach / gate.max_drop, 2);
  if (!(count < kMaxQuestions)) return 0;
  const double step = std::max(1.0, std::pow(10, std::floor(std::log10(count)) - 1));
  return std::llround(std::ceil(count / step) * step);
}

void measure_drop(const TaskComparison& one, TaskGate& gate) {
  const double max_drop = gate.max_drop;
  if (one.direction_is_unknown) {
    gate.failures.push_back("neither run says whether a higher " + one.metric +
                            " is better; put the results file beside the samples");
    return;
  }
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
  if (!one.result) return;
  gate.has_too_few_questions = max_drop > 0 && !one.result->interval;
  if (!one.result->interval) return;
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
  if (gate.has_too_few_questions) gate.enough_questions = questions_for_limit(one, gate);
}

// `leading` is the baseline's muster_acc, or null.
void check_task_gate(const TaskComparison& one, const pb::Metric* leading, const GateRule& rule,
                     TaskGate& gate) {
  gate.metric = one.metric;
  if (one.common == 0) {
    gate.failures.push_back(one.obstacle.empty()
                                ? "the runs have no question in common"
                                : "its questions cannot be paired: " + one.obstacle);
    return;
  }
  if (one.left_out_a() > 0) {
    gate.failures.push_back("the new run lacks " + std::to_string(one.left_out_a()) +
                            " of the baseline's " + std::to_string(one.items_a) + " questions");
  }
  if (one.targets_differ) gate.failures.emplace_back("the target of a question has changed");
  // lm-eval's exact_match is often 0 in both runs, and would pass any model.
  if (rule.follows_leading && leading != nullptr && !one.metric.starts_with(wire::kScorerMetric)) {
    gate.failures.push_back("the new run lacks the baseline's leading score, " + leading->name());
    return;
  }
  measure_drop(one, gate);
}

void check_judge_passed(const char* side, std::span<const RunItems> parts, TaskGate& gate) {
  if (!gate.metric.starts_with(wire::kScorerMetric)) return;
  for (const RunItems& run : parts) {
    if (!wire::judge_warning(run.row.result(), gate.task).empty())
      gate.failures.push_back(std::string("the judge of the ") + side + " failed its controls");
  }
}

// Someone who types 2 for two points would get a gate that passes any model.
Status check_limits_can_fail(const std::vector<LimitedTask>& checked,
                             const std::vector<TaskComparison>& comparisons, Gate& gate) {
  struct Scores {
    double limit = 0;
    std::vector<std::string> shares;
    bool has_others = false;
  };
  std::map<std::string, Scores> by_limit;
  for (const LimitedTask& task : checked) {
    const auto found = std::ranges::find(comparisons, task.task, &TaskComparison::task);
    if (task.limit < 1 || found == comparisons.end() || !found->score_a) continue;
    Scores& scores = by_limit[task.named_as];
    scores.limit = task.limit;
    const bool is_share = found->is_share && *found->score_a <= 1 && found->result;
    if (is_share) scores.shares.push_back(task.task);
    scores.has_others |= !is_share;
  }
  for (const auto& [name, scores] : by_limit) {
    if (scores.shares.empty()) continue;
    const std::string typed = name.empty() ? "" : name + "=", limit = gate_number(scores.limit);
    const std::string problem = "--max_drop " + typed + limit + " can never fail on " +
                                names_in_words(scores.shares) + ", with scores between 0 and 1";
    const std::string meant = scores.limit < 100 ? gate_number(scores.limit / 100) : "0.02";
    if (!scores.has_others) {
      return fail(Code::kInvalidArgument, problem + "; for " + (scores.limit < 100 ? limit : "2") +
                                              (scores.limit == 1 ? " point" : " points") +
                                              ", pass " + typed + meant);
    }
    gate.warnings.push_back(problem + "; give each task its own limit, as in " +
                            scores.shares.front() + "=" + meant + "," + typed + limit);
  }
  return {};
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

Result<Gate> check_gate(std::span<const RunItems> base, std::span<const RunItems> changed,
                        const std::vector<TaskComparison>& comparisons, const GateRule& rule) {
  MUSTER_TRY(const std::vector<LimitedTask> checked, limited_tasks(base, rule.limits, rule.task));
  Gate gate{.max_drop = rule.limits.rest, .failures = {}, .tasks = {}};
  MUSTER_TRY_STATUS(check_limits_can_fail(checked, comparisons, gate));
  check_is_final("baseline", base, gate);
  check_is_final("new run", changed, gate);
  if (checked.empty()) gate.failures.emplace_back("the baseline has no task");
  for (const LimitedTask& limited : checked) {
    TaskGate& task = gate.tasks.emplace_back(
        TaskGate{.task = limited.task, .metric = "", .max_drop = limited.limit});
    const auto own = result_in_parts(base, task.task);
    const auto found = std::ranges::find(comparisons, task.task, &TaskComparison::task);
    if (found != comparisons.end()) {
      check_task_gate(*found, own ? wire::scorer_metric(own->metrics()) : nullptr, rule, task);
      check_judge_passed("baseline", base, task);
      check_judge_passed("new run", changed, task);
    } else if (own && !result_in_parts(changed, task.task)) {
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
                             {"too_few_questions", task.has_too_few_questions},
                             {"max_drop", task.max_drop}});
  }
  json["warnings"] = gate.warnings;
  return json;
}

}  // namespace muster::results
