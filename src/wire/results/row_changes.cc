#include "wire/results/row_changes.h"

#include <functional>
#include <utility>

namespace muster::wire {
namespace {

void add_unchanged_scores(pb::JobResult& before, const pb::JobRequest& request,
                          pb::JobResult& changed) {
  if (changed.groups().empty()) changed.mutable_groups()->Swap(before.mutable_groups());
  std::map<std::string, pb::TaskResult> by_name;
  for (pb::JobResult* scores : {&before, &changed}) {
    for (pb::TaskResult& task : *scores->mutable_tasks()) by_name[task.task()].Swap(&task);
  }
  changed.clear_tasks();
  for (const std::string& name : request.tasks()) {
    if (auto task = by_name.extract(name)) *changed.add_tasks() = std::move(task.mapped());
  }
}

}  // namespace

std::optional<pb::JobResult> ScoreChanges::next(pb::JobResult partial) {
  auto before = std::exchange(task_hashes_, {});
  google::protobuf::RepeatedPtrField<pb::TaskResult> tasks;
  tasks.Swap(partial.mutable_tasks());
  for (pb::TaskResult& task : tasks) {
    const size_t hash = std::hash<std::string>()(task.SerializeAsString());
    task_hashes_[task.task()] = hash;
    const auto known = before.extract(task.task());
    if (!known || known.mapped() != hash) *partial.add_tasks() = std::move(task);
  }
  const std::string groups_before = std::exchange(groups_, "");
  for (const pb::GroupResult& group : partial.groups()) groups_ += group.SerializeAsString();
  if (!before.empty() || (groups_.empty() && !groups_before.empty())) return std::nullopt;
  if (groups_ == groups_before) partial.clear_groups();
  return partial;
}

void apply_update(const pb::JobUpdate& update, pb::JobRow& row) {
  pb::JobRow before = std::exchange(row, update.row());
  if (!update.is_change()) return;
  row.mutable_request()->Swap(before.mutable_request());
  if (row.has_partial()) {
    add_unchanged_scores(*before.mutable_partial(), row.request(), *row.mutable_partial());
  } else if (before.has_partial()) {
    row.mutable_partial()->Swap(before.mutable_partial());
  }
  if (row.has_unchecked()) {
    add_unchanged_scores(*before.mutable_unchecked(), row.request(), *row.mutable_unchecked());
  } else if (before.has_unchecked()) {
    row.mutable_unchecked()->Swap(before.mutable_unchecked());
  }
}

}  // namespace muster::wire
