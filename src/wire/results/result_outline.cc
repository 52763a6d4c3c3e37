#include "wire/results/result_outline.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/judge_check.h"
#include "wire/results/notes.h"

namespace muster::wire {
namespace {

class OutlineBuilder {
 public:
  explicit OutlineBuilder(const pb::JobResult& result) : result_(result) {
    for (const pb::TaskResult& task : result.tasks()) tasks_[task.task()] = &task;
    for (const pb::GroupResult& group : result.groups()) groups_[group.group()] = &group;
  }

  std::vector<OutlineEntry> build() && {
    for (const pb::GroupResult& group : result_.groups()) add(group.group(), 0);
    for (const pb::TaskResult& task : result_.tasks()) add(task.task(), 0);
    return std::move(entries_);
  }

 private:
  using Names = std::set<std::string_view>;
  static constexpr size_t kMaxDepth = 16;

  static Names children_of(const pb::GroupResult& group) {
    return {group.children().begin(), group.children().end()};
  }

  void add(std::string_view name, size_t depth) {
    if (depth > kMaxDepth) return;
    const auto group = groups_.find(name);
    if (group != groups_.end() && listed_groups_.insert(name).second) {
      entries_.push_back({group->second, tasks_within(*group->second), depth});
      for (const std::string_view child : children_of(*group->second)) add(child, depth + 1);
    } else if (tasks_.contains(name) && listed_tasks_.insert(name).second) {
      entries_.push_back({nullptr, {tasks_.at(name)}, depth});
    }
  }

  // Depth first and each once, including those that are listed under another group.
  [[nodiscard]] std::vector<const pb::TaskResult*> tasks_within(const pb::GroupResult& root) const {
    std::vector<const pb::TaskResult*> found;
    Names seen_groups, seen_tasks;
    for (std::vector<std::string_view> open = {root.group()}; !open.empty();) {
      const std::string_view name = open.back();
      open.pop_back();
      const auto group = groups_.find(name);
      if (group != groups_.end() && seen_groups.insert(name).second) {
        const Names children = children_of(*group->second);
        open.insert(open.end(), children.rbegin(), children.rend());
      } else if (tasks_.contains(name) && seen_tasks.insert(name).second) {
        found.push_back(tasks_.at(name));
      }
    }
    return found;
  }

  const pb::JobResult& result_;
  std::map<std::string_view, const pb::TaskResult*> tasks_;
  std::map<std::string_view, const pb::GroupResult*> groups_;
  Names listed_tasks_, listed_groups_;
  std::vector<OutlineEntry> entries_;
};

void add_group_member(const pb::TaskResult& task, pb::TaskResult& sum) {
  // The settings of generation apply to a group if they apply to any of its tasks.
  if (task.output_type() == "generate_until") {
    const bool is_first = sum.output_type() != task.output_type();
    sum.set_metrics_edition(is_first ? task.metrics_edition()
                                     : std::min(sum.metrics_edition(), task.metrics_edition()));
    sum.set_output_type(task.output_type());
  }
  sum.set_num_fewshot(std::max(sum.num_fewshot(), task.num_fewshot()));
  sum.set_items(sum.items() + task.items());
  sum.set_evaluated_documents(sum.evaluated_documents() + document_count(task));
  sum.set_least_votes(std::min(sum.least_votes(), task.least_votes()));
  sum.set_items_below(sum.items_below() + task.items_below());
  sum.set_items_trusted_alone(sum.items_trusted_alone() + task.items_trusted_alone());
  sum.set_items_revoked(sum.items_revoked() + task.items_revoked());
  sum.set_ties(sum.ties() + task.ties());
  sum.set_cut_prompts(sum.cut_prompts() + task.cut_prompts());
  sum.set_cut_to(std::max(sum.cut_to(), task.cut_to()));
  sum.set_cache_cuts(sum.cache_cuts() + std::clamp<int64_t>(task.cache_cuts(), 0, INT32_MAX));
  sum.set_cache_room(std::max(sum.cache_room(), task.cache_room()));
  sum.set_cut_texts(sum.cut_texts() + task.cut_texts());
  sum.set_cut_in_further_turn(sum.cut_in_further_turn() +
                              std::clamp<int64_t>(task.cut_in_further_turn(), 0, INT32_MAX));
  sum.set_unfinished_thinking(sum.unfinished_thinking() + task.unfinished_thinking());
  sum.set_repeats(std::max(sum.repeats(), task.repeats()));
  sum.set_reported(sum.reported() || task.reported());
  sum.set_provisional(sum.provisional() || task.provisional());
  sum.set_reused(sum.reused() + task.reused());
  sum.set_tolerance(std::max(sum.tolerance(), task.tolerance()));
  add_misses(task, sum);
  if (has_failed_controls(task.judge_check()) && !sum.has_judge_check()) {
    *sum.mutable_judge_check() = task.judge_check();
    add_notes({make_note(pb::Note::SCORER, judge_warning(task))}, sum);
  }
  for (const std::string& name : task.numeric_classes()) {
    if (std::ranges::count(sum.numeric_classes(), name) == 0) sum.add_numeric_classes(name);
  }
}

}  // namespace

std::vector<OutlineEntry> result_outline(const pb::JobResult& result) {
  return OutlineBuilder(result).build();
}

bool aggregates(const OutlineEntry& entry) {
  return entry.group != nullptr &&
         !(entry.group->metrics().empty() && entry.group->incomplete().metrics().empty());
}

std::optional<int32_t> common_fewshot(const OutlineEntry& entry) {
  std::set<int32_t> shots;
  for (const pb::TaskResult* task : entry.tasks) shots.insert(task->num_fewshot());
  return shots.size() == 1 ? std::optional(*shots.begin()) : std::nullopt;
}

pb::TaskResult entry_as_task(const OutlineEntry& entry) {
  if (entry.group == nullptr) return *entry.tasks.front();
  pb::TaskResult sum;
  sum.set_task(entry.group->group());
  sum.set_alias(entry.group->alias());
  sum.set_version(entry.group->version());
  sum.set_documents(entry.group->documents());
  *sum.mutable_metrics() = entry.group->metrics();
  if (entry.group->has_subset()) *sum.mutable_subset() = entry.group->subset();
  if (entry.group->has_incomplete()) *sum.mutable_incomplete() = entry.group->incomplete();
  if (entry.tasks.empty()) return sum;
  const pb::TaskResult& first = *entry.tasks.front();
  sum.set_wanted_votes(first.wanted_votes());
  sum.set_least_votes(first.least_votes());
  sum.set_output_type(first.output_type());
  sum.set_metrics_edition(first.metrics_edition());
  for (const pb::TaskResult* task : entry.tasks) add_group_member(*task, sum);
  return sum;
}

}  // namespace muster::wire
