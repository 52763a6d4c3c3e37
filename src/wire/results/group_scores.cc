#include "wire/results/group_scores.h"

#include <algorithm>
#include <set>
#include <string>

#include "wire/results/document_count.h"
#include "wire/results/metric_traits.h"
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

void add_member(const pb::TaskResult& task, bool is_first, pb::TaskResult& group) {
  if (is_first) {
    group.set_output_type(task.output_type());
    group.set_wanted_votes(task.wanted_votes());
    group.set_least_votes(task.least_votes());
  }
  // The settings of generation apply to a group if they apply to any of its tasks.
  if (task.output_type() == "generate_until") group.set_output_type(task.output_type());
  group.set_num_fewshot(std::max(group.num_fewshot(), task.num_fewshot()));
  group.set_items(group.items() + task.items());
  group.set_evaluated_documents(group.evaluated_documents() + document_count(task));
  group.set_cut_prompts(group.cut_prompts() + task.cut_prompts());
  group.set_cut_to(std::max(group.cut_to(), task.cut_to()));
  group.set_cut_texts(group.cut_texts() + task.cut_texts());
  group.set_unfinished_thinking(group.unfinished_thinking() + task.unfinished_thinking());
  group.set_repeats(std::max(group.repeats(), task.repeats()));
  group.set_reported(group.reported() || task.reported());
  group.set_provisional(group.provisional() || task.provisional());
  group.set_least_votes(std::min(group.least_votes(), task.least_votes()));
  group.set_items_below(group.items_below() + task.items_below());
  group.set_items_revoked(group.items_revoked() + task.items_revoked());
  for (const std::string& name : task.numeric_classes()) {
    const auto& known = group.numeric_classes();
    if (std::find(known.begin(), known.end(), name) == known.end()) group.add_numeric_classes(name);
  }
}

bool group_has_score(const pb::JobResult& result, const pb::GroupResult& group) {
  return !group.metrics().empty() && !has_partial_metrics(result, group);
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
  std::vector<pb::TaskResult> scores;
  for (const pb::GroupResult& group : result.groups()) {
    if (!group_has_score(result, group)) continue;
    pb::TaskResult& score = scores.emplace_back();
    score.set_task(group.group());
    score.set_version(group.version());
    score.set_documents(group.documents());
    *score.mutable_metrics() = group.metrics();
    const std::set<std::string> members = descendants_of(result, group);
    size_t added = 0;
    for (const pb::TaskResult& task : result.tasks()) {
      if (members.contains(task.task())) add_member(task, added++ == 0, score);
    }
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
