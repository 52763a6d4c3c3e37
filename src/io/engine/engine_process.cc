#include "io/engine/engine_process.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/guarded.h"
#include "base/printable.h"
#include "wire/failure.h"
#include "wire/model/model_needs.h"
#include "wire/model/placement.h"
#include "wire/model/shared_weights.h"
#include "wire/yielding.h"

namespace muster::io {
namespace {

constexpr std::chrono::seconds kProgressInterval{1};
constexpr const char* kMachineIsBusy = "other programs are using the processor or the disk";

void clear_event(int event_fd) {
  eventfd_t count = 0;
  (void)::eventfd_read(event_fd, &count);
}

constexpr uint64_t kKeptCacheBytes = uint64_t{1} << 30;  // What the native engine keeps by default.

// Of a model on the CPU, with that KV cache.
uint64_t resident_bytes(const pb::Abilities& abilities, const pb::ModelPin& pin,
                        const std::string& engine) {
  for (const pb::Engine& offer : wire::offers_for(abilities, pin)) {
    if (offer.name() == engine && !offer.on_gpu())
      return wire::memory_needed(pin, offer) + kKeptCacheBytes;
  }
  return abilities.memory_bytes();
}

// Whether both pins lead to the same files, engines and cards.
bool loads_alike(const pb::Abilities& abilities, const pb::ModelPin& one,
                 const pb::ModelPin& other) {
  const auto traits = [](const pb::ModelPin& pin) {
    return std::tuple(pin.name(), pin.path(), wire::model_key(pin), wire::shared_files_id(pin),
                      wire::generates(pin));
  };
  const auto is_same = [](const wire::Placement& a, const wire::Placement& b) {
    return a.engine == b.engine && a.copies == b.copies;
  };
  return traits(one) == traits(other) &&
         std::ranges::equal(wire::placements(abilities, one), wire::placements(abilities, other),
                            is_same);
}

}  // namespace

EngineProcess::EngineProcess(Options options, ModelSource& models, host::Inbox& inbox)
    : options_(std::move(options)),
      models_(models),
      inbox_(inbox),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      abilities_(options_.abilities, options_.probe, options_.probe_interval) {
  thread_ = std::thread([this] { run(); });
}

EngineProcess::~EngineProcess() {
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  wake();
  thread_.join();
}

void EngineProcess::wake() const { (void)::eventfd_write(wake_.fd, 1); }

void EngineProcess::sleep(std::chrono::milliseconds timeout) const {
  pollfd woken{wake_.fd, POLLIN, 0};
  (void)::poll(&woken, 1, static_cast<int>(timeout.count()));
}

// The caller holds the mutex.
void EngineProcess::drop_items() {
  pending_.clear();
  arrived_.clear();
  withdrawn_.clear();
}

// ---- Requests, from the worker's thread.

void EngineProcess::load(pb::Role owner, const roles::LoadModel& load) {
  std::lock_guard lock(mutex_);
  owner_ = owner;
  next_model_ = load.model;
  shared_files_ = wire::shared_files_id(load.model);
  is_lent_ = has_had_load_ = true;
  drop_items();
  wake();
}

void EngineProcess::preload(const pb::ModelPin& model) {
  const std::lock_guard lock(mutex_);
  if (has_had_load_) return;
  next_model_ = model;
  wake();
}

void EngineProcess::unload(const pb::ModelPin& model) {
  std::lock_guard lock(mutex_);
  released_.push_back(model);
  if (wire::shared_files_id(model) == shared_files_) {
    next_model_.reset();
    must_unload_ = true;
    drop_items();
  }
  wake();
}

void EngineProcess::score(pb::Role owner, const roles::ScoreItems& score) {
  std::lock_guard lock(mutex_);
  is_lent_ = true;
  roles::ScoreItems& lease = arrived_.emplace_back();
  for (const roles::ScoreItem& item : score.items) {
    if (pending_.size() < max_pending_) {
      if (pending_.insert(item.id).second) lease.items.push_back(item);
    } else {
      inbox_.post(owner,
                  roles::ItemScored{item.id, fail(Code::kTryLater, "the engine's queue is full")});
    }
  }
  wake();
}

void EngineProcess::stop_scoring(const roles::StopScoring& stop) {
  std::lock_guard lock(mutex_);
  if (stop.ends_loan) is_lent_ = false;
  for (const uint64_t id : stop.ids) {
    if (pending_.erase(id) > 0) withdrawn_.push_back(id);
  }
  if (stop.ends_engine) {
    next_model_.reset();
    must_unload_ = must_end_parked_ = true;
    drop_items();
  }
  wake();
}

// ---- The thread.

void EngineProcess::run() {
  while (true) {
    clear_event(wake_.fd);
    {
      std::lock_guard lock(mutex_);
      if (stopped_) break;
    }
    if (take_model_change()) continue;
    const Status served = guarded([this]() -> Status {
      serve();
      return {};
    });
    if (!served && group_) give_up(served.error());
  }
  group_.reset();
  parked_.clear();
}

// Carries out a requested load or unload. Returns whether there was one.
bool EngineProcess::take_model_change() {
  std::unique_lock lock(mutex_);
  const bool unload = std::exchange(must_unload_, false);
  const auto next = std::exchange(next_model_, std::nullopt);
  const bool is_preload = !has_had_load_;
  const bool ends_parked = std::exchange(must_end_parked_, false);
  lock.unlock();
  if (ends_parked) parked_.clear();
  if (next && !unload && !is_preload && adopt_preloaded(*next)) return true;
  if (next && !unload) park_model();
  if (unload || next) {
    group_.reset();
    model_.reset();
  }
  release_files();
  if (next && !resume_parked(*next)) do_load(*next, is_preload);
  return unload || next;
}

// Whether the load in progress is no longer wanted.
bool EngineProcess::is_cancelled() {
  std::lock_guard lock(mutex_);
  return stopped_ || must_unload_ || next_model_;
}

// ---- Models that stay loaded beside the current one.

// A GPU engine sizes its cache by the free memory, and shared weights are deleted with their run.
void EngineProcess::park_model() {
  if (options_.max_models < 2 || !group_ || group_->on_gpu() || model_->pin.has_shared() ||
      model_->is_preloaded || !group_->has_ready_copy() || group_->has_items())
    return;
  parked_.push_back({std::move(*model_), std::move(*group_), busy_at_});
}

bool EngineProcess::resume_parked(const pb::ModelPin& pin) {
  const auto found = std::ranges::find_if(parked_, [&](const ParkedModel& parked) {
    return parked.model.pin.SerializeAsString() == pin.SerializeAsString();
  });
  if (found == parked_.end()) return false;
  model_ = std::move(found->model);
  group_.emplace(std::move(found->group));
  parked_.erase(found);
  is_unloaded_ = false;
  model_->reported.reset();
  report_loaded();
  return true;
}

// A quarter of the memory is left to other programs.
void EngineProcess::make_room() {
  const pb::Abilities& abilities = abilities_.current();
  const auto bytes_of = [&](const Model& model) {
    return resident_bytes(abilities, model.pin, model.plan->current().engine);
  };
  for (; !parked_.empty(); parked_.pop_front()) {
    uint64_t bytes = bytes_of(*model_);
    for (const ParkedModel& parked : parked_) bytes += bytes_of(parked.model);
    if (parked_.size() < options_.max_models && bytes <= abilities.memory_bytes() / 4 * 3) return;
  }
}

void EngineProcess::end_idle_parked() {
  std::erase_if(parked_, [this](const ParkedModel& parked) {
    const auto idle =
        std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - parked.busy_at);
    return idle >= options_.unload_after || !options_.check_available();
  });
}

