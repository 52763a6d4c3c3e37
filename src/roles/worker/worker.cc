#include "roles/worker/worker.h"

#include <algorithm>

#include "base/cause.h"
#include "base/check.h"
#include "base/overloaded.h"
#include "base/probe.h"
#include "eval/item.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/model/model_needs.h"
#include "wire/model/placement.h"
#include "wire/model/shared_weights.h"
#include "wire/pages/item_requests.h"
#include "wire/records/record.h"
#include "wire/records/run_key.h"
#include "wire/segments.h"
#include "wire/short_id.h"

namespace muster::roles::worker {
namespace {

constexpr Duration kProgressEvery = seconds(1);
constexpr Duration kPutEvery = milliseconds(100);  // At most, while the engine has work.

// Names what was scored, whatever the grant called it.
std::string digest_of(const pb::ItemRequests& item) {
  return std::string(eval::request_digest(unpack_requests(item.requests())).view());
}

}  // namespace

Worker::Worker(const Keys& keys) : keys_(keys) {}

Effects Worker::step(Instant now, const Event& event) {
  Effects effects;
  if (!in_engine_.empty()) computed_ += now - last_step_;
  last_step_ = now;
  std::visit(
      overloaded{[&](const Received& received) { on_message(now, received.envelope, effects); },
                 [&](const ModelLoading& loading) { on_loading(loading, effects); },
                 [&](const ModelLoaded& loaded) { on_loaded(loaded, effects); },
                 [&](const Scoring& scoring) { on_scoring(now, scoring, effects); },
                 [&](const ItemScored& scored) { on_scored(now, scored, effects); },
                 [&](const LineUp&) { intake_.on_line_up(); },
                 Ignores<Tick, Stored, NodeJoined, NodeLeft, Misspoken, LineDown, Resumed,
                         ModelPinned, RequestsFrozen, AppendedRead, Evaluated, RecordsRead,
                         DigestsRead, JobsFound, MailsTaken, MailSent, DiskUse, ClockSet>{}},
      event);
  score_next(effects);
  put_answers(now, effects);
  prefetch(effects);
  return effects;
}

// It waits for the current model, whose download it would slow down.
void Worker::prefetch(Effects& effects) {
  if (!next_model_ || loaded_commit_.empty() || loaded_commit_ != wanted_commit_) return;
  const std::string key = load_key(*next_model_);
  if (std::exchange(prefetched_, key) != key && key != loaded_commit_) {
    effects.run.push_back(PrefetchModel{*next_model_});
    note_repositories(*next_model_);
  }
  next_model_.reset();
}

void Worker::sign_answers() {
  for (auto& [id, lease] : leases_) lease.answers.flush(lease.batch_key, keys_, outbox_);
}

// A message and a disk sync for each answer would cost more than a small model's item. The end of
// the engine's work is never delayed, nor is an urgent answer.
void Worker::put_answers(Instant now, Effects& effects) {
  if (!in_engine_.empty() && now < put_due_) return effects.wake_by(put_due_);
  sign_answers();
  const size_t before = effects.send.size();
  outbox_.send_due(now, effects);
  if (effects.send.size() > before && !in_engine_.empty()) put_due_ = now + kPutEvery;
}

size_t Worker::pending() const {
  return leases_.size() + queued_.size() + in_engine_.size() + outbox_.size() +
         waiting_answers_.size();
}

void Worker::measure(Gauges& gauges) const {
  gauges.is_busy = !in_engine_.empty() || (job_ && !loading_commit_.empty());
  gauges.answers = next_answer_ - 1;
  gauges.generated_tokens = load_.generated_tokens();
  gauges.running_texts = in_engine_.empty() ? 0 : load_.running_texts();
  gauges.max_texts = loaded_commit_.empty() ? 0 : uint64_t{capacity_.texts()} * engines_;
}

Activity Worker::activity() const {
  return {.job = job_ ? job_->job() : "",
          .model = job_ ? model_.name() : "",
          .is_loading = job_ && (!loading_commit_.empty() || is_reloading_),
          .is_paused = is_paused_,
          .paused_until_ms = paused_until_ms_,
          .answers = next_answer_ - 1,
          .computed = computed_,
          .hub_repositories = hub_repositories_};
}

void Worker::note_repositories(const pb::ModelPin& model) {
  const auto note = [this](const auto& pin) {
    if (pin.path().empty() && !pin.name().empty()) hub_repositories_.insert(pin.name());
  };
  note(model);
  note(model.options().tokenizer());
  note(model.options().adapter());
}

void Worker::check() const {
  MUSTER_CHECK(!is_paused_ || (!job_ && loaded_commit_.empty() && loading_commit_.empty()));
  outbox_.check();
  MUSTER_CHECK(outbox_.size() <= waiting_answers_.size());
  MUSTER_CHECK(job_ || leases_.empty());
  std::set<LeaseId> queued(queued_.begin(), queued_.end());
  queued.insert(in_engine_.begin(), in_engine_.end());
  MUSTER_CHECK(queued.size() == queued_.size() + in_engine_.size());
  MUSTER_CHECK(scoring_leases_in_engine() <= kMaxLeasesInEngine * kMaxCards);
  for (const LeaseId& id : queued) MUSTER_CHECK(leases_.contains(id));
  std::map<uint64_t, LeaseId> lease_of_item;
  for (const LeaseId& id : in_engine_) {
    for (const auto& [item_id, item] : leases_.at(id).items) lease_of_item.emplace(item_id, id);
  }
  MUSTER_CHECK(lease_of_item == lease_of_item_);
  std::set<std::pair<LeaseId, uint32_t>> answered;
  for (const auto& [tag, answer] : waiting_answers_) answered.emplace(answer.lease, answer.item);
  for (const auto& [id, lease] : leases_) {
    MUSTER_CHECK(lease.items.empty() != queued.contains(id));
    for (uint32_t item : lease.unacknowledged) MUSTER_CHECK(answered.contains({id, item}));
  }
}

void Worker::on_message(Instant now, const pb::Envelope& envelope, Effects& effects) {
  const std::string& from = envelope.from().machine();
  switch (envelope.body_case()) {
    case pb::Envelope::kPoolState:
      return on_pool_state(envelope.pool_state(), effects);
    case pb::Envelope::kPutDone:
      return on_put_done(now, from, envelope.put_done(), effects);
    default:
      if (!coordinator_.empty() && from == coordinator_) on_coordinator(envelope, effects);
      return;
  }
}

void Worker::on_coordinator(const pb::Envelope& envelope, Effects& effects) {
  switch (envelope.body_case()) {
    case pb::Envelope::kPrepare:
      return on_prepare(envelope.prepare(), effects);
    case pb::Envelope::kGrant:
      return on_grant(envelope.grant(), effects);
    case pb::Envelope::kWithdraw:
      return on_withdraw(envelope.withdraw(), effects);
    default:
      return;
  }
}

// What is not for a live job is of no use: its leases are dropped, its answers forgotten. What was
// computed for a live one is kept and repeated, even when this machine is lent to it no longer.
void Worker::on_pool_state(const pb::PoolState& state, Effects& effects) {
  if (!intake_.take(state)) return;
  outbox_.set_view(state.view());
  next_model_ = state.has_next_model() ? std::optional(state.next_model()) : std::nullopt;
  sign_answers();
  auto is_live = [&](const RunKey& key) {
    return std::any_of(state.live().begin(), state.live().end(), [&](const pb::LiveJob& live) {
      return live.job() == key.job && live.run() == key.run;
    });
  };
  const bool other_pool = !pool_.empty() && pool_ != state.pool();
  pool_ = state.pool();
  std::erase_if(waiting_answers_, [&](const auto& entry) {
    if (is_live(run_key(entry.second.key)) && !other_pool) return false;
    outbox_.drop(entry.first);
    return true;
  });
  if (job_ && (other_pool || !is_live(run_key(*job_))))
    end_job("has ended; waiting for work", effects);
  if (state.is_paused() && !is_paused_) pause(effects);
  is_paused_ = state.is_paused();
  paused_until_ms_ = state.paused_until_ms();
  if (other_pool) release_shared([](const RunKey&) { return false; }, {}, effects);
  if (!state.lent_known()) return say_holding(effects);
  on_lent(state, effects);
  release_shared(is_live, {state.needed_weights().begin(), state.needed_weights().end()}, effects);
}

// The server has not known this machine on this line: what it works for goes on unless it says no.
void Worker::say_holding(Effects& effects) const {
  pb::Envelope say = envelope_to_server();
  pb::Holding& holding = *say.mutable_holding();
  for (const auto& [id, copy] : shared_) holding.add_weights(id);
  if (job_) *holding.mutable_key() = *job_;
  effects.send.push_back({std::move(say)});
}

void Worker::end_job(const char* why, Effects& effects) {
  effects.note("job " + short_id(job_->job()) + " " + why, {.job = job_->job()});
  job_.reset();
  drop_leases(effects);
  effects.run.push_back(StopScoring{.ids = {}, .ends_loan = true});
}

void Worker::pause(Effects& effects) {
  if (job_) end_job("is left to other machines", effects);
  forget_loaded_model();
  is_reloading_ = false;
  effects.run.push_back(StopScoring{.ids = {}, .ends_loan = true, .ends_engine = true});
  if (!std::exchange(prefetched_, {}).empty()) effects.run.push_back(PrefetchModel{});
}

// Shared weights stay while a run that has used them may borrow the machine again, or while the
// server lists them as `needed` by another job.
void Worker::release_shared(const std::function<bool(const RunKey&)>& is_live,
                            const std::set<std::string>& needed, Effects& effects) {
  for (auto next = shared_.begin(); next != shared_.end();) {
    auto& [id, copy] = *next;
    std::erase_if(copy.runs, [&](const RunKey& run) { return !is_live(run); });
    if (!copy.runs.empty() || needed.contains(id)) {
      ++next;
      continue;
    }
    effects.note("no job needs the shared weights of " + copy.model.name() + " any longer");
    effects.run.push_back(UnloadModel{std::move(copy.model)});
    if (id == shared_files_id(model_)) forget_loaded_model();
    next = shared_.erase(next);
  }
}

void Worker::forget_loaded_model() {
  model_.Clear();
  wanted_commit_.clear();
  loaded_commit_.clear();
  loading_commit_.clear();
}

bool Worker::is_mine(const pb::JobKey& key) const { return job_ && same_key(*job_, key); }

pb::Envelope Worker::to_coordinator() const {
  return envelope_to(address(pb::ROLE_COORDINATOR, coordinator_));
}

void Worker::on_lent(const pb::PoolState& state, Effects& effects) {
  if (!state.has_lent() || is_paused_) {
    if (job_) end_job("no longer needs this machine; waiting for work", effects);
    return;
  }
  const bool goes_on = job_ && same_run(*job_, state.lent());
  coordinator_ = state.coordinator();
  // A job that only names the digest of shared weights must not get to use them.
  if (model_.has_shared() && shared_files_id(model_) != shared_files_id(state.model()))
    forget_loaded_model();
  if (state.model().has_shared()) {
    SharedCopy& copy = shared_[shared_files_id(state.model())];
    copy.model = state.model();
    copy.runs.insert(run_key(state.lent()));
  }
  // The same files may lie elsewhere now, and be written anew where they were loaded from.
  if (state.model().path() != model_.path()) loaded_commit_.clear();
  if (depends_on_generation_ && generates(state.model()) != generates(model_))
    loaded_commit_.clear();
  model_ = state.model();
  // It may be lower: a restored database knows less.
  if (goes_on && state.lent().epoch() == job_->epoch()) return;
  if (goes_on) MUSTER_PROBE("work goes on under a new epoch");
  if (!goes_on) {
    drop_leases(effects);
    wanted_commit_.clear();
    effects.note("lent to job " + short_id(state.lent().job()), {.job = state.lent().job()});
  }
  job_ = state.lent();
}

void Worker::on_prepare(const pb::Prepare& prepare, Effects& effects) {
  if (!is_mine(prepare.key())) return;
  wanted_commit_ = load_key(model_);
  // A load of another model that is under way is ended by this one.
  if (loaded_commit_ != wanted_commit_ && loading_commit_ != wanted_commit_) {
    loading_commit_ = wanted_commit_;
    load_error_.reset();
    loaded_commit_.clear();
    recall_leases(effects);
    effects.note("loading " + model_.name());
    effects.run.push_back(LoadModel{model_});
    note_repositories(model_);
  }
  answer_prepare(effects);
}

void Worker::answer_prepare(Effects& effects) {
  if (!job_ || wanted_commit_.empty()) return;
  pb::Envelope answer = to_coordinator();
  if (loaded_commit_ == wanted_commit_ && !is_reloading_) {
    *answer.mutable_ready()->mutable_key() = *job_;
    answer.mutable_ready()->set_numeric_class(numeric_class_);
    answer.mutable_ready()->set_note(note_);
    answer.mutable_ready()->set_fallback(fallback_);
    if (engines_ > 1) answer.mutable_ready()->set_engines(engines_);
    *answer.mutable_ready()->mutable_capacity() = capacity_;
    for (const auto& [id, lease] : leases_) {
      pb::HeldLease* held = answer.mutable_ready()->add_leases();
      *held->mutable_terms() = lease.terms;
      for (const auto& [item_id, item] : lease.items) held->add_items(item.item());
      for (uint32_t item : lease.unacknowledged) held->add_items(item);
    }
  } else if (load_error_) {
    *answer.mutable_unable()->mutable_key() = *job_;
    *answer.mutable_unable()->mutable_failure() = to_failure(*load_error_);
  } else {
    *answer.mutable_preparing()->mutable_key() = *job_;
  }
  effects.send.push_back({std::move(answer)});
}

void Worker::on_loading(const ModelLoading& loading, Effects& effects) {
  is_reloading_ |= loading.commit == loaded_commit_ && loading.cause == Cause::kNone;
  if (!job_ || loading.commit != wanted_commit_) return;
  pb::Envelope say = to_coordinator();
  *say.mutable_preparing()->mutable_key() = *job_;
  say.mutable_preparing()->set_what(loading.what);
  say.mutable_preparing()->set_cause(to_string(loading.cause));
  effects.send.push_back({std::move(say)});
}

void Worker::on_loaded(const ModelLoaded& loaded, Effects& effects) {
  is_reloading_ = false;
  const bool was_idle =
      !loaded.numeric_class && loaded.numeric_class.error().cause == Cause::kUnloadedWhenIdle;
  // The engine has moved the loaded model to other cards or another engine.
  const bool has_moved = loaded.numeric_class && loaded.commit == loaded_commit_;
  if (was_idle || (loaded.commit != loading_commit_ && !has_moved))
    return on_unloaded(loaded, effects);
  loading_commit_.clear();
  if (loaded.numeric_class) {
    loaded_commit_ = loaded.commit;
    numeric_class_ = *loaded.numeric_class;
    note_ = loaded.note;
    fallback_ = loaded.fallback;
    engines_ = loaded.engines;
    capacity_ = loaded.capacity;
    depends_on_generation_ = loaded.depends_on_generation;
    if (!fallback_.empty()) effects.warn("this machine " + fallback_);
  } else {
    load_error_ = loaded.numeric_class.error();
    effects.warn("cannot load the model: " + load_error_->message);
  }
  answer_prepare(effects);
}

// The engine has dropped the model by itself, or this answers a load that was ended for another.
void Worker::on_unloaded(const ModelLoaded& unloaded, Effects& effects) {
  if (unloaded.numeric_class || unloaded.commit != loaded_commit_) return;
  const Error& why = unloaded.numeric_class.error();
  if (why.cause == Cause::kUnloadedWhenIdle) {
    effects.note(why.message);
    if (!job_) loaded_commit_.clear();  // During a job, the next item makes the engine reload it.
  } else if (why.cause == Cause::kYielding || why.cause == Cause::kGpuFault ||
             why.cause == Cause::kModelChanged) {
    why.cause == Cause::kYielding ? effects.note(why.message)
                                  : effects.warn("the last engine failed: " + why.message);
    loaded_commit_.clear();
    load_error_ = why;
    drop_leases(effects);
    answer_prepare(effects);
  }
}

void Worker::on_grant(const pb::Grant& grant, Effects& effects) {
  const LeaseId id = to_lease_id(grant.lease());
  if (!is_mine(grant.key()) || leases_.contains(id) || leases_.size() >= kMaxLeases) return;
  if (grant.items().empty() || static_cast<size_t>(grant.items_size()) > kMostLeaseItems) return;
  Lease lease{grant.key(), grant.terms(), {}, {}, grant.batch_key(), {}};
  for (const pb::ItemRequests& item : grant.items()) {
    lease.items.emplace(next_item_id_++, item).first->second.set_digest(digest_of(item));
    for (const pb::Request& request : item.requests()) {
      lease.generates |= request.kind() == pb::REQUEST_KIND_GENERATE;
    }
  }
  effects.detail("lease " + std::to_string(id.number) + ": " + std::to_string(lease.items.size()) +
                     (lease.items.size() == 1 ? " item" : " items"),
                 {.job = lease.key.job(), .lease = name_of(id)});
  if (!grant.images().empty()) {
    std::map<std::string, std::string> files;
    for (const std::string& file : grant.images()) files.emplace(sha256(file).view(), file);
    lease.images = std::make_shared<const decltype(files)>(std::move(files));
  }
  lease.is_urgent = grant.is_urgent();
  leases_.emplace(id, std::move(lease));
  queued_.push_back(id);
}

// Lease ids are a job's own: another job's says nothing of one here.
void Worker::on_withdraw(const pb::Withdraw& withdraw, Effects& effects) {
  const LeaseId id = to_lease_id(withdraw.lease());
  auto lease = leases_.find(id);
  if (lease == leases_.end() || !same_run(lease->second.key, withdraw.key())) return;
  withdraw.items().empty() ? drop_lease(id, effects) : drop_items(id, withdraw, effects);
}

void Worker::drop_items(const LeaseId& id, const pb::Withdraw& withdraw, Effects& effects) {
  Lease& lease = leases_.at(id);
  StopScoring stop;
  std::erase_if(lease.items, [&](const auto& entry) {
    if (std::ranges::count(withdraw.items(), entry.second.item()) == 0) return false;
    if (lease_of_item_.erase(entry.first) > 0) stop.ids.push_back(entry.first);
    return true;
  });
  if (!stop.ids.empty()) effects.run.push_back(std::move(stop));
  if (!lease.items.empty()) return;
  std::erase(queued_, id);
  std::erase(in_engine_, id);
  finish_if_done(id, effects);
}

void Worker::drop_lease(const LeaseId& id, Effects& effects) {
  sign_answers();
  const auto lease = leases_.extract(id);
  std::erase(queued_, id);
  if (std::erase(in_engine_, id) == 0 || lease.mapped().items.empty()) return;
  StopScoring stop;
  for (const auto& [item_id, item] : lease.mapped().items) {
    stop.ids.push_back(item_id);
    lease_of_item_.erase(item_id);
  }
  effects.run.push_back(std::move(stop));
}

void Worker::drop_leases(Effects& effects) {
  sign_answers();
  recall_leases(effects);
  leases_.clear();
  queued_.clear();
}

// Takes the leases back from the engine. Their items get new ids, so that an answer in flight,
// which may come from another model, is ignored.
void Worker::recall_leases(Effects& effects) {
  if (in_engine_.empty()) return;
  StopScoring stop;
  for (const LeaseId& id : in_engine_) {
    auto& items = leases_.at(id).items;
    for (auto& [item_id, item] : std::exchange(items, {})) {
      stop.ids.push_back(item_id);
      items.emplace(next_item_id_++, std::move(item));
    }
  }
  queued_.insert(queued_.begin(), in_engine_.begin(), in_engine_.end());
  in_engine_.clear();
  lease_of_item_.clear();
  effects.run.push_back(std::move(stop));
}

size_t Worker::scoring_leases_in_engine() const {
  return static_cast<size_t>(std::ranges::count_if(
      in_engine_, [this](const LeaseId& id) { return !leases_.at(id).generates; }));
}

void Worker::score_next(Effects& effects) {
  if (loaded_commit_.empty() || loaded_commit_ != wanted_commit_) return;
  if (waiting_answers_.size() >= kMaxWaitingAnswers) return;
  if (queued_.empty()) return;
  size_t scoring = scoring_leases_in_engine();
  for (const LeaseId& id : std::exchange(queued_, {})) {
    const Lease& lease = leases_.at(id);
    if (!lease.generates && scoring++ >= kMaxLeasesInEngine * engines_) {
      queued_.push_back(id);
      continue;
    }
    in_engine_.push_back(id);
    ScoreItems score;
    for (const auto& [item_id, item] : lease.items) {
      score.items.push_back({item_id, item, lease.images});
      lease_of_item_.emplace(item_id, id);
    }
    effects.run.push_back(std::move(score));
  }
}

std::optional<LeaseId> Worker::lease_in_engine(uint64_t item_id) const {
  const auto found = lease_of_item_.find(item_id);
  return found == lease_of_item_.end() ? std::nullopt : std::optional(found->second);
}

void Worker::report_progress(Instant now, const LeaseId& id, Effects& effects) {
  progressed_.insert(id);
  if (now < progress_due_) return;
  progress_due_ = now + kProgressEvery;
  std::vector<LeaseId> ids;
  for (const LeaseId& other : std::exchange(progressed_, {})) {
    const auto lease = leases_.find(other);
    if (other == id || (lease != leases_.end() && !lease->second.items.empty()))
      ids.push_back(other);
  }
  send_progress(now, ids, effects);
}

void Worker::send_progress(Instant now, const std::vector<LeaseId>& ids, Effects& effects) const {
  if (ids.empty()) return;
  pb::Envelope say = to_coordinator();
  pb::Progress& progress = *say.mutable_progress();
  *progress.mutable_key() = *job_;
  *progress.mutable_lease() = to_message(ids.front());
  for (size_t i = 1; i < ids.size(); ++i) *progress.add_more_leases() = to_message(ids[i]);
  progress.set_slow_link_bytes_per_s(outbox_.backlog(now).value_or(Backlog()).slow_rate());
  *progress.mutable_load() = load_;
  effects.send.push_back({std::move(say)});
}

// A fast engine's answers queue for the storage nodes. Their leases progress while that queue does.
void Worker::renew_unstored(Instant now, Effects& effects) {
  std::vector<LeaseId> ids;
  for (auto& [id, lease] : leases_) {
    if (!lease.items.empty() || now < lease.renewed + kRepeatEvery) continue;
    lease.renewed = now;
    ids.push_back(id);
  }
  send_progress(now, ids, effects);
}

void Worker::on_scoring(Instant now, const Scoring& scoring, Effects& effects) {
  load_ = scoring.load;
  if (const auto id = lease_in_engine(scoring.id)) report_progress(now, *id, effects);
}

void Worker::on_scored(Instant now, const ItemScored& scored, Effects& effects) {
  const auto found = lease_in_engine(scored.id);
  if (!found) return;
  const LeaseId id = *found;
  lease_of_item_.erase(scored.id);
  Lease& lease = leases_.at(id);
  const pb::ItemRequests item = std::move(lease.items.extract(scored.id).mapped());
  if (!scored.scores) return fail_lease(id, item, scored.scores.error(), effects);
  if (lease.items.empty()) std::erase(in_engine_, id);
  lease.unacknowledged.insert(item.item());
  lease.renewed = now;
  if (lease.is_urgent) put_due_ = now;
  store_answer(id, lease, item, *scored.scores);
  report_progress(now, id, effects);
}

void Worker::store_answer(const LeaseId& id, Lease& lease, const pb::ItemRequests& item,
                          const Scores& scores) {
  pb::Record record;
  record.set_job(lease.key.job());
  record.set_run(lease.key.run());
  record.set_epoch(lease.key.epoch());
  auto* answer = record.mutable_answer();
  answer->set_item(item.item());
  answer->set_request_digest(segment_digest(item.digest(), item.prefix()));
  *answer->mutable_grant() = lease.terms;
  answer->set_numeric_class(numeric_class_);
  answer->set_model_digest(scores.model_digest);
  answer->set_tolerance(scores.tolerance);
  answer->mutable_responses()->Add(scores.responses.begin(), scores.responses.end());
  waiting_answers_[next_answer_] = {lease.key, id, item.item()};
  lease.answers.add(std::move(record), next_answer_++);
}

void Worker::fail_lease(const LeaseId& id, const pb::ItemRequests& item, const Error& error,
                        Effects& effects) {
  pb::Envelope say = to_coordinator();
  auto* failed = say.mutable_lease_failed();
  *failed->mutable_key() = *job_;
  *failed->mutable_lease() = to_message(id);
  failed->set_item(item.item());
  failed->set_users_fault(is_users_fault(error.code));
  failed->set_message(error.message);
  failed->add_unanswered(item.item());
  for (const auto& [item_id, open] : leases_.at(id).items) failed->add_unanswered(open.item());
  effects.send.push_back({std::move(say)});
  effects.warn("item " + std::to_string(item.item()) + " failed: " + error.message,
               {.job = job_->job(), .lease = name_of(id)});
  drop_lease(id, effects);
}

void Worker::on_put_done(Instant now, const std::string& machine, const pb::PutDone& done,
                         Effects& effects) {
  const std::vector<uint64_t> stored = outbox_.acknowledge(now, machine, done);
  for (uint64_t tag : stored) {
    const auto answer = waiting_answers_.extract(tag);
    if (answer.empty()) continue;
    auto lease = leases_.find(answer.mapped().lease);
    if (lease == leases_.end() || !same_run(lease->second.key, answer.mapped().key)) continue;
    lease->second.unacknowledged.erase(answer.mapped().item);
    finish_if_done(answer.mapped().lease, effects);
  }
  if (!stored.empty()) renew_unstored(now, effects);
}

void Worker::finish_if_done(const LeaseId& id, Effects& effects) {
  const Lease& lease = leases_.at(id);
  if (!lease.items.empty() || !lease.unacknowledged.empty()) return;
  effects.detail("lease " + std::to_string(id.number) + " done and stored",
                 {.job = lease.key.job(), .lease = name_of(id)});
  leases_.erase(id);
}

}  // namespace muster::roles::worker
