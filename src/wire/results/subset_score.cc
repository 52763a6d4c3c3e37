#include "wire/results/subset_score.h"

#include <algorithm>
#include <cstddef>

#include "wire/results/partial_result.h"
#include "wire/results/result_outline.h"

namespace muster::wire {
namespace {

// Empty if all tasks of the group have a question.
std::string omitted_line(const OutlineEntry& group) {
  constexpr size_t kMaxNamesBytes = 700;
  std::string names;
  size_t count = 0, named = 0;
  for (const pb::TaskResult* task : group.tasks) {
    for (const std::string& name : task->subset().omitted_tasks()) {
      ++count;
      if (names.size() > kMaxNamesBytes) continue;
      names.append(named++ == 0 ? "" : ", ").append(name);
    }
  }
  if (count == 0) return "";
  return std::to_string(count) + (count == 1 ? " task got" : " tasks got") + " no question (" +
         names + (named < count ? " and " + std::to_string(count - named) + " more" : "") + ")" +
         (aggregates(group) ? "" : "; a mean over tasks needs a larger --subset");
}

}  // namespace

void describe_subset(const eval::TaskData& task, pb::TaskResult& result) {
  if (!task.subset) return;
  pb::Subset& subset = *result.mutable_subset() = {};
  subset.set_questions(task.subset->questions);
  subset.set_drawn(task.subset->drawn);
  for (const eval::Subset::OmittedTask& one : task.subset->omitted)
    subset.add_omitted_tasks(one.task);
}

std::string subset_in_words(const pb::TaskResult& task) {
  return std::to_string(task.subset().drawn()) + " random of " +
         std::to_string(task.subset().questions()) + " questions";
}

std::set<std::string> omitted_tasks(const pb::JobResult& scores) {
  std::set<std::string> names;
  for (const pb::TaskResult& task : scores.tasks())
    names.insert(task.subset().omitted_tasks().begin(), task.subset().omitted_tasks().end());
  return names;
}

int count_asked_tasks(const pb::JobRow& run) {
  std::set<std::string> omitted = omitted_tasks(scores_of(run));
  omitted.merge(omitted_tasks(run.unchecked()));
  return std::max(1, run.request().tasks_size() - static_cast<int>(omitted.size()));
}

ResultNotes subset_notes(const pb::JobResult& result) {
  constexpr size_t kMaxSubsetLines = 12;
  ResultNotes lines;
  const auto is_drawn = [](const pb::TaskResult& task) { return task.has_subset(); };
  if (std::ranges::none_of(result.tasks(), is_drawn)) return lines;
  bool has_score = false;  // The last entry at depth 0.
  for (const OutlineEntry& entry : result_outline(result)) {
    if (entry.depth == 0) has_score = aggregates(entry);
    // A group such as lm-eval's `leaderboard` has no score, so its subgroups stand for it.
    if (entry.depth > 0 && (has_score || entry.depth > 1 || !aggregates(entry))) continue;
    if (const pb::TaskResult task = entry_as_task(entry); is_subset(task))
      lines.push_back({NoteLevel::kSetting, task.task(), subset_in_words(task), NoteKind::kSubset});
    if (entry.group != nullptr && entry.depth == 0)
      lines.push_back({NoteLevel::kSetting, entry.group->group(), omitted_line(entry)});
  }
  std::erase_if(lines, [](const ResultNote& note) { return note.text.empty(); });
  if (lines.size() <= kMaxSubsetLines) return lines;
  const size_t others = lines.size() - (kMaxSubsetLines - 1);
  lines.resize(kMaxSubsetLines);
  lines.back() = {NoteLevel::kSetting, "",
                  std::to_string(others) + " more scores are from random subsets"};
  return lines;
}

}  // namespace muster::wire
