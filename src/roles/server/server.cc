#include "roles/server/server.h"

#include <algorithm>

#include "base/overloaded.h"
#include "roles/server/lending/job_queue.h"
#include "roles/server/lending/lending.h"
#include "roles/server/listings.h"
#include "roles/server/state/leaving.h"
#include "wire/envelope.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

constexpr size_t kMostTold = 256;  // PoolStates in one step.
constexpr Duration kQueueInterval = milliseconds(200);

const char* word_for(Outcome outcome) {
  return outcome == Outcome::kDone ? "done" : outcome == Outcome::kFailed ? "failed" : "unknown";
}

// Who was here when the server before ended, and had time to come back, is away since this one
// began.
void note_missing(Instant now, int64_t started_at_ms, const Standings& standings,
                  Sightings& sightings, Notices& notices) {
  for (const pb::Sighting& missing : sightings.missing()) {
    const std::string& machine = missing.machine();
    const bool is_lost = !is_sent_away(standings, machine);
    if (is_lost) notices.note_silent(now, started_at_ms, machine, missing.owner());
    sightings.note_left(started_at_ms, machine, is_lost);
  }
}

// Ends a node's line. `for_good`: trying again is of no use to it.
pb::Envelope dismissal(const std::string& machine, const std::string& why, bool for_good = false) {
  pb::Envelope refusal = envelope_to(address(pb::ROLE_UNSPECIFIED, machine));
  refusal.mutable_refused()->set_reason(why);
  refusal.mutable_refused()->set_final(for_good);
  return refusal;
}

}  // namespace

Server::Server(ServerOptions options, ServerState state, Instant started)
    : options_(std::move(options)),
      start_{started, options_.started_at_ms,
             state.view.number() == 0 ? started : started + kServerGrace},
      tokens_(options_.insecure ? std::vector<LocalToken>() : options_.local_tokens, write_ids_),
      limits_(options_.limits),
      nodes_(state.pool_epoch),
      standings_(options_.quarantine_after, write_ids_),
      coordinators_(started, options_.coordinators, std::move(state.pool), write_ids_,
                    options_.gated_readers, options_.link_secret),
      view_(std::move(state.view), options_.storage_nodes, start_.grace_until,
            {nodes_, loans_, standings_, kept_, jobs_, start_}, write_ids_),
      jobs_(write_ids_),
      kept_(options_.retain, std::move(state.kept)),
      lender_(start_, situation(), nodes_, loans_, copies_, jobs_, options_.pool_secret),
      runs_(start_,
            {nodes_, loans_, standings_, view_, jobs_, kept_, sightings_, limits_, watchers_,
             reasons_, notices_},
            write_ids_, options_.pool_secret),
      calls_(options_, start_, situation(),
             {tokens_, limits_, standings_, coordinators_, jobs_, watchers_, reasons_, revisions_},
             (state.pool_epoch << 32) + 1) {
  if (options_.has_own_worker) lender_.expect_no_other_worker();
  for (pb::MachineRow& row : state.machines) standings_.restore(std::move(row));
  for (pb::Sighting& row : state.sightings) sightings_.restore(std::move(row));
  for (CountedRun& run : state.counted) limits_.restore(std::move(run));
  for (pb::TokenRow& row : state.tokens) tokens_.restore(std::move(row));
  for (const pb::SetAccount& account : state.accounts) tokens_.set_account(account);
  for (pb::JobRow& row : state.live) jobs_.restore(std::move(row), options_.serves_one_command);
  for (pb::Reason& reason : state.reasons) {
    if (jobs_.find(reason.job()) != nullptr) reasons_.restore(std::move(reason));
  }
}

