#include "roles/coordinator/job.h"

#include <algorithm>
#include <cstring>

#include "base/digest.h"
#include "base/probe.h"
#include "roles/coordinator/results/finish_message.h"
#include "roles/coordinator/results/job_result.h"
#include "roles/coordinator/results/model_note.h"
#include "roles/coordinator/scheduling/allocation.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/records/run_key.h"
#include "wire/results/finished_task.h"
#include "wire/route.h"
#include "wire/runs/file_facts.h"
#include "wire/runs/redundancy.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

constexpr const char* kItemsNotStored = "waiting for the server to store the item results";
constexpr size_t kMostTallies = 4096;

// Tells a job's seal from all others of its run. Stores read it, so it is a hash: from a number
// that was drawn all others of its stream follow, who is checked and who votes with whom.
uint64_t life_of(Rng stream, Instant began) {
  const std::string drawn = std::to_string(stream.next());
  const Digest hash = sha256(drawn + " " + std::to_string(began.time_since_epoch().count()));
  uint64_t life = 0;
  std::memcpy(&life, hash.bytes.data(), sizeof life);
  return life;
}

// An open job has no end at which provisional items could settle.
pb::JobRow row_to_run(pb::JobRow row) {
  row.clear_appended();
  pb::JobRequest& request = *row.mutable_request();
  if (!wire::route_of(request).ends_by_itself() && wire::has_lone_voters(request)) {
    request.set_adaptive(false);
    request.set_trusted_alone(false);
    request.set_redundancy(2);
  }
  return row;
}

}  // namespace

Job::Job(pb::JobRow row, const Keys& keys, Rng rng, Instant now, const std::string& run_secret)
    : pages_(row, life_of(rng.fork("reads"), now)),
      row_(row_to_run(std::move(row))),
      key_(key_of(row_)),
      rng_(rng),
      started_(now),
      items_(redundancy(), lone_voters(),
             [this](const std::string& machine) { return situation().may_answer_alone(machine); }),
      chunks_(key_, redundancy(), wire::has_files(row_.request())),
      journal_(key_, keys, run_secret),
      grants_(keys),
      leases_(key_.epoch()),
      machines_(key_.epoch(), row_.model().bytes(), redundancy()),
      leasing_(key_, keys, items_, leases_, machines_, rng_, run_secret),
      standings_(key_),
      settling_(key_, redundancy(), lone_voters(),
                {items_, leases_, machines_, owners_, standings_, journal_, leasing_,
                 wire::route_of(row_).is_upload()}),
      failing_(redundancy(), quorum_wait(), situation(), settling_),
      item_failures_(key_, quorum_wait(), situation(), items_, settling_),
      quorum_waits_(redundancy(), quorum_wait(), situation(), settling_),
      supervising_(key_, row_.assignments(),
                   {items_, leases_, machines_, leasing_, owners_, standings_, settling_, journal_,
                    grants_, failing_, item_failures_, report_}) {
  if (!row_.model().path().empty() && !row_.model().has_shared()) failing_.expect_local_model();
  machines_.trust.set_researcher(row_.researcher());
  if (is_taken_over()) machines_.supply.expect_others(now + kServerGrace);
}

void Job::start(Effects& effects) { ask_compute(effects); }

void Job::ask_compute(Effects& effects) const {
  if (phase_ == Phase::kFreezing) effects.run.push_back(FreezeRequests{run_key(row_), row_});
  if (phase_ == Phase::kEvaluating) effects.run.push_back(evaluation_of(row_, tasks_, items_));
}

void Job::on_compute_failed(Instant now, const Error& error, Effects& effects) {
  if (error.code != Code::kTryLater) return give_up(error, effects);
  if (retry_.reason() != error.message) {
    effects.warn("job " + short_id(key_.job()) + " is waiting: " + error.message,
                 {.job = key_.job()});
  }
  retry_.on_failure(now, error.message);
}

