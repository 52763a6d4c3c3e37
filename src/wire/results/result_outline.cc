#include "wire/results/result_outline.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include "wire/results/document_count.h"

namespace muster::wire {
namespace {

class OutlineBuilder {
 public:
  explicit OutlineBuilder(const pb::JobResult& result) : result_(result) {
    for (const pb::TaskResult& task : result.tasks()) unlisted_tasks_[task.task()] = &task;
    for (const pb::GroupResult& group : result.groups()) unlisted_groups_[group.group()] = &group;
  }

  std::vector<OutlineEntry> build() && {
    for (const pb::GroupResult& group : result_.groups()) add(group.group(), 0);
    for (const pb::TaskResult& task : result_.tasks()) add(task.task(), 0);
    return std::move(entries_);
  }

 private:
  static constexpr size_t kMaxDepth = 16;

  void add(std::string_view name, size_t depth) {
    if (depth > kMaxDepth) return;
    if (const auto group = unlisted_groups_.extract(name)) {
      add_group(*group.mapped(), depth);
    } else if (const auto task = unlisted_tasks_.extract(name)) {
      entries_.push_back({nullptr, {task.mapped()}, depth});
    }
  }

  void add_group(const pb::GroupResult& group, size_t depth) {
    const size_t own = entries_.size();
    entries_.push_back({&group, {}, depth});
    const std::set<std::string_view> children(group.children().begin(), group.children().end());
    for (const std::string_view child : children) add(child, depth + 1);
    for (size_t i = own + 1; i < entries_.size(); ++i) {
      if (entries_[i].group == nullptr) entries_[own].tasks.push_back(entries_[i].tasks.front());
    }
  }

  const pb::JobResult& result_;
  std::map<std::string_view, const pb::TaskResult*> unlisted_tasks_;
  std::map<std::string_view, const pb::GroupResult*> unlisted_groups_;
  std::vector<OutlineEntry> entries_;
};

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
  *sum.mutable_metrics() = entry.group->metrics();
  if (entry.group->has_incomplete()) *sum.mutable_incomplete() = entry.group->incomplete();
  for (const pb::TaskResult* task : entry.tasks) {
    const bool is_first = task == entry.tasks.front();
    sum.set_items(sum.items() + task->items());
    sum.set_items_below(sum.items_below() + task->items_below());
    sum.set_ties(sum.ties() + task->ties());
    sum.set_cut_prompts(sum.cut_prompts() + task->cut_prompts());
    sum.set_cut_to(std::max(sum.cut_to(), task->cut_to()));
    sum.set_cut_texts(sum.cut_texts() + task->cut_texts());
    sum.set_unfinished_thinking(sum.unfinished_thinking() + task->unfinished_thinking());
    sum.set_evaluated_documents(sum.evaluated_documents() + document_count(*task));
    sum.set_repeats(std::max(sum.repeats(), task->repeats()));
    sum.set_reported(sum.reported() || task->reported());
    sum.set_provisional(sum.provisional() || task->provisional());
    sum.set_reused(sum.reused() + task->reused());
    sum.set_tolerance(std::max(sum.tolerance(), task->tolerance()));
    sum.set_wanted_votes(task->wanted_votes());
    if (is_first || task->least_votes() < sum.least_votes())
      sum.set_least_votes(task->least_votes());
    sum.mutable_numeric_classes()->MergeFrom(task->numeric_classes());
  }
  return sum;
}

}  // namespace muster::wire