Effects Server::step(Instant now, const Event& event) {
  Effects effects;
  if (!std::exchange(has_stepped_, true)) runs_.note_restart(now, options_.outage, effects);
  const bool was_in_grace = std::exchange(in_grace_, start_.in_grace(now));
  nodes_.forget_refused(now);
  if (was_in_grace != in_grace_ || may_change_lending(event)) loans_.note_change();
  std::visit(
      overloaded{[&](const Received& received) { on_message(now, received.envelope, effects); },
                 [&](const Misspoken& said) { on_misspoken(now, said, effects); },
                 [&](const NodeJoined& joined) { on_joined(now, joined, effects); },
                 [&](const NodeLeft& left) {
                   on_left(now, left.machine, "its connection closed", effects);
                 },
                 [&](const Stored& stored) { on_stored(now, stored, effects); },
                 [&](const JobsFound& found) { calls_.on_found(now, found, effects); },
                 [&](const DiskUse& disk) {
                   calls_.note_disk(disk.percent);
                   notices_.note_disk(now, start_.unix_ms(now), disk.percent, effects);
                 },
                 [&](const ClockSet& clock) { on_clock_set(now, clock.now_ms); },
                 [&](const Resumed&) {
                   nodes_.excuse(now);
                   view_.excuse(now);
                   calls_.excuse(now);
                   open_jobs_.excuse(now);
                 },
                 Ignores<Tick, LineUp, LineDown, ModelPinned, RequestsFrozen, AppendedRead,
                         Evaluated, ModelLoading, ModelLoaded, Scoring, ItemScored, RecordsRead,
                         DigestsRead, MailsTaken, MailSent>{}},
      event);
  // A deferred message is no sign of life, because it arrived earlier.
  for (const pb::Envelope& message : open_jobs_.take_deferred()) {
    if (nodes_.contains(message.from().machine())) on_node_message(now, message, effects);
  }
  const bool is_tick = std::holds_alternative<Tick>(event);
  if (is_tick) watch_nodes(now, effects);
  if (was_in_grace && !in_grace_) note_missing(now, start_.at_ms, standings_, sightings_, notices_);
  coordinators_.keep(now, effects);
  if (loans_.has_changed()) view_.note_change();
  lender_.tell_borrower(now, view_.keep(now, effects), effects);  // One is to retire there.
  runs_.keep(now, effects);
  revisions_.keep(now, effects);
  standings_.keep(now, effects);
  standings_.end_pauses(now, start_.unix_ms(now), effects);
  sightings_.keep(now, effects);
  calls_.expire(now, effects);
  kept_.expire(now, start_.unix_ms(now), effects);
  note_removed_runs();
  advance_queue(now, effects);
  runs_.assign(now, effects);
  open_jobs_.keep(now, effects);
  for (const std::string& machine : copies_.end_stalled_turns(now)) {
    if (const JobTable::Job* job = jobs_.find(loans_.job_of(machine))) {
      reasons_.note_event(job->row, machine,
                          "lost its turn to download the shared weights: its link is stalled or "
                          "slower than 256 KiB/s",
                          start_.unix_ms(now), effects);
    }
  }
  lender_.lend(now, effects);
  update_places(now, effects);
  end_drains(now, effects);
  send_to_stale(now, is_tick, effects);
  nodes_.wake(now, effects);
  tell_by_mail(now, effects);
  return effects;
}

size_t Server::pending() const {
  return runs_.writing() + calls_.size() + view_.writing() + coordinators_.writing() +
         nodes_.unseen() + standings_.writing() + sightings_.writing() + tokens_.writing() +
         notices_.writing() + revisions_.writing() + loans_.size() + open_jobs_.waiting();
}

void Server::measure(Gauges& gauges) const { count_all(situation(), gauges); }

void Server::check() const {
  nodes_.check();
  loans_.check();
  standings_.check();
  sightings_.check();
  tokens_.check();
  view_.check();
  jobs_.check();
  kept_.check();
  reasons_.check();
  notices_.check();
  runs_.check();
  calls_.check();
}

// ---- Who hears what.

void Server::on_message(Instant now, const pb::Envelope& envelope, Effects& effects) {
  const std::string& from = envelope.from().machine();
  const bool is_client = envelope.from().role() == pb::ROLE_CLIENT;
  if (!nodes_.hear(now, from) && !is_client) {  // Not admitted, or gone.
    if (!envelope.has_heartbeat()) return;
    return effects.send.push_back(
        {dismissal(from, "the server has dropped this connection; connect again")});
  }
  if (is_client && envelope.get_status().demand_only()) lender_.on_queue_report(now, envelope);
  if (is_client && envelope.has_ask_weights())
    copies_.on_chunk(now, envelope.ask_weights().machine());
  if (is_client && envelope.has_append()) return open_jobs_.on_append(now, envelope, effects);
  if (is_client) return calls_.on_call(now, envelope, effects);
  on_node_message(now, envelope, effects);
}

