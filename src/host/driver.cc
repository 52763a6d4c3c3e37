#include "host/driver.h"

#include <iterator>

#include "base/overloaded.h"
#include "wire/authority.h"
#include "wire/bounds.h"
#include "wire/envelope.h"

namespace muster::host {

using roles::Event;

Driver::Driver(std::string machine, const Ports& ports)
    : machine_(std::move(machine)), ports_(ports), fragments_(ports.net) {}

void Driver::add_role(pb::Role name, std::unique_ptr<roles::Role> role) {
  roles_[name].role = std::move(role);
}

void Driver::deliver(Instant now, pb::Role role, Event event) {
  notice_pause(now);
  watch_line(now, event);
  queue_.push_back({role, std::move(event)});
  drain(now);
}

void Driver::receive(Instant now, pb::Envelope envelope) {
  notice_pause(now);
  if (envelope.has_heartbeat() && envelope.to().role() == pb::ROLE_UNSPECIFIED) {
    return take_heartbeat(envelope.heartbeat());
  }
  if (!wire::may_say(envelope.from().role(), envelope.to().role(), envelope.body_case())) return;
  if (envelope.has_pool_state()) {
    take_pool_state(std::move(envelope));
  } else if (envelope.has_fragment() || envelope.has_fragments_received()) {
    take_fragment(now, envelope);
  } else {
    route_local(std::move(envelope));
  }
  drain(now);
}

void Driver::take_fragment(Instant now, const pb::Envelope& envelope) {
  if (!roles_.contains(envelope.to().role())) return;
  auto message = envelope.has_fragment() ? fragments_.on_fragment(now, envelope)
                                         : fragments_.on_received(now, envelope);
  if (message) return route_local(*std::move(message));
  if (envelope.to().role() != pb::ROLE_SERVER) return;
  // On a slow connection, the sender's own heartbeat waits behind its fragments.
  pb::Envelope heartbeat = wire::envelope_to_server();
  *heartbeat.mutable_from() = envelope.from();
  heartbeat.mutable_heartbeat();
  route_local(std::move(heartbeat));
}

void Driver::tick(Instant now) {
  notice_pause(now);
  beat(now);
  fragments_.tick(now);
  for (auto& [name, hosted] : roles_) {
    if (!hosted.wake_at || *hosted.wake_at > now) continue;
    hosted.wake_at.reset();
    queue_.push_back({name, roles::Tick{}});
  }
  drain(now);
}

std::optional<Instant> Driver::wake_at() const {
  std::optional<Instant> earliest = fragments_.wake_at();
  if (line_up_ && (!earliest || beat_due_ < *earliest)) earliest = beat_due_;
  for (const auto& [name, hosted] : roles_) {
    if (hosted.wake_at && (!earliest || *hosted.wake_at < *earliest)) earliest = hosted.wake_at;
  }
  return earliest;
}

size_t Driver::pending() const {
  size_t count = fragments_.pending();
  for (const auto& [name, hosted] : roles_) count += hosted.role->pending() + hosted.waiting.size();
  return count;
}

Measures Driver::measure() const {
  Measures measures = counted_;
  for (const auto& [name, hosted] : roles_) {
    measures.roles.insert(name);
    hosted.role->measure(measures.gauges);
  }
  return measures;
}

void Driver::drain(Instant now) {
  while (!queue_.empty()) {
    const Pending pending = std::move(queue_.front());
    queue_.pop_front();
    step(now, pending);
  }
}

void Driver::step(Instant now, const Pending& pending) {
  auto found = roles_.find(pending.role);
  if (found == roles_.end()) return;
  Hosted& hosted = found->second;
  if (const auto* stored = std::get_if<roles::Stored>(&pending.event))
    release(now, hosted, *stored);
  step_role(now, pending, hosted);
  if (checks_) hosted.role->check();
}

// No message ends a process.
void Driver::step_role(Instant now, const Pending& pending, Hosted& hosted) {
  try {
    execute(now, pending.role, hosted, hosted.role->step(now, pending.event));
  } catch (const std::exception& error) {
    ports_.console->note(
        pending.role,
        {roles::Note::Level::kWarning,
         std::string("an event was dropped; please report this bug: ") + error.what()});
  }
}

// What waited for the write leaves when it is durable, and is dropped when it may not be.
void Driver::release(Instant now, Hosted& hosted, const roles::Stored& stored) {
  auto waiting = hosted.waiting.extract(stored.id);
  if (waiting.empty() || stored.outcome != roles::Outcome::kDone) return;
  for (pb::Envelope& envelope : waiting.mapped()) send(now, std::move(envelope));
}

void Driver::execute(Instant now, pb::Role name, Hosted& hosted, roles::Effects effects) {
  for (const auto& note : effects.notes) ports_.console->note(name, note);
  for (auto& count : effects.counts) ++counted_.counts[{count.what, std::move(count.of)}];
  for (const Duration took : effects.acknowledged) counted_.acknowledged.add(took);
  for (auto& out : effects.send) {
    auto* from = out.envelope.mutable_from();
    from->set_role(name);
    from->set_machine(machine_);
    wire::fit_texts(out.envelope);
    if (out.after != 0) {
      hosted.waiting[out.after].push_back(std::move(out.envelope));
    } else {
      send(now, std::move(out.envelope));
    }
  }
  for (auto& commit : effects.commits) ports_.database->commit(name, std::move(commit));
  for (auto& write : effects.writes) ports_.records->write(name, std::move(write));
  for (const auto& command : effects.run) execute(name, command);
  if (effects.wake_at && (!hosted.wake_at || *effects.wake_at < *hosted.wake_at)) {
    hosted.wake_at = effects.wake_at;
  }
}

void Driver::execute(pb::Role name, const roles::Command& command) {
  std::visit(
      overloaded{
          [&](const roles::PinModel& pin) { ports_.hub->pin(name, pin); },
          [&](const roles::FreezeRequests& freeze) { ports_.compute->freeze(name, freeze); },
          [&](const roles::ReadAppended& read) { ports_.compute->read_appended(name, read); },
          [&](const roles::Evaluate& work) { ports_.compute->evaluate(name, work); },
          [&](const roles::LoadModel& load) { ports_.engine->load(name, load); },
          [&](const roles::UnloadModel& unload) { ports_.engine->unload(unload.model); },
          [&](const roles::SpillTexts& texts) { ports_.compute->spill(texts); },
          [&](const roles::PrefetchModel& next) {
            if (ports_.prefetcher != nullptr) ports_.prefetcher->prefetch(next.model);
          },
          [&](const roles::ScoreItems& items) { ports_.engine->score(name, items); },
          [&](const roles::StopScoring& stop) { ports_.engine->stop_scoring(stop); },
          [&](const roles::ReadRecords& read) { ports_.records->read(name, read); },
          [&](const roles::ReadDigests& read) { ports_.records->read_digests(name, read); },
          [&](const roles::FindJobs& find) { ports_.database->find(name, find); },
          [&](const roles::TakeMails& take) { ports_.mails->take(name, take); },
          [&](const roles::SettleMails& settle) { ports_.mails->settle(name, settle); },
          [&](const roles::SendMail& mail) { ports_.smtp->send(name, mail); },
      },
      command);
}

void Driver::send(Instant now, pb::Envelope envelope) {
  const pb::Address& to = envelope.to();
  // A storage node measures its link with messages to itself (roles/storage/peer_replies.h).
  const bool is_echo = to.role() == pb::ROLE_STORAGE && envelope.from().role() == to.role();
  const bool here = to.machine() == machine_ && roles_.contains(to.role()) && !is_echo;
  here ? route_local(std::move(envelope)) : fragments_.send(now, std::move(envelope));
}

void Driver::route_local(pb::Envelope envelope) {
  const pb::Role to = envelope.to().role();
  if (to != pb::ROLE_UNSPECIFIED) {
    queue_.push_back({to, roles::Received{std::move(envelope)}});
    return;
  }
  if (roles_.empty()) return;
  const auto last = std::prev(roles_.end());
  for (auto it = roles_.begin(); it != last; ++it) {
    queue_.push_back({it->first, roles::Received{envelope}});
  }
  queue_.push_back({last->first, roles::Received{std::move(envelope)}});
}

// The server repeats a state until it is confirmed. The roles always get the whole lists of runs.
void Driver::take_pool_state(pb::Envelope envelope) {
  using Outcome = wire::RunLists::Outcome;
  if (roles_.empty()) return;
  const Outcome outcome = run_lists_.complete(*envelope.mutable_pool_state());
  const bool has_lists = outcome != Outcome::kLacksBase;
  pb::Envelope seen = wire::pool_state_seen(has_lists ? envelope.pool_state().revision() : 0);
  seen.mutable_pool_state_seen()->set_takes_changes(has_lists);
  seen.mutable_from()->set_role(roles_.begin()->first);
  seen.mutable_from()->set_machine(machine_);
  ports_.net->send(std::move(seen));
  if (outcome == Outcome::kWhole) route_local(std::move(envelope));
}

void Driver::watch_line(Instant now, const Event& event) {
  if (const auto* joined = std::get_if<roles::NodeJoined>(&event))
    fragments_.forget(joined->machine);
  if (const auto* left = std::get_if<roles::NodeLeft>(&event)) fragments_.forget(left->machine);
  if (std::holds_alternative<roles::LineDown>(event)) {
    fragments_.clear();
    line_up_ = false;
    if (may_leave_) std::exchange(may_leave_, nullptr)();
  }
  if (!std::holds_alternative<roles::LineUp>(event)) return;
  line_up_ = true;
  run_lists_ = {};  // Another server may count its revisions from a lower number.
  sent_abilities_.reset();
  has_sent_usage_ = false;
  beat_due_ = now + roles::kHeartbeatEvery;
}

// Late for its own wake-up: whatever the peers said meanwhile is still queued somewhere, so nobody
// has been silent yet.
void Driver::notice_pause(Instant now) {
  const auto due = wake_at();
  if (!due || now - *due < roles::kPauseNoticed) return;
  beat_due_ = now;
  fragments_.tick(now);
  for (auto& [name, hosted] : roles_) {
    if (hosted.wake_at) hosted.wake_at = std::max(*hosted.wake_at, now);
    queue_.push_back({name, roles::Resumed{}});
  }
}

void Driver::beat(Instant now) {
  if (!line_up_ || beat_due_ > now) return;
  beat_due_ = now + roles::kHeartbeatEvery;
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_heartbeat()->set_leaving(static_cast<bool>(may_leave_));
  const auto abilities = ports_.engine != nullptr ? ports_.engine->changed_abilities() : nullptr;
  if (abilities && std::exchange(sent_abilities_, abilities) != abilities) {
    *envelope.mutable_heartbeat()->mutable_abilities() = *abilities;
  }
  if (usage_ && !std::exchange(has_sent_usage_, true))
    *envelope.mutable_heartbeat()->mutable_usage() = *usage_;
  ports_.net->send(std::move(envelope));
}

void Driver::report_usage(const pb::MachineUsage& usage) {
  if (usage_ && usage_->SerializeAsString() == usage.SerializeAsString()) return;
  usage_ = usage;
  has_sent_usage_ = false;
}

void Driver::leave(Instant now, std::function<void()> may_leave) {
  if (!line_up_) return may_leave();
  may_leave_ = std::move(may_leave);
  beat_due_ = now;
  beat(now);
}

void Driver::take_heartbeat(const pb::Heartbeat& heartbeat) {
  if (heartbeat.may_leave() && may_leave_) std::exchange(may_leave_, nullptr)();
}

}  // namespace muster::host