// ---- Loading.

// It waits for a pending change of the model, until which the files may be in use.
void EngineProcess::release_files() {
  std::unique_lock lock(mutex_);
  if (must_unload_ || next_model_) return;
  const auto released = std::exchange(released_, {});
  lock.unlock();
  for (const pb::ModelPin& model : released) models_.release(model);
}

bool EngineProcess::adopt_preloaded(const pb::ModelPin& pin) {
  if (!group_ || !model_->is_preloaded || !loads_alike(abilities_.current(), model_->pin, pin))
    return false;
  model_->pin = pin;
  model_->key = wire::load_key(pin);
  model_->is_preloaded = false;
  check_for_vllm();
  inbox_.post(owner_, roles::ModelLoading{model_->key, "loading into memory"});
  if (group_->is_loaded()) report_loaded();
  return true;
}

// Each model gets new processes, which is the only sure way to free a GPU's memory.
void EngineProcess::do_load(const pb::ModelPin& pin, bool is_preload) {
  model_ = Model{.pin = pin, .key = wire::load_key(pin), .is_preloaded = is_preload};
  const auto check_abilities = [&]() -> Status {
    while (!abilities_.refresh()) {
      clear_event(wake_.fd);
      if (is_cancelled()) return fail(Code::kInterrupted, "the model is no longer needed");
      sleep(std::chrono::milliseconds(20));
    }
    const Status able = wire::can_run(abilities_.current(), pin);
    return able ? Status() : fail(Code::kFailed, "this machine " + able.error().message);
  };
  const Status started = guarded([&]() -> Status {
    MUSTER_TRY_STATUS(options_.check_available());
    MUSTER_TRY_STATUS(check_abilities());
    Status obtained = obtain_files();
    if (!obtained && obtained.error().code == Code::kDisk && !parked_.empty()) {
      parked_.clear();  // Their files can then make room.
      obtained = obtain_files();
    }
    MUSTER_TRY_STATUS(obtained);
    inbox_.post(owner_, roles::ModelLoading{model_->key, "loading into memory"});
    MUSTER_TRY_STATUS(check_abilities());  // A download can take long.
    model_->plan.emplace(abilities_.current(), pin, options_.children.limits.memory_bytes);
    started_at_ = Clock::now();
    start_group();
    check_for_vllm();
    return {};
  });
  if (started) return;
  const Status available = options_.check_available();
  give_up(available ? started.error() : available.error());
}