void Server::on_node_message(Instant now, const pb::Envelope& envelope, Effects& effects) {
  const std::string& from = envelope.from().machine();
  if (open_jobs_.defer(envelope)) return;
  switch (envelope.body_case()) {
    case pb::Envelope::kHeartbeat:
      if (envelope.heartbeat().has_abilities())
        nodes_.set_abilities(from, envelope.heartbeat().abilities());
      if (envelope.heartbeat().has_usage()) nodes_.set_usage(from, envelope.heartbeat().usage());
      if (envelope.heartbeat().leaving()) on_leaving(now, from, effects);
      // Its Holding may have been lost, and it sends one only in reply to a PoolState.
      if (!loans_.is_known(from)) nodes_.mark_stale(from);
      return;
    case pb::Envelope::kPoolStateSeen:
      return nodes_.see(from, envelope.pool_state_seen().revision(),
                        envelope.pool_state_seen().takes_changes());
    case pb::Envelope::kHolding:
      return lender_.on_holding(now, from, envelope.holding(), effects);
    case pb::Envelope::kCaughtUp:
      return view_.on_caught_up(now, from, envelope.caught_up(), effects);
    case pb::Envelope::kCopyProgress:
      return view_.on_copy_progress(now, from, envelope.copy_progress());
    case pb::Envelope::kStoreState:
      return on_store_state(now, from, envelope.store_state(), effects);
    case pb::Envelope::kPinned:
      return calls_.on_pinned(now, from, envelope.pinned(), effects);
    case pb::Envelope::kRefusals:
      return on_refusals(now, from, envelope.refusals(), effects);
    case pb::Envelope::kSilentStore:
      if (envelope.from().role() == pb::ROLE_STORAGE) {
        return view_.on_silent_source(now, from, envelope.silent_store().machine(), effects);
      }
      return runs_.on_silent_store(now, from, envelope.silent_store(), effects);
    case pb::Envelope::kOvertaken:
      return runs_.on_overtaken(now, from, envelope.overtaken(), effects);
    case pb::Envelope::kCommitFrozen:
      return runs_.on_commit_frozen(now, from, envelope.commit_frozen(), effects);
    case pb::Envelope::kCommitItems:
      return runs_.on_commit_items(now, from, envelope.commit_items(), effects);
    case pb::Envelope::kCommitVotes:
      return runs_.on_commit_votes(now, from, envelope.commit_votes(), effects);
    case pb::Envelope::kCommitScores:
      return runs_.on_commit_scores(from, envelope.commit_scores(), effects);
    case pb::Envelope::kAppendedSeen:
      return open_jobs_.on_seen(from, envelope.appended_seen());
    case pb::Envelope::kReportCharge:
      return runs_.on_report_charge(now, from, envelope.report_charge(), effects);
    case pb::Envelope::kWantWorkers:
      return lender_.on_want(now, from, envelope.want_workers(), effects);
    case pb::Envelope::kJobProgress:
      return runs_.on_progress(now, from, envelope.job_progress(), effects);
    case pb::Envelope::kFinish:
      return runs_.on_finish(now, from, envelope.finish(), effects);
    default:
      return;
  }
}

void Server::on_stored(Instant now, const Stored& stored, Effects& effects) {
  effects.count(Count::What::kCommitOutcome, word_for(stored.outcome));
  const auto written = view_.settle(now, stored, effects);
  if (written == StorageView::Written::kNewView) mark_all_stale();
  if (written != StorageView::Written::kNotAView) return;
  if (coordinators_.settle(now, stored) || notices_.settle(now, stored) ||
      sightings_.settle(now, stored)) {
    return;
  }
  if (const auto settled = standings_.settle(now, stored, effects)) {
    return on_machine_stored(now, *settled, effects);
  }
  if (const auto settled = tokens_.settle(stored, effects)) {
    if (!settled->revoked.empty()) on_revoked(now, settled->revoked, effects);
    if (settled->grants_trust) loans_.forget_released();
    return;
  }
  if (const auto settled = revisions_.settle(now, stored, effects))
    return on_revised(now, *settled, effects);
  if (const auto settled = runs_.settle(now, stored, effects)) {
    if (settled->is_for_all) on_run_changed(settled->job);
    calls_.on_row_known(now, settled->job, effects);
  }
}

