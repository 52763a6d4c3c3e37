#include "wire/results/group_scores.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "wire/results/metric_traits.h"
#include "wire/results/result_outline.h"
#include "wire/results/revoked_votes.h"
#include "wire/results/task_notes.h"

namespace muster::wire {
namespace {

// The names of all groups and tasks below a group. Parents precede their children in `result`.
std::set<std::string> descendants_of(const pb::JobResult& result, const pb::GroupResult& root) {
  std::set<std::string> names(root.children().begin(), root.children().end());
  for (const pb::GroupResult& group : result.groups()) {
    if (!names.contains(group.group())) continue;
    names.insert(group.children().begin(), group.children().end());
  }
  return names;
}

// A group that has only muster_acc cannot stand for its tasks' own metrics.
bool group_has_score(const pb::JobResult& result, const pb::GroupResult& group) {
  return !group.metrics().empty() && !group.metrics(0).traits().is_of_scorer() &&
         !has_partial_metrics(result, group);
}

}  // namespace

bool has_partial_metrics(const pb::JobResult& result, const pb::GroupResult& group) {
  const pb::Metric* main = main_metric(group);
  if (main == nullptr) return false;
  const std::set<std::string> members = descendants_of(result, group);
  return std::any_of(result.tasks().begin(), result.tasks().end(), [&](const pb::TaskResult& task) {
    return members.contains(task.task()) && find_metric(task.metrics(), main->name()) == nullptr;
  });
}

std::vector<pb::TaskResult> group_scores(const pb::JobResult& result) {
  std::map<const pb::GroupResult*, OutlineEntry> entries;
  for (const OutlineEntry& entry : result_outline(result)) entries.emplace(entry.group, entry);
  std::vector<pb::TaskResult> scores;
  for (const pb::GroupResult& group : result.groups()) {
    if (!entries.contains(&group) || !group_has_score(result, group)) continue;
    pb::TaskResult& score = scores.emplace_back(entry_as_task(entries.at(&group)));
    const bool generates = score.output_type() == "generate_until";
    const Notes notes = notes_of(result);
    set_notes(generates ? notes : without_kind(notes, pb::Note::COPYABLE_CHECK), score);
    add_notes({make_note(pb::Note::CUTS, note_on_cuts(score))}, score);
    prepend_revoked_votes_note(score);
  }
  return scores;
}

std::vector<pb::TaskResult> outermost_scores(const pb::JobResult& result) {
  std::set<std::string> included;
  for (const pb::GroupResult& group : result.groups()) {
    if (group_has_score(result, group) || !group.incomplete().metrics().empty())
      included.merge(descendants_of(result, group));
  }
  std::vector<pb::TaskResult> scores = group_scores(result);
  std::erase_if(scores, [&](const auto& group) { return included.contains(group.task()); });
  for (const pb::TaskResult& task : result.tasks()) {
    if (!task.metrics().empty() && !included.contains(task.task())) scores.push_back(task);
  }
  return scores;
}

}  // namespace muster::wire