void Job::on_frozen(Instant now, const RequestsFrozen& frozen, Effects& effects) {
  if (phase_ != Phase::kFreezing) return;
  if (!frozen.tasks) return on_compute_failed(now, frozen.tasks.error(), effects);
  retry_ = {};
  work_log_.on_frozen(now, route_of(row_).needs_lm_eval());
  tasks_ = *frozen.tasks;
  if (wire::route_of(row_.request()).takes_appends()) {
    if (const Status opened = open(*tasks_); !opened) return give_up(opened.error(), effects);
  } else {
    reusable_.add(frozen.reusable);
    settling_.take_reusable(frozen.reusable, is_taken_over());
    items_.freeze(tasks_, rng_);
  }
  if (const std::string& why = items_.frozen().too_large(); !why.empty()) {
    return give_up({Code::kUnsupported, why}, effects);
  }
  chunks_.cut(items_);
  settling_.take_items(now, 0, effects);
  if (!row_.frozen_digest().empty() && row_.frozen_digest() != items_.frozen().digest()) {
    return give_up({Code::kFailed,
                    "data set changed: the requests differ from those that the job started with"},
                   effects);
  }
  const std::string size = std::to_string(items_.size()) + " items of " +
                           std::to_string(items_.frozen().tasks().size()) + " tasks";
  effects.note(
      "job " + short_id(key_.job()) + ": " + (items_.can_grow() ? "open for requests" : size),
      {.job = key_.job()});
  phase_ = Phase::kCommitting;
  pb::Envelope commit = envelope_to_server();
  *commit.mutable_commit_frozen()->mutable_key() = key_;
  commit.mutable_commit_frozen()->set_digest(items_.frozen().digest());
  commit.mutable_commit_frozen()->set_items(static_cast<int64_t>(items_.size()));
  commit.mutable_commit_frozen()->set_manifest(frozen.manifest);
  request_.say(std::move(commit));
}

void Job::on_message(Instant now, const pb::Envelope& envelope, Effects& effects) {
  const std::string& from = envelope.from().machine();
  if (envelope.from().role() == pb::ROLE_SERVER) {
    journal_.on_server_heard(now);
    // It knows; what it had said otherwise came late.
    const pb::Envelope* said = overtaken_.said();
    if (said != nullptr && said->overtaken().key().epoch() < key_.epoch()) overtaken_.on_answer();
  }
  switch (envelope.body_case()) {
    case pb::Envelope::kFrozenCommitted:
      return on_frozen_committed(effects);
    case pb::Envelope::kLend:
      return supervising_.on_lend(now, envelope.lend(), effects);
    case pb::Envelope::kItemsCommitted:
      return chunks_.on_committed(envelope.items_committed());
    case pb::Envelope::kVotesCommitted:
      return open_votes_.on_committed(envelope.votes_committed());
    case pb::Envelope::kScoresCommitted:
      return early_scores_.on_committed(envelope.scores_committed());
    case pb::Envelope::kAppended:
      return pages_.on_appended(envelope.appended(), effects);
    case pb::Envelope::kStopJob:
      return stop(now, effects);
    case pb::Envelope::kChargeNoted:
      return standings_.on_noted(envelope.charge_noted());
    case pb::Envelope::kFinished:
      return on_finished();
    case pb::Envelope::kPreparing:
      return machines_.on_preparing(now, from, envelope.preparing().what(),
                                    to_cause(envelope.preparing().cause()));
    case pb::Envelope::kReady:
      return supervising_.on_ready(now, from, envelope.ready(), effects);
    case pb::Envelope::kUnable:
      return give_up_if(supervising_.on_unable(now, from, envelope.unable(), effects), effects);
    case pb::Envelope::kProgress:
      return supervising_.on_progress(now, from, envelope.progress());
    case pb::Envelope::kLeaseFailed:
      if (phase_ != Phase::kRunning) return;
      return supervising_.on_lease_failed(now, from, envelope.lease_failed(), effects);
    case pb::Envelope::kPutRefused:
      return on_put_refused(now, from, envelope.put_refused());
    case pb::Envelope::kFeed:
      return intake_.on_feed(now, from, envelope.feed(), effects);
    case pb::Envelope::kPutDone:
      return on_put_done(now, from, envelope.put_done());
    default:
      return;
  }
}