void Server::on_machine_stored(Instant now, const Standings::Settled& settled, Effects& effects) {
  if (settled.is_quarantined) on_quarantine(now, settled.machine, effects);
  if (settled.is_drained) begin_leaving(now, settled.machine, effects);
  if (settled.is_paused_or_resumed) lender_.on_pause_change(settled.machine);
  if (settled.is_trusted) loans_.forget_released();
  if (settled.is_removed) {
    let_go(now, settled.machine, standings_.may_be_here(settled.machine).error(), effects);
    mark_coordinators_stale();
  }
  if (settled.is_distrusted) {
    for (const std::string& id : jobs_.live()) lender_.tell(now, jobs_.at(id).row, effects);
  }
  if (settled.is_pardoned) {
    for (const std::string& id : jobs_.live()) loans_.tell_soon(id);
  }
  for (const auto& [from, report] : settled.waited) {
    runs_.on_report_charge(now, from, report, effects);
  }
}

void Server::on_revised(Instant now, const Revisions::Settled& settled, Effects& effects) {
  if (settled.drops_records) kept_.drop(settled.job);
  calls_.on_row_known(now, settled.job, effects);
}

void Server::on_clock_set(Instant now, int64_t now_ms) {
  const int64_t ahead_ms = now_ms - start_.unix_ms(now);
  start_.at_ms += ahead_ms;
  if (ahead_ms > 0) kept_.keep_longer(ahead_ms);
}

// It sets no timer, because a coordinator reports on each of its jobs twice a second.
void Server::advance_queue(Instant now, Effects& effects) {
  const bool is_due = std::ranges::any_of(jobs_.all(), [&](const auto& entry) {
    const JobTable::Job& job = entry.second;
    if (job.is_dormant) return false;
    return job.is_queued() ? now >= queue_due_ : job.row.run() > 0 && !job.is_admitted();
  });
  if (!is_due) return;
  queue_due_ = now + kQueueInterval;
  auto reasons = queued_jobs(situation());
  for (const std::string& id : jobs_.live()) {
    const JobTable::Job& job = jobs_.at(id);
    if (job.is_dormant || job.is_admitted() || !jobs_.set_queued(id, reasons[id])) continue;
    watchers_.tell(job.row, "", effects);
    const bool needs_mail = reasons[id].cause != Cause::kQueued;
    notices_.note_reason(now, start_.unix_ms(now), job.row, needs_mail ? job.row.reason() : "");
  }
}

// Like advance_queue(), it needs no timer.
void Server::update_places(Instant now, Effects& effects) {
  if (now < places_due_) return;
  places_due_ = now + kQueueInterval;
  const auto places = queue_places(situation());
  for (const std::string& id : jobs_.live()) {
    const auto place = places.find(id);
    if (jobs_.set_place(id, place == places.end() ? nullptr : &place->second))
      watchers_.tell_progress(jobs_.at(id).row, effects);
  }
}

// Last, when it is known what is written.
void Server::tell_by_mail(Instant now, Effects& effects) {
  const int64_t now_ms = start_.unix_ms(now);
  if (view_.view().number() > 0 && !start_.in_grace(now)) {
    const auto copies = static_cast<size_t>(view_.view().members_size());
    notices_.note_copies(now, now_ms, copies, options_.storage_nodes, effects);
  }
  notices_.note_tokens(now_ms, tokens_, effects);
  notices_.keep(now, now_ms, effects);
  Notices::add_to(effects.commits, standings_, nodes_, now_ms);
}

// ---- Who is there, and goes.

