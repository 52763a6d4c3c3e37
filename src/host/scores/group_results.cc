#include "host/scores/group_results.h"

#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include "host/scores/repeat_metrics.h"
#include "wire/results/document_count.h"
#include "wire/results/metric_traits.h"

namespace muster::host {
namespace {

using GroupMembers = std::vector<const pb::TaskResult*>;

void add_group_members(const pb::GroupResult& group, const std::vector<GroupScores>& groups,
                       const pb::JobResult& result, GroupMembers& members) {
  for (const std::string& child : group.children()) {
    for (const pb::TaskResult& task : result.tasks()) {
      if (task.task() == child) members.push_back(&task);
    }
    for (const GroupScores& other : groups) {
      if (other.result.group() == child) add_group_members(other.result, groups, result, members);
    }
  }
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
    *group.add_metrics() = base;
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

}  // namespace

void add_group_results(const std::vector<GroupScores>& groups, uint32_t repeats,
                       pb::JobResult& result) {
  for (const GroupScores& given : groups) {
    GroupMembers members;
    add_group_members(given.result, groups, result, members);
    if (members.empty()) continue;
    pb::GroupResult& group = *result.add_groups() = given.result;
    for (const pb::TaskResult* task : members) {
      group.set_items(group.items() + wire::document_count(*task));
      group.set_documents(group.documents() + task->documents());
    }
    group.clear_metrics();
    for (const pb::Metric& base : given.result.metrics())
      add_group_metric(given, base, members, repeats, group);
  }
}

}  // namespace muster::host
