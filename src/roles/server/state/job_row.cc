#include "roles/server/state/job_row.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "base/cause.h"
#include "base/digest.h"
#include "base/name_key.h"
#include "eval/generation_settings.h"
#include "eval/tasks/task.h"
#include "roles/server/state/partial_scores.h"
#include "wire/job_options.h"
#include "wire/model/hidden_paths.h"
#include "wire/model/model_needs.h"
#include "wire/pages/item_requests.h"
#include "wire/results/unchecked_scores.h"
#include "wire/route.h"
#include "wire/runs/redundancy.h"
#include "wire/task_options.h"

namespace muster::roles::server {
namespace {

constexpr int kMostKeys = 8;          // Idempotency keys that a job remembers.
constexpr int kMostAssignments = 16;  // That a row remembers, the latest.

template <typename Number>
std::string text_of(const Number& number) {
  return std::to_string(number);
}

// Of those in a row to one coordinator the first and the last stay: a line that is cut every minute
// does not push out who settled what.
void forget_between(google::protobuf::RepeatedPtrField<pb::Assignment>& assignments) {
  const int last = assignments.size() - 1;
  if (last < 2) return;
  const std::string& coordinator = assignments[last].coordinator();
  const bool is_between = assignments[last - 1].coordinator() == coordinator &&
                          assignments[last - 2].coordinator() == coordinator;
  if (is_between) assignments.DeleteSubrange(last - 1, 1);
}

// A setting is added only where it changes the task's requests, so that the jobs of release 1 keep
// their ids and equal jobs have equal ids.
Status hash_task(const std::string& name, const eval::TaskOptions& options, Hasher& hasher) {
  MUSTER_TRY(const eval::Task* task, eval::find_task(name));
  MUSTER_TRY(const int64_t shots, eval::resolve_fewshot(*task, options));
  for (const std::string& field : {task->name, task->version, text_of(shots)}) {
    hasher.add_field(field);
  }
  if (eval::uses_fewshot_seed(*task, options)) hasher.add_field(text_of(options.fewshot_seed));
  if (task->scoring.output == eval::Output::kGenerate) {
    MUSTER_TRY(const eval::Generation generation, eval::generation_of(*task, options));
    hasher.add_field(
        wire::to_message(eval::without_idle_extensions(generation)).SerializeAsString());
  }
  return {};
}

// A Hub model's commit covers its template, the options have a directory's, and an upload's
// manifest covers the rendered prompts.
void hash_chat_options(const pb::JobRequest& request, Hasher& hasher) {
  const bool generates = wire::has_kind(request, pb::REQUEST_KIND_GENERATE);
  // Released ids have the rows in reverse order.
  for (auto row = std::rbegin(wire::kJobOptions); row != std::rend(wire::kJobOptions); ++row) {
    if (row->id_label == nullptr ||
        (row->scope == wire::JobOption::Scope::kGeneration && !generates))
      continue;
    if (const Json value = row->get(request); !value.is_null())
      hasher.add_field(row->id_label + wire::plain_text(value));
  }
  if (!wire::route_of(request).uses_lm_eval) return;
  const eval::TaskOptions options = wire::task_options(request);
  hasher.add_field("lm-eval " + request.lm_eval().SerializeAsString());
  for (const std::string& field :
       {text_of(options.num_fewshot.value_or(-1)), text_of(options.fewshot_seed),
        text_of(options.sampling_seed), options.gen_kwargs}) {
    hasher.add_field(field);
  }
  if (!request.task_fewshot().empty()) hasher.add_field("shots " + request.task_fewshot());
}

Status hash_tasks(const pb::JobRequest& request, const std::string& researcher, Hasher& hasher) {
  hash_chat_options(request, hasher);
  if (wire::route_of(request).needs_lm_eval()) return {};
  if (wire::route_of(request).is_upload()) {
    hasher.add_field("upload");
    hasher.add_field(key_of(researcher));
    hasher.add_field(request.manifest());
    for (const std::string& name : request.tasks()) hasher.add_field(name);
    return {};
  }
  const eval::TaskOptions options = wire::task_options(request);
  for (const std::string& name : request.tasks()) {
    MUSTER_TRY_STATUS(hash_task(name, options, hasher));
  }
  for (const std::string& group : request.groups()) hasher.add_field("group " + group);
  return {};
}

}  // namespace

Result<std::string> job_id(const pb::JobRequest& request, const pb::ModelPin& pin,
                           const std::string& researcher) {
  Hasher hasher;
  for (const std::string& field : {pin.name(), pin.commit(), pin.dtype()}) hasher.add_field(field);
  MUSTER_TRY_STATUS(hash_tasks(request, researcher, hasher));
  hasher.add_field(request.has_limit() ? text_of(request.limit()) : "all");
  hasher.add_field(wire::redundancy_text(request));
  // With how few votes it may end up, and where its model is looked for.
  hasher.add_field(text_of(request.quorum_wait_ms()));
  hasher.add_field(pin.path());
  // Release 2 adds fields only for requests that release 1 could not express.
  if (wire::has_options(pin.options())) hasher.add_field(wire::options_digest(pin.options()));
  if (wire::has_kind(request, pb::REQUEST_KIND_GENERATE)) {
    pb::Generation defaults = pin.generation();
    // Greedy uploads had their ids before the pin had min_p. A Hub commit determines it.
    if (wire::route_of(request).is_upload() && pin.path().empty()) defaults.clear_min_p();
    hasher.add_field(defaults.SerializeAsString());
  }
  if (pin.has_shared()) {
    std::set<std::string> owners;
    for (const std::string& owner : pin.shared().owners()) owners.insert(key_of(owner));
    hasher.add_field("shared");
    for (const std::string& owner : owners) hasher.add_field(owner);
  }
  if (request.is_private()) {
    // Upper case keeps this label apart from the owners above, whose keys are in lower case.
    hasher.add_field("PRIVATE");
    hasher.add_field(key_of(researcher));
  }
  return to_hex(hasher.finish().substr(0, 8));
}

bool began(const pb::JobRow& row, const pb::Submit& submit) {
  return std::find(row.idempotency_keys().begin(), row.idempotency_keys().end(),
                   submit.idempotency_key()) != row.idempotency_keys().end();
}

pb::JobRow next_run(const std::string& job, const pb::JobRow& before, const pb::Submit& submit,
                    pb::JobRequest request, const pb::ModelPin& pin) {
  pb::JobRow row;
  row.set_run(before.run() + 1);  // Epochs never go back, not for the next run either.
  row.set_epoch(before.epoch());
  *row.mutable_idempotency_keys() = before.idempotency_keys();
  if (!submit.idempotency_key().empty()) row.add_idempotency_keys(submit.idempotency_key());
  if (row.idempotency_keys_size() > kMostKeys) row.mutable_idempotency_keys()->DeleteSubrange(0, 1);
  row.set_job(job);
  row.set_state(pb::JOB_STATE_RUNNING);
  row.set_accepted_at_ms(submit.received_at_ms());
  wait_for_coordinator(row);
  request.clear_directory_pin();
  *row.mutable_model() = pin;
  row.mutable_model()->set_typed_name(request.typed_name());
  *row.mutable_request() = std::move(request);
  return row;
}

void wait_for_coordinator(pb::JobRow& row) {
  row.set_reason("waiting for a coordinator");
  row.set_cause(to_string(Cause::kNoCoordinator));
}

pb::JobRow assigned(pb::JobRow row, const std::string& coordinator, uint64_t epoch) {
  row.set_epoch(epoch);
  row.set_coordinator(coordinator);
  drop_uncertain_scores(row);
  row.clear_reason();
  row.clear_cause();
  auto* assignment = row.add_assignments();
  assignment->set_epoch(epoch);
  assignment->set_coordinator(coordinator);
  forget_between(*row.mutable_assignments());
  while (row.assignments_size() > kMostAssignments) row.mutable_assignments()->DeleteSubrange(0, 1);
  return row;
}

pb::JobRow finished(pb::JobRow row, const pb::Finish& finish, int64_t now_ms) {
  wire::drop_template_files(row);
  row.set_ended_at_ms(now_ms);
  row.clear_activity();
  row.clear_cause();
  row.set_state(finish.has_failure() ? pb::JOB_STATE_FAILED : pb::JOB_STATE_DONE);
  row.set_reason(finish.failure().message());
  if (!finish.has_failure()) {
    *row.mutable_result() = finish.result();
    wire::note_changed_scores(row.unchecked(), *row.mutable_result());
    row.set_settled_items(row.total_items());  // What was last heard is older.
    row.clear_partial();
  } else if (finish.has_result()) {
    set_final_partial_scores(finish.result(), row);
    int64_t settled = row.total_items();
    for (const pb::TaskResult& task : finish.result().tasks())
      settled -= std::min(settled, std::max<int64_t>(0, task.incomplete().failed_items()));
    row.set_settled_items(settled);
  }
  row.clear_unchecked();
  return row;
}

pb::JobRow ended(pb::JobRow row, pb::JobState state, const std::string& reason, int64_t now_ms) {
  wire::drop_template_files(row);
  row.set_ended_at_ms(now_ms);
  row.clear_activity();
  row.clear_cause();
  row.clear_unchecked();
  row.set_state(state);
  row.set_epoch(row.epoch() + 1);
  row.set_reason(reason);
  return row;
}

}  // namespace muster::roles::server