void Server::on_joined(Instant now, const NodeJoined& joined, Effects& effects) {
  const std::string& machine = joined.machine;
  const pb::RoleFlag flag = joined.hello.role_flag();
  Status may = tokens_.may_be_here(joined.holder);
  if (may) may = standings_.may_be_here(machine);
  if (!may) {
    effects.warn("machine " + short_id(machine) + " is refused: " + may.error().message,
                 {.machine = machine});
    return send_away(now, machine, may.error(), effects);
  }
  const bool known_flag = flag > pb::ROLE_FLAG_UNSPECIFIED && flag <= pb::ROLE_FLAG_COORDINATOR;
  const bool coordinates = flag == pb::ROLE_FLAG_COORDINATOR;
  const uint32_t oldest =
      coordinates ? wire::kRelease : std::max(wire::kRelease - 1, options_.min_release);
  // The first release sends no number.
  const Status fits =
      wire::check_release(std::max(joined.hello.release(), 1u), oldest, wire::kRelease);
  const bool is_certified = joined.holder.role() == pb::POOL_ROLE_COORDINATOR;
  // Whoever was here as a worker is new all the same. Asked before it is admitted.
  const bool comes_back = start_.in_grace(now) && coordinators_.knows(machine);
  const std::string why =
      !fits          ? fits.error().message
      : !known_flag  ? "this server does not know the node's role; upgrade the server"
      : !coordinates ? ""
      : is_certified ? coordinators_.admit(machine, nodes_.coordinators(), effects)
                     : coordinators_.refuse(machine, effects);
  if (!why.empty()) {
    if (fits || nodes_.refuse(now, machine, joined.hello, why))
      effects.warn("machine " + short_id(machine) + " is refused: " + why, {.machine = machine});
    return effects.send.push_back({dismissal(machine, why)});
  }
  if (nodes_.contains(machine)) on_left(now, machine, "it connected again", effects);
  if (coordinates) {
    calls_.on_coordinator_back(machine, effects);
    runs_.on_coordinator_back(machine, joined.hello.instance());
  }
  nodes_.join(now, machine, joined.hello, joined.holder);
  if (coordinates && is_certified) mark_coordinators_stale();
  notices_.note_joined(now, start_.unix_ms(now), machine, coordinates, comes_back, effects);
  sightings_.note_joined(start_.unix_ms(now), machine, joined.holder,
                         joined.hello.hardware().host());
  view_.note_back(now, machine);
  loans_.join(machine, !may_compute(situation(), machine, *nodes_.find(machine)));
  const std::string& host = joined.hello.hardware().host();
  effects.note((coordinates ? "coordinator " : "worker ") + short_id(machine) + " joined" +
                   (host.empty() ? "" : " from " + host),
               {.machine = machine});
}

void Server::on_left(Instant now, const std::string& machine, const std::string& why,
                     Effects& effects) {
  const bool was_leaving = nodes_.leaving().contains(machine);
  const auto node = nodes_.leave(machine);
  if (!node) return;
  const bool as_told =
      was_leaving || is_sent_away(standings_, machine) || !tokens_.may_be_here(node->holder);
  notices_.note_left(now, start_.unix_ms(now), machine, *node, as_told);
  sightings_.note_left(start_.unix_ms(now), machine, /*is_lost=*/!as_told);
  if (was_leaving) {
    effects.note("machine " + short_id(machine) + " has left", {.machine = machine});
  } else {
    effects.warn((view_.contains(machine) ? "storage node " : "machine ") + short_id(machine) +
                     " is gone: " + why,
                 {.machine = machine});
    view_.note_gone(machine, node->heard);
  }
  if (const std::string id = loans_.leave(now, machine); !id.empty()) {
    reasons_.note_event(jobs_.at(id).row, machine, "lost while working: " + why,
                        start_.unix_ms(now), effects);
    lender_.note_lost(id);
  }
  runs_.on_coordinator_lost(now, machine, node->hello.instance(), why, effects);
  const bool coordinated = node->hello.role_flag() == pb::ROLE_FLAG_COORDINATOR;
  if (coordinated) calls_.on_coordinator_lost(machine, effects);
}