Status EngineProcess::obtain_files() {
  Fetch fetch{[&](const std::string& what) {
                inbox_.post(owner_, roles::ModelLoading{model_->key, printable(what)});
                release_files();  // This download may take hours.
              },
              [this] { return is_cancelled() || !options_.check_available(); }};
  for (const ParkedModel& parked : parked_) {
    const ModelFolders& used = parked.model.folders;
    fetch.in_use.insert(fetch.in_use.end(), {used.model, used.tokenizer, used.adapter});
  }
  const pb::ModelPin& pin = model_->pin;
  ModelFolders& folders = model_->folders;
  MUSTER_TRY(folders.model, models_.obtain(pin, fetch));
  if (pin.options().has_tokenizer()) {
    MUSTER_TRY(folders.tokenizer, models_.obtain_part(pin, ModelSource::Part::kTokenizer, fetch));
  }
  if (pin.options().has_adapter()) {
    MUSTER_TRY(folders.adapter, models_.obtain_part(pin, ModelSource::Part::kAdapter, fetch));
  }
  return {};
}

void EngineProcess::start_group() {
  make_room();
  const EnginePlan& plan = *model_->plan;
  const bool must_generate =
      wire::needs_of(model_->pin).features[pb::FEATURE_GENERATION] && !plan.is_last();
  const auto can_spread = [this](const std::vector<int>& cards) {
    return model_->plan->can_spread(cards, group_->faults());
  };
  EngineGroup::Settings settings = options_.children;
  // Parked models keep their caches, which together may take half of what make_room() leaves.
  if (options_.max_models > 1)
    settings.cache_share_bytes =
        kKeptCacheBytes + abilities_.current().memory_bytes() / 8 / options_.max_models;
  group_.emplace(std::move(settings),
                 EngineGroup::Model{model_->pin, model_->folders, must_generate,
                                    [this] { return check_files(); }, can_spread},
                 plan.current());
  // It never shrinks, because the worker learns of a lost card only later.
  max_pending_ = std::max(max_pending_.load(), kMostWaiting * group_->size());
}

