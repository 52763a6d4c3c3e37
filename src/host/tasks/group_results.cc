#include "host/tasks/group_results.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "base/printable.h"
#include "eval/tasks/task_group.h"
#include "wire/results/metric_traits.h"

namespace muster::host {
namespace {

using GroupMembers = std::vector<GroupMember>;

Result<GroupMembers> leaves_of(const eval::Group& group, const GroupMembers& members) {
  GroupMembers leaves;
  for (const std::string& task : eval::tasks_of(group)) {
    const auto found = std::find_if(members.begin(), members.end(), [&](const GroupMember& member) {
      return member.result->task() == task;
    });
    if (found == members.end()) {
      return fail(Error{Code::kUnsupported, "the job lacks its task " + task}.in(group.name));
    }
    leaves.push_back(*found);
  }
  return leaves;
}

Result<pb::GroupResult> aggregate_group(const eval::Group& group, const GroupMembers& members) {
  MUSTER_TRY(const GroupMembers leaves, leaves_of(group, members));
  pb::GroupResult result;
  result.set_group(group.name);
  result.set_alias(group.alias);
  result.set_version(group.version);
  result.mutable_children()->Add(group.children.begin(), group.children.end());
  for (const GroupMember& leaf : leaves) {
    result.set_items(result.items() + leaf.items);
    result.set_documents(result.documents() + leaf.documents);
  }
  for (const std::string& name : group.metrics) {
    auto metric = pooled_metric(name, leaves, /*weight_by_size=*/true);
    if (!metric) continue;
    metric->mutable_traits()->set_is_main(name == group.metrics.front());
    *result.add_metrics() = *std::move(metric);
  }
  return result;
}

// Appends the group and its subgroups. An earlier entry moves behind its parent.
void list_groups(const eval::Group& group, std::vector<const eval::Group*>& listed) {
  std::erase(listed, &group);
  listed.push_back(&group);
  for (const std::string& child : group.children) {
    if (const eval::Group* subgroup = eval::find_group(child)) list_groups(*subgroup, listed);
  }
}

}  // namespace

Result<std::vector<pb::GroupResult>> group_results(const std::vector<std::string>& names,
                                                   const std::vector<GroupMember>& members) {
  std::vector<const eval::Group*> groups;
  for (const std::string& name : names) {
    const eval::Group* group = eval::find_group(name);
    if (group == nullptr) return fail(Code::kUnsupported, "unknown group " + printable(name));
    list_groups(*group, groups);
  }
  std::vector<pb::GroupResult> results;
  for (const eval::Group* group : groups) {
    MUSTER_TRY(pb::GroupResult result, aggregate_group(*group, members));
    results.push_back(std::move(result));
  }
  return results;
}

std::optional<pb::Metric> pooled_metric(const std::string& name, const GroupMembers& leaves,
                                        bool weight_by_size) {
  pb::Metric pooled;
  double items = 0, sum = 0, squares = 0, variances = 0;
  bool has_stderr = true;
  for (const GroupMember& leaf : leaves) {
    const pb::Metric* metric = wire::find_metric(leaf.result->metrics(), name);
    if (metric == nullptr) return std::nullopt;
    const auto size = static_cast<double>(leaf.items);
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

}  // namespace muster::host