// It says so with each heartbeat, and hears each time whether it may: what it hears can be lost.
void Server::on_leaving(Instant now, const std::string& machine, Effects& effects) {
  if (nodes_.note_leaving(machine)) {
    begin_leaving(now, machine, effects);
    // This server may end before the line does, and the next one is not to miss it.
    sightings_.note_left(start_.unix_ms(now), machine);
  }
  // Whoever could take a store's place may be on his way back yet.
  const bool may_be_replaced =
      start_.in_grace(now) && view_.contains(machine) && !sightings_.missing().empty();
  if (may_be_replaced || !holds_nothing(now, machine)) return;
  pb::Envelope beat = envelope_to(address(pb::ROLE_UNSPECIFIED, machine));
  beat.mutable_heartbeat()->set_may_leave(true);
  effects.send.push_back({std::move(beat)});
}

// It is given nothing new. Whoever it works for is told.
void Server::begin_leaving(Instant now, const std::string& machine, Effects& effects) {
  effects.note("machine " + short_id(machine) + " is leaving", {.machine = machine});
  loans_.note_change();
  lender_.tell_borrower(now, machine, effects);
}

bool Server::holds_nothing(Instant now, const std::string& machine) {
  if (!nodes_.contains(machine)) {
    return !view_.contains(machine) && !loans_.may_go_on(now, machine);
  }
  return loans_.is_known(machine) && loans_.job_of(machine).empty() &&
         view_.may_leave(now, machine);
}

// Not while it is not known yet who is there, and could take its place.
void Server::end_drains(Instant now, Effects& effects) {
  if (start_.in_grace(now)) return;
  for (const std::string& machine : standings_.draining()) {
    if (!holds_nothing(now, machine)) continue;
    standings_.end_drain(now, machine, start_.unix_ms(now), effects);
  }
}

// Whom it let in is in no more.
void Server::on_revoked(Instant now, const std::string& token, Effects& effects) {
  const std::string why = "its token was revoked";
  calls_.on_revoked(token, why, effects);
  std::vector<std::string> machines;
  for (const auto& [machine, node] : nodes_.all()) {
    if (node.holder.token() == token) machines.push_back(machine);
  }
  for (const std::string& machine : machines)
    let_go(now, machine, {Code::kPermission, why}, effects);
  // One that is away may have come by it.
  if (!options_.insecure) coordinators_.forget_away(nodes_.coordinators(), effects);
  mark_coordinators_stale();
}

void Server::let_go(Instant now, const std::string& machine, const Error& why, Effects& effects) {
  coordinators_.forget(machine, effects);
  send_away(now, machine, why, effects);
}

// For good.
void Server::send_away(Instant now, const std::string& machine, const Error& why,
                       Effects& effects) {
  pb::Envelope refusal = dismissal(machine, why.message, true);
  refusal.mutable_refused()->set_cause(to_string(why.cause));
  effects.send.push_back({std::move(refusal)});
  on_left(now, machine, why.message, effects);
}

// ---- How they behave.

// One that can be written again is taken again; if it cannot once more, after a while, and longer
// each time: every change of the view costs everybody something.
void Server::on_store_state(Instant now, const std::string& machine, const pb::StoreState& state,
                            Effects& effects) {
  if (state.holds_records() && nodes_.note_holds_records(machine)) nodes_.mark_stale(machine);
  if (!nodes_.note_store(machine, state)) return;
  nodes_.mark_stale(machine);
  if (!state.problem().empty()) {
    effects.warn("machine " + short_id(machine) + " cannot store: " + state.problem(),
                 {.machine = machine});
    standings_.mutable_store(machine).note_store_problem(now, state.problem());
  }
}

// Seen by this server itself, on the node's own line.
void Server::on_misspoken(Instant now, const Misspoken& said, Effects& effects) {
  if (!nodes_.contains(said.machine)) return;
  standings_.note_refusal(now, said.machine, said.what, said.times, effects);
  if (nodes_.coordinators().contains(said.machine)) return;
  if (standings_.is_too_much(now, said.machine, said.times)) {
    banish(now, said.machine, said.what, effects);
  }
}