void EngineProcess::check_for_vllm() {
  const bool has_long_texts = wire::needs_of(model_->pin).features[pb::FEATURE_LONG_GENERATION];
  if (has_long_texts && model_->plan->misses_vllm() && !std::exchange(has_missed_vllm_, true))
    options_.on_missing_vllm();
}

void EngineProcess::fall_back() {
  if (group_->on_gpu()) abilities_.invalidate();
  if (const Status next = model_->plan->advance(group_->faults()); !next) {
    if (group_->on_gpu())
      abilities_.set_fallback(model_->plan->describe_faults() + " with its latest model");
    return give_up(next.error());
  }
  std::vector<roles::ScoreItems> leases = group_->take_leases();
  start_group();
  for (roles::ScoreItems& lease : leases) group_->add(std::move(lease));
}

// Only a new load starts a child after this.
void EngineProcess::give_up(const Error& error) {
  group_.reset();
  if (is_cancelled() || model_->is_preloaded) return;
  Result<std::string> outcome = fail(error);
  // The model has loaded before, so the job is not at fault.
  if (model_->reported && error.cause != Cause::kYielding && !model_->change) {
    outcome = fail(Code::kFailed, error.message, Cause::kGpuFault);
  }
  inbox_.post(owner_, roles::ModelLoaded{model_->key, wire::in_words(std::move(outcome)), ""});
}

// The child maps the files, and a new child reads whatever is there by then. If the folder was
// rewritten after it was pinned, either would score a different model.
Status EngineProcess::check_files() {
  if (models_.still_has(model_->folders.model, model_->pin)) return {};
  model_->change = Error{Code::kFailed,
                         "the model's files have changed since the run began; submit the job again "
                         "to use the new files",
                         Cause::kModelChanged};
  return fail(*model_->change);
}

// ---- Scoring.

void EngineProcess::serve() {
  take_items();
  end_idle_parked();
  if (group_) free_memory_if_due();
  const bool may_hold_gpus = group_ && group_->on_gpu() && !is_unloaded_;
  if (!may_hold_gpus && !options_.is_paused() && options_.check_available()) abilities_.refresh();
  if (!group_) return sleep(kProgressInterval);
  EngineGroup::Events events = group_->step(wake_.fd);
  if (model_->change) return give_up(*model_->change);
  deliver(std::move(events));
  if (group_->has_failed()) return fall_back();
  report_waiting();
  if (group_->is_loaded() && !model_->is_preloaded) report_loaded();
}

void EngineProcess::take_items() {
  const std::lock_guard lock(mutex_);
  if (next_model_ || must_unload_) return;  // Pending items are for another model.
  if (!group_) {
    for (const uint64_t id : pending_) {
      inbox_.post(owner_, roles::ItemScored{id, fail(Code::kFailed, "no model is loaded")});
    }
    return drop_items();
  }
  const bool is_kept = options_.keeps_slow_model && model_->is_slow && is_lent_;
  if (!pending_.empty() || group_->has_loading_copy() || is_kept) {
    busy_at_ = Clock::now();
    is_unloaded_ = false;
  }
  for (roles::ScoreItems& lease : std::exchange(arrived_, {})) group_->add(std::move(lease));
  for (const uint64_t id : std::exchange(withdrawn_, {})) group_->withdraw(id);
}

// Ends children that are idle or may no longer run.
void EngineProcess::free_memory_if_due() {
  if (const Status available = options_.check_available(); !available)
    return give_up(available.error());
  if (model_->is_preloaded) return;
  const auto idle = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - busy_at_);
  if (idle < options_.unload_after || std::exchange(is_unloaded_, true)) return;
  group_->end_children();
  const Error why{Code::kInterrupted, "the idle model was unloaded", Cause::kUnloadedWhenIdle};
  inbox_.post(owner_, roles::ModelLoaded{model_->key, fail(why), ""});
}

