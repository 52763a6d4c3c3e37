#include "host/scores/group_results.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "host/scores/repeat_metrics.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"
#include "wire/score_limits.h"

namespace muster::host {
namespace {

using GroupMembers = std::vector<const pb::TaskResult*>;

struct GroupTree {
  void add_members(const pb::GroupResult& group, GroupMembers& members) const {
    for (const std::string& child : group.children()) {
      if (const auto task = tasks.find(child); task != tasks.end()) members.push_back(task->second);
      if (const auto inner = groups.find(child); inner != groups.end())
        add_members(*inner->second, members);
    }
  }

  // Adds the sizes of the group's omitted tasks to `sum`, and returns whether it has any.
  bool add_omitted(const pb::GroupResult& group, const OmittedTasks& omitted,
                   pb::GroupResult& sum) const {
    bool has_any = false;
    for (const std::string& child : group.children()) {
      if (const auto inner = groups.find(child); inner != groups.end())
        has_any |= add_omitted(*inner->second, omitted, sum);
      const auto task = omitted.find(child);
      if (task == omitted.end()) continue;
      has_any = true;
      sum.set_documents(sum.documents() + task->second.documents);
      sum.mutable_subset()->set_questions(sum.subset().questions() + task->second.questions);
    }
    return has_any;
  }

