#include "wire/results/unchecked_scores.h"

#include <array>
#include <cstdio>
#include <map>
#include <string>
#include <utility>

#include "wire/job_limits.h"
#include "wire/results/group_scores.h"
#include "wire/results/leading_metric.h"
#include "wire/results/notes.h"

namespace muster::wire {
namespace {

std::string with_four_decimals(double value) {
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%.4f", value);
  return text.data();
}

}  // namespace

void add_scores(const pb::JobResult& scores, const pb::JobRow& row, pb::JobResult& into) {
  const pb::JobResult before = std::exchange(into, {});
  *into.mutable_model() = row.model();
  std::map<std::string, const pb::TaskResult*> tasks;
  for (const pb::JobResult* source : {&before, &scores}) {
    for (const pb::TaskResult& task : source->tasks()) tasks[task.task()] = &task;
  }
  for (const std::string& name : row.request().tasks()) {
    if (const auto task = tasks.find(name); task != tasks.end()) *into.add_tasks() = *task->second;
  }
  // A group is never finished before its children, so new ones go first.
  std::map<std::string, const pb::GroupResult*> groups;
  for (const pb::GroupResult& group : before.groups()) groups[group.group()] = &group;
  for (const pb::GroupResult& group : scores.groups()) {
    const bool is_new = groups.insert_or_assign(group.group(), &group).second;
    if (is_new && groups.size() <= kMaxJobGroups) *into.add_groups() = group;
  }
  for (const pb::GroupResult& group : before.groups())
    *into.add_groups() = *groups.at(group.group());
}

void add_unchecked_scores(const pb::JobResult& scores, pb::JobRow& row) {
  const pb::JobResult first = row.unchecked();
  add_scores(scores, row, *row.mutable_unchecked());
  add_scores(first, row, *row.mutable_unchecked());
  for (pb::TaskResult& task : *row.mutable_unchecked()->mutable_tasks()) task.set_provisional(true);
}

pb::JobResult scores_so_far(const pb::JobRow& row) {
  pb::JobResult scores = row.unchecked();
  add_scores(row.partial(), row, scores);
  return scores;
}

std::vector<pb::TaskResult> provisional_scores(const pb::JobRow& row) {
  if (!row.has_unchecked()) return {};
  std::vector<pb::TaskResult> scores = outermost_scores(scores_so_far(row));
  std::erase_if(scores, [](const pb::TaskResult& score) { return !score.provisional(); });
  return scores;
}

void note_changed_scores(const pb::JobResult& unchecked, pb::JobResult& result) {
  std::map<std::string, const pb::Metric*> first;
  for (const pb::TaskResult& task : unchecked.tasks()) first[task.task()] = leading_metric(task);
  for (pb::TaskResult& task : *result.mutable_tasks()) {
    const pb::Metric *before = first[task.task()], *after = leading_metric(task);
    if (before == nullptr || after == nullptr || before->name() != after->name()) continue;
    const std::string from = with_four_decimals(before->value());
    const std::string to = with_four_decimals(after->value());
    if (from == to) continue;
    add_notes({make_note(pb::Note::OTHER, "the checks changed " + after->name() +
                                              " from its provisional " + from + " to " + to)},
              task);
  }
}

}  // namespace muster::wire