// Whether no item can be computed until a load ends.
bool EngineProcess::is_loading() const {
  return !group_->is_loaded() || (group_->has_loading_copy() && !group_->has_ready_copy());
}

// The coordinator gives up on a loading machine whose status does not change for two minutes.
void EngineProcess::report_waiting() {
  const auto now = Clock::now();
  if (!is_loading()) started_at_ = now;
  const bool is_slow = is_loading() && now - started_at_ >= options_.slow_load;
  model_->is_slow |= is_slow;
  const auto minutes = std::chrono::duration_cast<std::chrono::minutes>(now - started_at_).count();
  const bool is_starved = group_->is_starved();
  const bool is_waiting = model_->reported ? is_starved || is_slow : minutes > 0;
  if (!is_waiting || now - waiting_reported_at_ < kProgressInterval) return;
  waiting_reported_at_ = now;
  model_->has_reported_reload |= is_slow;
  std::string what = is_starved ? wire::yielding(kMachineIsBusy) : "loading into memory";
  if (is_loading()) what.append(" (").append(std::to_string(minutes)).append(" min)");
  inbox_.post(owner_,
              roles::ModelLoading{model_->key, what, is_starved ? Cause::kYielding : Cause::kNone});
}

void EngineProcess::report_loaded() {
  const EnginePlan::Fallback fallback = model_->plan->fallback(*group_);
  const auto& before = model_->reported;
  const bool is_known = before && before->fallback == fallback.for_job &&
                        *before->numeric_class == group_->numeric_class();
  const bool has_reloaded = !is_loading() && std::exchange(model_->has_reported_reload, false);
  if ((is_known && !has_reloaded) || is_cancelled()) return;
  if (const std::string setup = group_->describe_setup(); std::exchange(setup_, setup) != setup)
    options_.on_setup(setup, group_->on_gpu());
  if (!group_->faults().empty()) abilities_.invalidate();
  abilities_.set_fallback(fallback.for_status);
  busy_at_ = Clock::now();
  constexpr size_t kMaxBatches = 8;  // Texts and checks have a batch and a queue each.
  max_pending_ =
      std::max(max_pending_.load(), kMaxBatches * group_->capacity().texts() * group_->size());
  model_->reported =
      roles::ModelLoaded{.commit = model_->key,
                         .numeric_class = group_->numeric_class(),
                         .note = group_->note(),
                         .engines = static_cast<uint32_t>(group_->size()),
                         .fallback = fallback.for_job,
                         .depends_on_generation = model_->plan->depends_on_generation(),
                         .capacity = group_->capacity()};
  inbox_.post(owner_, *model_->reported);
}

void EngineProcess::deliver(EngineGroup::Events events) {
  computed_tokens_ += events.computed_tokens;
  pb::EngineLoad load;
  load.set_running_texts(group_->running_texts());
  load.set_generated_tokens(generated_tokens_ += events.generated_tokens);
  for (const EngineGroup::Fault& fault : events.gpu_faults)
    options_.warn(fault.place() + " failed: " + printable(fault.error.message));
  const std::lock_guard lock(mutex_);
  if (stopped_) return;
  if (!events.answers.empty()) busy_at_ = Clock::now();
  for (roles::ItemScored& answer : events.answers) {
    if (pending_.erase(answer.id) == 0) continue;
    inbox_.post(owner_, roles::ItemScored{answer.id, wire::in_words(std::move(answer.scores))});
  }
  for (const uint64_t id : events.progress) {
    if (pending_.contains(id)) inbox_.post(owner_, roles::Scoring{id, load});
  }
  // The last tokens of a job would otherwise be reported only with the next one.
  if (pending_.empty() && events.generated_tokens > 0) inbox_.post(owner_, roles::Scoring{0, load});
}

}  // namespace muster::io