void Job::on_pool_state(Instant now, const pb::PoolState& state) { journal_.set_view(now, state); }

void Job::excuse_waits(Instant now) {
  failing_.excuse();
  item_failures_.excuse(now);
  quorum_waits_.excuse(now);
}

void Job::on_line(Instant now, bool up) {
  machines_.supply.on_line(now, up);
  excuse_waits(now);
  if (!up) return;
  chunks_.say_again();
  open_votes_.send_again();
  on_resumed(now);
}

void Job::on_resumed(Instant now) {
  excuse_waits(now);
  journal_.on_resumed(now);
  leases_.excuse(now);
}

void Job::on_overtaken(const pb::JobKey& assigned, uint64_t epoch) {
  MUSTER_PROBE("a run was assigned under an epoch that was there before");
  pb::Envelope say = envelope_to_server();
  *say.mutable_overtaken()->mutable_key() = assigned;
  say.mutable_overtaken()->set_epoch(epoch);
  overtaken_.say(std::move(say));
}

void Job::advance(Instant now, Effects& effects) {
  if (retry_.take_due(now, effects)) ask_compute(effects);
  if (phase_ == Phase::kFreezing) {
    // Most jobs are built too quickly for that phase to be shown.
    const Instant shown_from = retry_.reason().empty() ? started_ + Report::kEvery : started_;
    now < shown_from ? effects.wake_by(shown_from) : report(now, effects);
  }
  if (phase_ == Phase::kSealing) report(now, effects);
  if (phase_ == Phase::kReading || phase_ == Phase::kRunning) {
    journal_.ask_due(now, effects);
    report(now, effects);
  }
  const bool has_stores_to_watch = phase_ >= Phase::kSealing && phase_ <= Phase::kRunning;
  if (has_stores_to_watch && machines_.supply.is_line_up()) journal_.name_silent(now, effects);
  overtaken_.send_due(now, effects);
  if (phase_ == Phase::kReading) begin_running(now, effects);
  if (phase_ == Phase::kRunning && !reusable_.empty()) reuse_next(now, effects);
  if (phase_ == Phase::kRunning && reusable_.empty())
    pages_.has_ended() ? close(now, effects) : run(now, effects);
  if (phase_ == Phase::kRunning) settling_.reopen_contradicted(now, effects);
  if (items_.can_grow() && phase_ <= Phase::kRunning) advance_open(now, effects);
  for (const std::string& machine : leases_.take_changed_machines()) {
    work_log_.on_leases_changed(now, machine);
  }
  journal_.put_due(now, effects);
  if (auto texts = items_.text_store().take_batch(); !texts.empty())
    effects.run.push_back(SpillTexts{std::move(texts)});
  supervising_.tell_refusals(now, effects);
  if (phase_ == Phase::kRunning || phase_ == Phase::kFlushing) {
    const ItemIndices finished = items_.take_changed_results(),
                      answered = items_.take_changed_answers();
    chunks_.note(finished);
    chunks_.send_due(now, items_, effects);
    if (!items_.can_grow()) {
      open_votes_.note(answered);
      open_votes_.forget(finished);
      open_votes_.send_due(now, effects);
    }
  }
  if (phase_ == Phase::kRunning && is_complete()) begin_evaluating(now, effects);
  if (phase_ == Phase::kRunning)
    early_scores_.evaluate_due(now, situation(), work_log_.seconds_left(), effects);
  early_scores_.send_due(now, effects);
  if (phase_ == Phase::kEvaluating && route_of(row_).scored_by == ScoredBy::kLmEval)
    report(now, effects);  // It can take minutes.
  if (phase_ == Phase::kFlushing) wait_for_news(now, effects);
  if (phase_ != Phase::kFlushing) request_.send_due(now, effects);
}