  std::map<std::string, const pb::TaskResult*> tasks;
  std::map<std::string, const pb::GroupResult*> groups;
};

// A task with one question has no standard error to pool. The group's error then comes from the
// spread of all its questions around its own mean, which also counts the differences between the
// tasks and so errs on the wide side.
void pool_sparse_subset(const GroupMembers& leaves, bool weight_by_size, pb::Metric& pooled) {
  double weights = 0, variance = 0, questions = 0;
  bool is_sparse = false;
  for (const pb::TaskResult* leaf : leaves) {
    const pb::Metric* metric = wire::find_metric(leaf->metrics(), pooled.name());
    if (metric == nullptr) continue;
    if (!leaf->has_subset() || !metric->traits().is_mean()) return;
    const auto drawn = static_cast<double>(leaf->subset().drawn());
    const double weight = weight_by_size ? static_cast<double>(wire::document_count(*leaf)) : 1;
    const double error =
        metric->has_question_stderr() ? metric->question_stderr() : metric->stderr();
    const double squares =
        error * error * (drawn - 1) + std::pow(metric->value() - pooled.value(), 2);
    variance += weight * weight * squares / drawn;
    weights += weight;
    questions += drawn;
    is_sparse = is_sparse || drawn < 2;
  }
  if (!is_sparse || questions < 2) return;
  pooled.set_stderr(std::sqrt(variance * questions / (questions - 1)) / weights);
  if (pooled.has_question_stderr()) pooled.set_question_stderr(pooled.stderr());
}

// If rows repeat a question in any task, the group's error over the questions combines the tasks'.
void pool_question_errors(const GroupMembers& leaves, bool weight_by_size, pb::Metric& pooled) {
  double weights = 0, variance = 0;
  bool has_repeats = false;
  for (const pb::TaskResult* leaf : leaves) {
    const pb::Metric* metric = wire::find_metric(leaf->metrics(), pooled.name());
    if (metric == nullptr) continue;
    const double weight = weight_by_size ? static_cast<double>(wire::document_count(*leaf)) : 1;
    const bool repeats = metric->has_question_stderr();
    variance += std::pow(weight * (repeats ? metric->question_stderr() : metric->stderr()), 2);
    weights += weight;
    has_repeats = has_repeats || repeats;
  }
  if (has_repeats && weights > 0) pooled.set_question_stderr(std::sqrt(variance) / weights);
  pool_sparse_subset(leaves, weight_by_size, pooled);
}

std::optional<pb::Metric> pooled_metric(const std::string& name, const GroupMembers& leaves,
                                        bool weight_by_size) {
  pb::Metric pooled;
  double items = 0, sum = 0, squares = 0, variances = 0;
  bool has_stderr = true;
  for (const pb::TaskResult* leaf : leaves) {
    const pb::Metric* metric = wire::find_metric(leaf->metrics(), name);
    if (metric == nullptr) return std::nullopt;
    const auto size = static_cast<double>(wire::document_count(*leaf));
    items += size;
    sum += metric->value() * (weight_by_size ? size : 1);
    squares += (size - 1) * (metric->stderr() * metric->stderr()) * size;
    variances += metric->stderr() * metric->stderr();
    has_stderr = has_stderr && metric->has_stderr();
    *pooled.mutable_traits() = metric->traits();
  }
  pooled.set_name(name);
  const auto tasks = static_cast<double>(leaves.size());
  pooled.set_value(sum / (weight_by_size ? items : tasks));
  if (has_stderr) {
    pooled.set_stderr(weight_by_size ? std::sqrt(squares / (items - tasks) / items)
                                     : std::sqrt(variances) / tasks);
  }
  pool_question_errors(leaves, weight_by_size, pooled);
  pooled.mutable_traits()->clear_value_index();
  return pooled;
}

void add_group_metric(const GroupScores& given, const pb::Metric& base, const GroupMembers& members,
                      uint32_t repeats, pb::GroupResult& group) {
  std::vector<std::string> keys = repeat_metric_keys(base.name(), repeats);
  GroupMembers sampled = members;
  std::erase_if(sampled, [&](const pb::TaskResult* task) {
    return task->repeats() <= 1 || wire::find_metric(task->metrics(), keys.front()) == nullptr;
  });
  if (sampled.empty() && given.has_values) {
    pool_question_errors(members, given.weight_by_size, *group.add_metrics() = base);
    return;
  }
  if (sampled.empty()) keys = {base.name()};
  for (const std::string& key : keys) {
    auto metric = pooled_metric(key, sampled.empty() ? members : sampled, given.weight_by_size);
    if (!metric) continue;
    metric->mutable_traits()->set_is_main(key == keys.front() && base.traits().is_main());
    *group.add_metrics() = *std::move(metric);
  }
}

// None unless the metric is an accuracy that every scored member has.
std::optional<pb::MetricRange> pooled_range(const pb::Metric& metric, const GroupMembers& members,
                                            bool weight_by_size) {
  bool is_accuracy = metric.traits().is_proportion() && !metric.traits().lower_is_better();
  double low = 0, high = 0, weights = 0;
  for (const pb::TaskResult* task : members) {
    const double weight = weight_by_size ? static_cast<double>(wire::document_count(*task)) : 1;
    weights += weight;
    const auto& ranges = task->incomplete().ranges();
    const auto range = std::find_if(ranges.begin(), ranges.end(),
                                    [&](const auto& one) { return one.name() == metric.name(); });
    if (const pb::Metric* whole = wire::find_metric(task->metrics(), metric.name())) {
      low += weight * whole->value();
      high += weight * whole->value();
    } else if (range != ranges.end()) {
      is_accuracy = true;
      low += weight * range->low();
      high += weight * range->high();
    } else if (task->has_incomplete() && task->incomplete().metrics().empty()) {
      high += weight;
    } else {
      return std::nullopt;
    }
  }
  if (!is_accuracy) return std::nullopt;
  pb::MetricRange range;
  range.set_name(metric.name());
  range.set_low(low / weights);
  range.set_high(high / weights);
  return range;
}

pb::IncompleteScore incomplete_group(const GroupScores& given, const GroupMembers& members,
                                     uint32_t repeats) {
  pb::IncompleteScore score;
  std::deque<pb::TaskResult> parts;  // The scored documents of each incomplete task.
  GroupMembers scored;
  for (const pb::TaskResult* task : members) {
    const pb::IncompleteScore& own = task->incomplete();
    score.set_failed_items(score.failed_items() + own.failed_items());
    if (score.cause().empty()) score.set_cause(own.cause());
    if (!task->has_incomplete()) scored.push_back(task);
    if (own.metrics().empty()) continue;
    pb::TaskResult& part = parts.emplace_back();
    *part.mutable_metrics() = own.metrics();
    part.set_evaluated_documents(own.documents());
    part.set_repeats(task->repeats());
    scored.push_back(&part);
  }
  if (scored.empty()) return score;
  for (const pb::TaskResult* task : scored)
    score.set_documents(score.documents() + wire::document_count(*task));
  const GroupScores pooling{.weight_by_size = given.weight_by_size, .has_values = false};
  pb::GroupResult pooled;
  for (const pb::Metric& base : given.result.metrics())
    add_group_metric(pooling, base, scored, repeats, pooled);
  for (const pb::Metric& metric : pooled.metrics()) {
    *score.add_metrics() = metric;
    if (const auto range = pooled_range(metric, members, given.weight_by_size))
      *score.add_ranges() = *range;
  }
  return score;
}

// The task's size, and its muster_acc under names without the scorer.
pb::TaskResult scorer_part(const pb::TaskResult& task, std::set<std::string>& scorers) {
  pb::TaskResult part;
  part.set_evaluated_documents(wire::document_count(task));
  if (task.has_subset()) part.mutable_subset()->set_drawn(task.subset().drawn());
  for (const pb::Metric& metric : task.metrics()) {
    if (!metric.traits().is_of_scorer()) continue;
    const wire::MetricName name = wire::split_metric_name(metric.name());
    (*part.add_metrics() = metric).set_name(name.metric);
    scorers.insert(name.filter);
  }
  return part;
}

void add_scorer_metrics(const GroupMembers& members, pb::GroupResult& group) {
  std::set<std::string> scorers;
  std::deque<pb::TaskResult> parts;
  GroupMembers pooled;
  for (const pb::TaskResult* task : members)
    pooled.push_back(&parts.emplace_back(scorer_part(*task, scorers)));
  for (const pb::Metric& first : parts.front().metrics()) {
    auto metric = pooled_metric(first.name(), pooled, true);
    if (!metric || std::cmp_equal(group.metrics_size(), wire::kMaxMetrics)) continue;
    metric->set_name(first.name() + "," +
                     (scorers.size() == 1 ? *scorers.begin() : wire::kMixedScorers));
    *group.add_metrics() = *std::move(metric);
  }
}

}  // namespace

OmittedTasks omitted_tasks_of(const std::vector<eval::TaskData>& tasks) {
  OmittedTasks omitted;
  for (const eval::TaskData& task : tasks) {
    if (!task.subset) continue;
    for (const eval::Subset::OmittedTask& one : task.subset->omitted) omitted[one.task] = one;
  }
  return omitted;
}

void add_group_grades(pb::JobResult& result, const roles::ScoredTasks& earlier) {
  GroupTree tree;
  for (const pb::TaskResult& task : result.tasks()) tree.tasks.emplace(task.task(), &task);
  for (const auto& task : earlier) tree.tasks.emplace(task->task(), task.get());
  for (const pb::GroupResult& group : result.groups()) tree.groups.emplace(group.group(), &group);
  for (pb::GroupResult& group : *result.mutable_groups()) {
    auto& metrics = *group.mutable_metrics();
    if (metrics.empty()) continue;
    while (!metrics.empty() && metrics.rbegin()->traits().is_of_scorer()) metrics.RemoveLast();
    GroupMembers members;
    tree.add_members(group, members);
    if (!members.empty()) add_scorer_metrics(members, group);
  }
}

std::set<std::string> with_their_groups(std::set<std::string> names,
                                        const std::vector<GroupScores>& groups) {
  for (auto group = groups.rbegin(); group != groups.rend(); ++group) {
    for (const std::string& child : group->result.children()) {
      if (names.contains(child)) names.insert(group->result.group());
    }
  }
  return names;
}

void add_group_results(const std::vector<GroupScores>& groups, uint32_t repeats,
                       pb::JobResult& result, const roles::ScoredTasks& earlier,
                       const OmittedTasks& omitted) {
  GroupTree tree;
  std::set<std::string> added;
  for (const pb::TaskResult& task : result.tasks()) {
    tree.tasks.emplace(task.task(), &task);
    added.insert(task.task());
  }
  for (const auto& task : earlier) tree.tasks.emplace(task->task(), task.get());
  for (const GroupScores& given : groups) tree.groups.emplace(given.result.group(), &given.result);
  added = with_their_groups(std::move(added), groups);
  for (const GroupScores& given : groups) {
    GroupMembers members;
    if (added.contains(given.result.group())) tree.add_members(given.result, members);
    if (members.empty()) continue;
    pb::GroupResult& group = *result.add_groups() = given.result;
    for (const pb::TaskResult* task : members) {
      group.set_items(group.items() + wire::document_count(*task));
      group.set_documents(group.documents() + task->documents());
      if (!task->has_subset()) continue;
      pb::Subset& subset = *group.mutable_subset();
      subset.set_questions(subset.questions() + task->subset().questions());
      subset.set_drawn(subset.drawn() + task->subset().drawn());
    }
    group.clear_metrics();
    if (tree.add_omitted(given.result, omitted, group) && !given.weight_by_size) continue;
    if (std::ranges::any_of(members, &pb::TaskResult::has_incomplete)) {
      *group.mutable_incomplete() = incomplete_group(given, members, repeats);
      continue;
    }
    for (const pb::Metric& base : given.result.metrics())
      add_group_metric(given, base, members, repeats, group);
    if (given.aggregates && group.metrics().empty()) add_scorer_metrics(members, group);
  }
}

}  // namespace muster::host