// What others say they had to refuse is told to whoever asks, and held against nobody.
void Server::on_refusals(Instant now, const std::string& from, const pb::Refusals& refusals,
                         Effects& effects) {
  for (const pb::Refusal& refusal : refusals.refusals()) {
    if (!nodes_.contains(refusal.machine())) continue;
    standings_.note_refusal(now, refusal.machine(),
                            refusal.what() + ", reported by " + short_id(from), refusal.times(),
                            effects);
  }
}

// Its line is cut, and it is lent no more, nor does it store, until it is pardoned.
void Server::banish(Instant now, const std::string& machine, const std::string& what,
                    Effects& effects) {
  standings_.banish(machine, what, effects);
  effects.send.push_back(
      {dismissal(machine, "10 messages were refused in a minute, most recently: " + what)});
  on_left(now, machine, "it sent unauthorized messages: " + what, effects);
}

// Whoever it is lent to loses it, and no vote of it counts on what is open.
void Server::on_quarantine(Instant now, const std::string& machine, Effects& effects) {
  if (const JobTable::Job* job = jobs_.find(loans_.take_back(machine)))
    reasons_.note_event(job->row, machine, "quarantined", start_.unix_ms(now), effects);
  if (nodes_.contains(machine)) nodes_.mark_stale(machine);
}

// ---- What they are told.

// A node's time has come: it has been silent, or has not seen its PoolState. Asked at ticks: by
// then all is heard that had come.
void Server::watch_nodes(Instant now, Effects& effects) {
  size_t told = 0;
  while (const auto due = nodes_.first_due(now)) {
    const std::string& machine = due->first;
    if (due->second == Nodes::Due::kHasNotSeen) {
      if (++told > kMostTold) return effects.wake_by(now + milliseconds(1));
      send_pool_state(now, machine, Nodes::Occasion::kAgain, effects);
      continue;
    }
    effects.send.push_back({dismissal(machine, "nothing was received for 8 s; connect again")});
    on_left(now, machine, "nothing was received for 8 s", effects);
  }
}

// In a large pool some now, and the others at ticks: between them all that has come is heard.
void Server::send_to_stale(Instant now, bool is_tick, Effects& effects) {
  for (const std::string& machine : nodes_.take_stale(kMostTold, is_tick)) {
    send_pool_state(now, machine, Nodes::Occasion::kNews, effects);
  }
  if (nodes_.has_stale()) effects.wake_by(now + milliseconds(1));
}

void Server::send_pool_state(Instant now, const std::string& machine, Nodes::Occasion occasion,
                             Effects& effects) {
  const bool with_kept = lists_kept_to(situation(), machine);
  const auto changed = list_changes_.since(nodes_.confirmed_lists(machine, with_kept), with_kept);
  pb::PoolState state =
      pool_state(situation(), coordinators_.row(), machine, start_.unix_ms(now), changed);
  nodes_.send_state(now, machine, std::move(state), occasion, effects);
}

// The run has begun, has a new coordinator, or has ended. Any worker may still have answers or
// weights of a run that ends. Of the rest, an idle worker learns with its next state.
void Server::on_run_changed(const std::string& job) {
  list_changes_.note_live(job, nodes_.next_revision());
  if (!jobs_.live().contains(job)) return mark_all_stale();
  for (const std::string& machine : loans_.lent(job)) nodes_.mark_stale(machine);
  for (const std::string& machine : view_.machines()) nodes_.mark_stale(machine);
  mark_coordinators_stale();
}

// Storage nodes must delete the records of removed runs.
void Server::note_removed_runs() {
  const std::vector<std::string> removed = kept_.take_removed();
  if (removed.empty()) return;
  for (const std::string& job : removed) list_changes_.note_kept(job, nodes_.next_revision());
  for (const auto& [machine, node] : nodes_.all()) {
    if (lists_kept_to(situation(), machine)) nodes_.mark_stale(machine);
  }
}

// First those without whom nothing goes on.
void Server::mark_all_stale() {
  nodes_.mark_all_stale();
  for (const std::string& machine : view_.machines()) nodes_.mark_stale(machine);
  mark_coordinators_stale();
}

// Whose seals count.
void Server::mark_coordinators_stale() {
  for (const std::string& machine : nodes_.coordinators()) nodes_.mark_stale(machine);
}

}  // namespace muster::roles::server