bool Job::is_complete() const {
  if (standings_.has_open_charges()) return false;
  if (items_.can_grow())
    return is_closing_ && items_.progress().acknowledged() == items_.progress().settled() &&
           !chunks_.has_news();
  return items_.progress().acknowledged() + items_.progress().failed() == items_.size() &&
         chunks_.all_kept();
}

void Job::check() const {
  items_.check();
  if (phase_ > Phase::kFreezing) chunks_.check();
  journal_.check();
  leases_.check();
  machines_.check();
  standings_.check();
  report_.check();
}

void Job::run(Instant now, Effects& effects) {
  // A round looks at every machine and leased text, so in a large pool several events share one.
  if (now < next_run_) return effects.wake_by(next_run_);
  next_run_ = now + milliseconds(2 * (machines_.lent().size() / 100) + leases_.texts() / 200);
  if (journal_.all_named()) {  // Machines work in vain for now, which is not their fault.
    excuse_waits(now);
    leases_.excuse(now);
  }
  // A lease's answers may be among the unread records. New leases wait until those are read.
  const std::optional<Instant> behind_since = journal_.behind_since();
  if (!behind_since && !journal_.is_cut_off(now)) supervising_.expire_leases(now, effects);
  settling_.watch_owners(now, effects);
  settling_.continue_texts(now, effects);
  supervising_.prepare_machines(now, effects);
  if (now - behind_since.value_or(now) < Feeds::kMaxLag)
    leasing_.grant_all(now, situation(), effects);
  settling_.settle_provisional(now, effects);
  quorum_waits_.watch(now, effects);
  give_up_if(failing_.settle_what_waited(now, effects), effects);
  item_failures_.watch(now, effects);
  standings_.send_due(now, effects);
}

// ---- The records of the run.

void Job::on_frozen_committed(Effects& effects) {
  if (phase_ != Phase::kCommitting) return;
  request_.on_answer();
  phase_ = Phase::kSealing;
  journal_.seal(life_of(rng_.fork("seal"), started_));
  if (is_taken_over())
    effects.note("job " + short_id(key_.job()) + ": taking over", {.job = key_.job()});
}

void Job::on_put_done(Instant now, const std::string& store, const pb::PutDone& done) {
  const Journal::Acknowledged acknowledged = journal_.acknowledge(now, store, done);
  leasing_.set_storage_round_trip(journal_.round_trip());
  for (uint32_t item : acknowledged.items) items_.acknowledge(item);
  if (!acknowledged.seal || phase_ != Phase::kSealing) return;
  phase_ = Phase::kReading;
  journal_.begin_reading(now, items_.frozen().index_limit());
}

// The store is there, but at another view, which the server will tell of; or a later coordinator
// has the run, which only a server that was restored from an older copy does not know.
void Job::on_put_refused(Instant now, const std::string& store, const pb::PutRefused& refused) {
  journal_.on_refused(now, store);
  if (!refused.has_seal() || overtaken_.said() != nullptr) return;
  const auto epoch = journal_.sealed_over(store, refused.seal(), row_.assignments());
  if (epoch) on_overtaken(key_, *epoch);
}

// Once all that is stored has been read, what was settled before is adopted and work begins.
void Job::begin_running(Instant now, Effects& effects) {
  if (!pages_.has_read_assigned()) return;
  // Before the server has said whose votes count, and whether of distinct owners, nothing settles.
  if (!journal_.all_read() || !machines_.supply.has_heard()) return;
  // A text whose first segments were adopted could no longer be replaced by its stored whole.
  if (!reusable_.empty()) reuse_next(now, effects);
  if (!reusable_.empty()) return;
  phase_ = Phase::kRunning;
  started_ = now;
  settling_.begin(now, effects);
  if (!items_.can_grow()) early_scores_.begin(now, tasks_);
}

