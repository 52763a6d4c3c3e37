#include "io/tasks/model_lookup.h"

#include <algorithm>
#include "base/guarded.h"
#include "host/lm_eval/lm_eval.h"
#include "host/tasks/frozen_tasks.h"
#include "io/tasks/frozen_run.h"
#include "wire/failure.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::io {
namespace {

constexpr char kBusy[] = "the Hub is slow to answer about other models; try again";

// The client may do without default examples, so their absence has its own cause.
Status check_job_data(const DataSets& data, pb::JobRequest request) {
  std::vector<eval::Split> examples = host::needed_splits(request);
  request.clear_default_fewshot();
  const std::vector<eval::Split> required = host::needed_splits(request);
  MUSTER_TRY_STATUS(data.check(required));
  std::erase_if(examples, [&](const eval::Split& split) {
    return std::ranges::count(required, split.repository, &eval::Split::repository) > 0;
  });
  const Status found = data.check(examples);
  return found ? found : fail(found.error().because(Cause::kNoDefaultExamples));
}

}  // namespace

ModelLookup::ModelLookup(host::Inbox& inbox, const HubSettings& settings, const DataSets& data,
                         host::LmEvalSettings lm_eval)
    : inbox_(inbox), data_(data), lm_eval_(std::move(lm_eval)), hub_(settings) {}

ModelLookup::~ModelLookup() { stopped_ = true; }

void ModelLookup::pin(pb::Role owner, const roles::PinModel& pin) {
  WorkPool& pool = wire::route_of(pin.request).needs_lm_eval() ? with_lm_eval_ : plain_;
  const bool is_queued =
      pool.put([this, work = Work{owner, pin, std::chrono::steady_clock::now()}] {
        roles::ModelPinned pinned{.call = work.pin.call};
        pinned.model = look_up(work, pinned.tasks);
        inbox_.post(work.owner, std::move(pinned));
      });
  if (!is_queued) inbox_.post(owner, roles::ModelPinned{pin.call, fail(Code::kTryLater, kBusy)});
}

Result<pb::ModelPin> ModelLookup::look_up(const Work& work,
                                          std::optional<pb::ResolvedTasks>& tasks) {
  const auto waited = std::chrono::steady_clock::now() - work.asked;
  // The server waits for lm-eval, so these look-ups may also wait for each other.
  const bool is_slow = wire::route_of(work.pin.request).needs_lm_eval();
  if (waited > (is_slow ? wire::kMaxResolveWait : kLongestWait))
    return fail(Code::kTryLater, kBusy);
  return wire::in_words(guarded([&]() -> Result<pb::ModelPin> {
    // An error about the model comes first, because the client retries after one about data.
    MUSTER_TRY(pb::ModelPin pin, hub_.pin(work.pin.request, [this] { return stopped_.load(); }));
    MUSTER_TRY_STATUS(host::check_bundle_for(work.pin.request));
    MUSTER_TRY_STATUS(check_job_data(data_, work.pin.request));
    if (!wire::route_of(work.pin.request).needs_lm_eval()) return pin;
    pb::JobRow job;
    *job.mutable_request() = work.pin.request;
    *job.mutable_model() = pin;
    MUSTER_TRY(tasks, select_tasks(job));
    return pin;
  }));
}

// A repeated command asks lm-eval again, so that it sees a change of the installation at once.
Result<pb::ResolvedTasks> ModelLookup::select_tasks(const pb::JobRow& job) {
  const std::string key = sharing_key(job, lm_eval_), model = job.model().SerializeAsString();
  {
    const std::scoped_lock lock(recent_mutex_);
    if (recent_.key == key && recent_.model != model &&
        std::chrono::steady_clock::now() < recent_.expires)
      return recent_.tasks;
  }
  MUSTER_TRY(pb::ResolvedTasks tasks, host::resolve_lm_eval_tasks(lm_eval_, job));
  const std::scoped_lock lock(recent_mutex_);
  recent_ = {key, model, std::chrono::steady_clock::now() + kSelectionLifetime, tasks};
  return tasks;
}

}  // namespace muster::io
