#include "host/subsets/take_subset.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "eval/questions/question_key.h"
#include "eval/tasks/subset.h"
#include "host/scores/repeated_questions.h"
#include "host/scores/task_grades.h"
#include "wire/task_selection.h"

namespace muster::host {
namespace {

// The questions of a task, numbered in the order of their first rows.
struct TaskQuestionIndex {
  std::vector<size_t> of_item;  // Without the samples.
  std::vector<int64_t> first_rows;
};

TaskQuestionIndex index_questions(eval::TaskData task) {
  task.items = task.items.unrepeated();
  TaskQuestionIndex index{.of_item = eval::number_questions(question_keys(task)).of_row,
                          .first_rows = {}};
  for (size_t i = 0; i < index.of_item.size(); ++i) {
    if (index.of_item[i] == index.first_rows.size())
      index.first_rows.push_back(task.items.read(i, eval::Detail::kScoring).doc_id);
  }
  return index;
}

void keep_drawn(const TaskQuestionIndex& index, const std::vector<bool>& drawn,
                eval::TaskData& task) {
  std::vector<size_t> kept;
  for (size_t i = 0; i < index.of_item.size(); ++i) {
    if (drawn[index.of_item[i]]) kept.push_back(i);
  }
  task.subset = eval::Subset{.questions = std::ssize(drawn),
                             .drawn = std::ranges::count(drawn, true),
                             .omitted = {},
                             .targets = kept.empty() ? Json() : describe_targets(task)};
  task.items = task.items.unrepeated().select(std::move(kept)).repeated(task.items.samples());
}

// `tasks` are those of one group, or a single one.
void draw_from_tasks(const std::vector<eval::TaskData*>& tasks, size_t count, bool uses_names) {
  std::vector<TaskQuestionIndex> indices;
  std::vector<eval::Stratum> strata;
  size_t questions = 0;
  for (const eval::TaskData* task : tasks) {
    const TaskQuestionIndex& index = indices.emplace_back(index_questions(*task));
    strata.push_back({uses_names ? task->task : "", index.first_rows});
    questions += index.first_rows.size();
  }
  if (count >= questions) return;
  const auto drawn = eval::draw_questions(strata, count);
  std::vector<eval::Subset::OmittedTask> omitted;
  eval::TaskData* first = nullptr;
  for (size_t i = 0; i < tasks.size(); ++i) {
    eval::TaskData& task = *tasks[i];
    keep_drawn(indices[i], drawn[i], task);
    if (task.items.empty()) {
      omitted.push_back({task.task, task.documents, task.subset->questions});
    } else if (first == nullptr) {
      first = &task;
    }
  }
  if (first != nullptr) first->subset->omitted = std::move(omitted);
}

}  // namespace

void take_subset(const pb::JobRequest& request, std::vector<eval::TaskData>& tasks) {
  if (!request.has_subset()) return;
  const std::map<std::string, std::string> built_in = wire::built_in_groups_of(request);
  std::map<std::string, std::vector<eval::TaskData*>> by_name;
  for (eval::TaskData& task : tasks) {
    const auto known = built_in.find(task.task);
    const std::string& group = known != built_in.end() ? known->second : task.requested_group;
    by_name[group.empty() ? task.task : group].push_back(&task);
  }
  for (const auto& [name, members] : by_name) draw_from_tasks(members, request.subset(), true);
  std::erase_if(tasks, [](const eval::TaskData& task) { return task.items.empty(); });
}

void take_file_subset(const pb::JobRequest& request, std::vector<eval::TaskData>& files) {
  if (!request.has_subset()) return;
  for (eval::TaskData& file : files) draw_from_tasks({&file}, request.subset(), false);
}

eval::ItemList file_subset_of(eval::TaskData file, size_t questions) {
  draw_from_tasks({&file}, questions, false);
  return std::move(file.items);
}

}  // namespace muster::host