void Job::reuse_next(Instant now, Effects& effects) {
  const ReuseRules rules{
      .votes = redundancy(),
      .distinct_owners = owners_.are_many() || machines_.supply.may_return(now),
      .are_owners_hosts = are_owners_hosts(row_.request()),
      .is_adopted = [this](const Item& item) { return settling_.will_adopt(item); }};
  for (const std::string& machine : reusable_.reuse(now, rules, effects)) settling_.doubt(machine);
}

// ---- What the server is told.

void Job::begin_evaluating(Instant now, Effects& effects) {
  const std::string count = items_.progress().settled() == items_.size()
                                ? "all"
                                : std::to_string(items_.progress().settled()) + " of";
  effects.note("job " + short_id(key_.job()) + ": " + count + " " + std::to_string(items_.size()) +
                   " items settled",
               {.job = key_.job()});
  end(items_.can_grow() ? Phase::kFlushing : Phase::kEvaluating);
  *finish_.mutable_result() =
      job_result(row_, items_, to_seconds(now - started_), job_notes(situation()));
  work_log_.add_timeline(now, started_, *finish_.mutable_result());
  for (pb::Tally& tally : standings_.tallies(kMostTallies))
    *finish_.add_tallies() = std::move(tally);
  ask_compute(effects);
}

void Job::on_evaluated(Instant now, const Evaluated& evaluated, Effects& effects) {
  if (evaluated.is_early && phase_ == Phase::kRunning) early_scores_.on_evaluated(now, evaluated);
  if (evaluated.is_early || phase_ != Phase::kEvaluating) return;
  if (!evaluated.metrics) return on_compute_failed(now, evaluated.metrics.error(), effects);
  add_metrics(*evaluated.metrics, *finish_.mutable_result());
  for (const pb::ItemScores& scores : evaluated.items) chunks_.add_scores(scores);
  phase_ = Phase::kFlushing;
  const std::string reason = wire::incomplete_reason(finish_.result());
  if (reason.empty()) return;
  pb::JobResult partial = std::move(*finish_.mutable_result());
  give_up({Code::kFailed, reason}, effects);
  *finish_.mutable_result() = std::move(partial);
}

void Job::stop(Instant now, Effects& effects) {
  if (phase_ >= Phase::kFlushing) return;
  if (phase_ == Phase::kRunning) {
    settling_.keep_provisional(now, effects);
    settling_.continue_texts(now, effects);
  }
  request_.on_answer();
  chunks_.say_last();
  open_votes_.hurry();
  end(Phase::kFlushing);
  finish_.Clear();
  finish_.set_stopped(true);
  *finish_.mutable_failure() = to_failure({Code::kInterrupted, "cancelled"});
}

void Job::give_up(const Error& error, Effects& effects) {
  effects.warn("job " + short_id(key_.job()) + " failed: " + error.message, {.job = key_.job()});
  chunks_.say_last();
  open_votes_.hurry();
  end(Phase::kFlushing);
  finish_.Clear();
  *finish_.mutable_failure() = to_failure(error);
}

// For the first reason that there is; what is over fails no more.
void Job::give_up_if(const std::optional<Error>& error, Effects& effects) {
  if (error && phase_ < Phase::kEvaluating) give_up(*error, effects);
}

void Job::end(Phase next) {
  phase_ = next;
  settling_.end();
}

// The server takes nothing more of a run once it knows that it is over. What settled in the very
// step that ended it is news once the stores have it.
void Job::wait_for_news(Instant now, Effects& effects) {
  if (!news_end_) news_end_ = now + kNewsWait;
  if (chunks_.is_unheard()) report(now, effects);
  if (early_scores_.has_news() || chunks_.has_news()) return;
  // A later run must find every contradiction.
  if (open_votes_.has_news() && !items_.contradictions().empty()) return;
  const bool has_more = (finish_.has_failure() && open_votes_.has_news()) ||
                        items_.progress().acknowledged() < items_.progress().settled();
  if (has_more && now < *news_end_) return effects.wake_by(*news_end_);
  phase_ = Phase::kFinishing;
  request_.say(finish_message(now, key_, std::exchange(finish_, {}), report_));
}

