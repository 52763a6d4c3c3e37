#include "wire/runs/file_facts.h"

namespace muster::wire {

void set_file_facts(std::span<const eval::TaskData> tasks, pb::JobRequest& request) {
  request.clear_files();
  for (const eval::TaskData& task : tasks) {
    if (!task.file) continue;
    pb::FileFacts& facts = *request.add_files();
    facts.set_task(task.task);
    facts.set_target_kind(static_cast<pb::TargetKind>(task.file->target_kind));
    facts.set_form(static_cast<pb::FileFacts::Form>(task.file->form));
  }
}

const pb::FileFacts& file_facts(const pb::JobRequest& request, std::string_view task) {
  for (const pb::FileFacts& facts : request.files()) {
    if (facts.task() == task) return facts;
  }
  return pb::FileFacts::default_instance();
}

bool is_asked_plainly(const pb::JobRow& run, const pb::TaskResult& task) {
  if (task.output_type() != eval::to_string(eval::Output::kGenerate) ||
      run.request().lm_eval().apply_chat_template() || run.is_imported())
    return false;
  if (!task.questions_digest().empty())
    return file_facts(run.request(), task.task()).form() != pb::FileFacts::AS_TYPED;
  return !run.model().has_chat_template();
}

}  // namespace muster::wire
