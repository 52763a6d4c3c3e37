#include "client/option_check.h"

#include <string>
#include <utility>

#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "host/tasks/sampled_tasks.h"
#include "wire/task_options.h"

namespace muster::client {
namespace {

// A request without text, of the kind and with the settings that the task's items will have.
Result<eval::Request> blank_request(const eval::Task& task, const eval::TaskOptions& options) {
  eval::Request request;
  if (task.scoring.output == eval::Output::kRolling) request.kind = eval::Kind::kRolling;
  if (task.scoring.output != eval::Output::kGenerate) return request;
  request.kind = eval::Kind::kGenerate;
  MUSTER_TRY(request.generation, eval::generation_of(task, options));
  return request;
}

Status check_one_item(const pb::JobRequest& request, const std::string& task, eval::ItemList item) {
  std::vector<eval::TaskData> tasks(1);
  tasks.front().task = task;
  tasks.front().items = std::move(item);
  return host::apply_thinking_and_repeats(request, tasks);
}

}  // namespace

Status check_options_fit_tasks(const RunOptions& run, const std::vector<eval::TaskData>& files) {
  const pb::JobRequest request = job_options_of(run);
  for (const eval::TaskData& file : files) {
    if (file.items.size() > 0)
      MUSTER_TRY_STATUS(check_one_item(request, file.task, file.items.slice(0, 1)));
  }
  const eval::TaskOptions options = wire::task_options(request);
  for (const std::string& word : run.tasks) {
    const eval::Selection selection = eval::select_tasks({word}).value_or(eval::Selection());
    for (const std::string& name : selection.tasks) {
      MUSTER_TRY(const eval::Task* task, eval::find_task(name));
      eval::Item item;
      MUSTER_TRY(item.requests.emplace_back(), blank_request(*task, options));
      MUSTER_TRY_STATUS(check_one_item(request, name, {item}));
    }
  }
  return {};
}

}  // namespace muster::client