void Job::on_finished() {
  if (phase_ != Phase::kFinishing) return;
  request_.on_answer();
  phase_ = Phase::kOver;
}

// For `muster why`. Told several times, since a report may be lost; what there is no room for is
// lost.
void Job::report(Instant now, Effects& effects) {
  if (!report_.begin(now, effects)) return;
  pb::Envelope progress = envelope_to_server();
  pb::JobProgress& said = *progress.mutable_job_progress();
  *said.mutable_key() = key_;
  const bool has_items = phase_ != Phase::kFreezing;
  said.set_settled(has_items ? items_settled(situation()) : row_.settled_items());
  said.set_total(has_items ? static_cast<int64_t>(items_.size()) : row_.total_items());
  const WaitReason reason = waiting_reason(now);
  said.set_reason(reason.text);
  if (!reason.text.empty()) said.set_cause(to_string(reason.cause));
  const auto unused = has_items ? released(situation(), now) : std::vector<std::string>();
  if (phase_ == Phase::kRunning) *said.mutable_activity() = work_log_.activity(now, unused);
  if (std::string slow = journal_.slow_link(now); !slow.empty()) {
    said.mutable_activity()->set_limit(std::move(slow));
    said.mutable_activity()->clear_limit_cause();
  }
  if (phase_ == Phase::kEvaluating)
    said.mutable_activity()->set_items_done(items_done(situation(), redundancy()));
  if (phase_ != Phase::kFlushing) said.mutable_activity()->set_phase(shown_phase());
  if (phase_ == Phase::kRunning) work_log_.report_timeline(now, said);
  report_.add_events(now, said);
  // Until it gets this request, the server takes a waiting reason for a stalled build, and admits
  // another job.
  if (has_items) worker_requests_.ask_for_workers(now, unused, effects, work_log_.seconds_left());
  effects.send.push_back({std::move(progress)});
}

pb::Activity::Phase Job::shown_phase() const {
  if (phase_ < Phase::kReading) return pb::Activity::BUILDING;
  if (phase_ > Phase::kRunning) return pb::Activity::SCORING;
  const bool needs_no_model =
      items_.progress().open() == 0 && (items_.size() > 0 || !items_.can_grow());
  const bool has_begun = machines_.any_was_ready() || needs_no_model;
  return has_begun ? pb::Activity::COMPUTING : pb::Activity::LOADING;
}

WaitReason Job::waiting_reason(Instant now) const {
  if (phase_ == Phase::kFreezing || phase_ == Phase::kEvaluating) return {retry_.reason()};
  if (phase_ == Phase::kFlushing) return {kItemsNotStored, Cause::kSavingAnswers};
  if (!pages_.failure().empty()) return {pages_.failure()};
  if (!journal_.has_stores())
    return {"no storage node is available; start one with 'muster worker'", Cause::kNoStorage};
  if (journal_.is_cut_off(now)) return {"no storage node is responding", Cause::kNoStorage};
  if (phase_ == Phase::kSealing)
    return {"preparing the run on the storage nodes", Cause::kPreparingRun};
  if (phase_ == Phase::kReading)
    return {"reading the run's records from the storage nodes", Cause::kReadingRecords};
  if (chunks_.is_unheard()) return {kItemsNotStored, Cause::kSavingAnswers};
  if (!is_closing_ && !quorum_waits_.waiting_reason().text.empty())
    return quorum_waits_.waiting_reason();
  if (std::string reason = item_failures_.waiting_reason(); !reason.empty())
    return {std::move(reason)};
  return coordinator::waiting_reason(situation(), failing_.is_stuck());
}

}  // namespace muster::roles::coordinator
