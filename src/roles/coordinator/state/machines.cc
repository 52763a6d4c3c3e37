#include "roles/coordinator/state/machines.h"

#include <algorithm>

#include "base/check.h"
#include "base/probe.h"
#include "base/rng.h"
#include "wire/envelope.h"
#include "wire/owner.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kRetryAfter = seconds(2);  // Doubled by each further failure in a row.
constexpr Duration kLongestRetry = seconds(30);
constexpr Duration kAskAgainAfter = seconds(10);  // Whoever could not have the model ready.
constexpr Duration kFruitlessWait = seconds(30);
constexpr int kMostFruitless = 3;  // Leases in a row that came to nothing.
constexpr size_t kMostBarren = 3;  // Machines in a row; then it is not the machines.

}  // namespace

std::vector<std::string> Machines::arrive(Instant now, const pb::Lend& lend, Effects& effects) {
  std::vector<std::string> arrived;
  bool has_new_owner = false;
  for (const pb::Loan& loan : lend.loans()) {
    const std::string& name = loan.machine();
    const bool is_new = lent_.try_emplace(name).second;
    Known& known = known_[name];
    // The operator can change a machine's trust, and so its owner, during a job. A borrowed worker
    // can return on another host.
    const std::string owner = owner_of(name, loan.owner());
    if (known.owner.empty() || trust.is_vouched_for(name) != loan.trusted() ||
        (loan.trusted() && known.owner != owner)) {
      known.owner = owner;
      has_new_owner = true;
    }
    trust.note_loan(loan, known.owner);
    known.is_outclassed = loan.has_abler_peer();
    if (!is_new) continue;
    speeds.arrive(name, known.failed_leases == 0 ? loan.assumed_speed() : 0);
    arrived.push_back(name);
    if (backoffs_.waits(now, name)) hold_back(name, effects);  // Back before its time.
  }
  if (has_new_owner) rank_classes();
  return arrived;
}

void Machines::rank_classes() {
  const bool has_one_owner = std::ranges::all_of(known_, [this](const auto& entry) {
    return entry.second.owner == known_.begin()->second.owner;
  });
  std::map<std::string_view, std::set<std::string_view>> voices;
  established_.clear();
  for (const auto& [name, known] : known_) {
    if (known.numeric_class.empty()) continue;
    auto& of_class = voices[known.numeric_class];
    of_class.insert(has_one_owner ? name : known.owner);
    if (of_class.size() > 1 || trust.is_vouched_for(name)) established_.insert(known.numeric_class);
  }
  const auto first = std::ranges::max_element(
      established_, {}, [&](const std::string& name) { return voices.at(name).size(); });
  first_class_ = first == established_.end() ? "" : *first;
}

std::vector<std::string> Machines::leaving(const pb::Lend& lend) const {
  std::set<std::string_view> staying;
  for (const pb::Loan& loan : lend.loans()) staying.insert(loan.machine());
  std::vector<std::string> names;
  for (const auto& [name, machine] : lent_) {
    if (!staying.contains(name)) names.push_back(name);
  }
  return names;
}

void Machines::leave(const std::string& name) {
  ++changes_;
  lent_.erase(name);
  speeds.leave(name);
}

void Machines::on_preparing(Instant now, const std::string& name, const std::string& what,
                            Cause cause) {
  note_reply(now, name);
  const auto found = lent_.find(name);
  if (found == lent_.end() || what.empty()) return;
  found->second.preparing_at = now;
  found->second.preparing_cause = cause;
  if (std::exchange(found->second.preparing, what) == what) return;
  load_times_.note_step(now, name);
}

// Only the first reply is timed, because later ones cannot be told from reports of progress.
void Machines::note_reply(Instant now, const std::string& name) {
  const auto found = lent_.find(name);
  if (found == lent_.end()) return;
  Lent& machine = found->second;
  if (machine.asked_at && !machine.round_trip) machine.round_trip = now - *machine.asked_at;
}

void Machines::on_ready(const std::string& name, const std::string& numeric_class) {
  const auto found = lent_.find(name);
  if (found == lent_.end()) return;
  ++changes_;
  found->second.ready = true;
  found->second.unable.clear();
  load_times_.on_ready(name);
  if (std::exchange(known_.at(name).numeric_class, numeric_class) != numeric_class) rank_classes();
  // Who gave nothing back for its leases is believed when it has answered one.
  const auto before = backoffs_.all().find(name);
  if (before != backoffs_.all().end() && before->second.why.code != Code::kFailed) {
    backoffs_.remove(name);
  }
}

bool Machines::note_engines(const std::string& name, uint32_t engines,
                            const std::string& fallback) {
  speeds.note_engines(name, engines);
  return !fallback.empty() && std::exchange(known_.at(name).fallback, fallback) != fallback;
}

bool Machines::hear_note(const std::string& name, const std::string& note) {
  Known& known = known_.at(name);
  if (note.empty() || !known.note.empty()) return false;
  const bool is_news = std::none_of(known_.begin(), known_.end(),
                                    [&](const auto& entry) { return entry.second.note == note; });
  known.note = note;
  return is_news;
}

// A machine that has given all its votes is no longer lent, so earlier ones count.
bool Machines::has_enough_voters() const {
  const auto voters = std::ranges::count_if(known_, [this](const auto& entry) {
    const Known& known = entry.second;
    return !known.numeric_class.empty() && !load_times_.is_loading(entry.first) &&
           !backoffs_.has(entry.first);
  });
  return static_cast<size_t>(voters) >= votes_;
}

std::vector<std::string> Machines::late(Instant now) const {
  std::vector<std::string> names;
  for (const auto& [name, machine] : lent_) {
    if (load_times_.is_late(now, name)) names.push_back(name);
  }
  return names;
}

std::vector<std::string> Machines::overdue(Instant now) {
  std::vector<std::string> names;
  for (const auto& [name, machine] : lent_) {
    if (machine.ready || !machine.prepare.is_due(now)) continue;
    // Counting the voters costs a pass over the machines, and matters only for a late one.
    const bool is_spare = load_times_.is_late(now, name) && has_enough_voters();
    if (load_times_.watch(now, name, is_spare)) names.push_back(name);
  }
  return names;
}

void Machines::send_due(Instant now, const pb::JobKey& key, Effects& effects) {
  for (auto& [name, machine] : lent_) {
    if (machine.ready || !machine.prepare.begin(now, effects)) continue;
    machine.asked_at = now;
    pb::Envelope ask = envelope_to(address(pb::ROLE_WORKER, name));
    *ask.mutable_prepare()->mutable_key() = key;
    effects.send.push_back({std::move(ask)});
  }
}

void Machines::give_back(Instant now, const std::string& name, const Error& why, Effects& effects) {
  MUSTER_PROBE("a machine that cannot serve is given back");
  backoffs_.add(now, name, why, why.code == Code::kFailed ? kFruitlessWait : kAskAgainAfter);
  hold_back(name, effects);
}

// It is asked again when its time has come, though it be lent before.
void Machines::hold_back(const std::string& name, Effects& effects) {
  const auto machine = lent_.find(name);
  if (machine == lent_.end()) return;
  ++changes_;
  const Backoffs::Entry& entry = backoffs_.all().at(name);
  machine->second.unable = entry.why.message;
  machine->second.unable_cause = entry.why.cause;
  machine->second.ready = false;
  machine->second.prepare.put_off(entry.until);
  effects.wake_by(entry.until);
}

void Machines::on_served(const std::string& name) {
  barren_.clear();
  if (const auto known = known_.find(name); known != known_.end()) {
    known->second.fruitless = 0;
    known->second.failed_items.clear();
  }
  if (!backoffs_.has(name)) return;
  backoffs_.remove(name);
  const auto machine = lent_.find(name);
  if (machine == lent_.end()) return;
  machine->second.unable.clear();
  machine->second.prepare.hurry();
}

bool Machines::note_fruitless(const std::string& name) {
  return ++known_.at(name).fruitless >= kMostFruitless || backoffs_.has(name);
}

bool Machines::note_barren(const std::string& name) {
  barren_.insert(name);
  if (barren_.size() < kMostBarren) return false;
  barren_.clear();
  return true;
}

void Machines::note_hopeless(const std::string& name) {
  known_.at(name).fruitless = kMostFruitless;
}

void Machines::ask_again(const std::string& name) {
  ++changes_;
  lent_.at(name).ready = false;
}

void Machines::back_off(Instant now, const std::string& name) {
  ++changes_;
  Lent& machine = lent_.at(name);
  const int doublings = std::min(machine.failures++, 4);
  const Duration pause = std::min(kLongestRetry, kRetryAfter * (1 << doublings));
  Rng jitter = Rng(epoch_).fork(name + std::to_string(machine.failures));
  machine.not_before = now + pause + pause / 4 * static_cast<int64_t>(jitter.below(100)) / 100;
  speeds.forget_speed(name);  // One item next.
  ++known_.at(name).failed_leases;
}

void Machines::forget_failures(const std::string& name) { lent_.at(name).failures = 0; }

void Machines::excuse_failure(const std::string& name, uint32_t item) {
  const auto machine = lent_.find(name);
  if (machine == lent_.end() || known_.at(name).failed_items.erase(item) == 0) return;
  ++changes_;
  machine->second.failures = 0;
  machine->second.not_before = {};
}

void Machines::note_last_item(const std::string& name, uint32_t item) {
  if (const auto found = lent_.find(name); found != lent_.end()) found->second.last_item = item;
}

void Machines::note_speed(const std::string& name, size_t bytes, Duration elapsed) {
  speeds.note_speed(name, bytes, elapsed);
  if (lent_.contains(name) && elapsed > Duration()) forget_failures(name);
}

void Machines::note_text(const std::string& name, const MachineSpeeds::AnsweredText& text) {
  speeds.note_text(name, text);
  if (lent_.contains(name)) forget_failures(name);
}

const Machines::Lent* Machines::find(const std::string& name) const {
  const auto found = lent_.find(name);
  return found == lent_.end() ? nullptr : &found->second;
}

const std::string* Machines::owner(const std::string& name) const {
  const auto found = known_.find(name);
  return found == known_.end() ? nullptr : &found->second.owner;
}

const std::string* Machines::class_of(const std::string& name) const {
  const auto found = known_.find(name);
  const bool was_ready = found != known_.end() && !found->second.numeric_class.empty();
  return was_ready ? &found->second.numeric_class : nullptr;
}

bool Machines::any_was_ready() const {
  return std::any_of(known_.begin(), known_.end(),
                     [](const auto& entry) { return !entry.second.numeric_class.empty(); });
}

bool Machines::may_work(const std::string& name) const {
  const Lent* machine = find(name);
  return machine != nullptr && machine->ready && machine->unable.empty() &&
         !supply.is_retiring(name);
}

bool Machines::may_serve(const std::string& name) const {
  const Lent* machine = find(name);
  return machine != nullptr && machine->unable.empty() && !backoffs_.has(name);
}

bool Machines::has_claim(const std::string& name) const {
  return may_serve(name) && known_.at(name).fruitless == 0;
}

bool Machines::is_reliable(const std::string& name) const {
  return has_claim(name) && find(name)->failures == 0;
}

bool Machines::is_ready_soon(const std::string& name, Instant now) const {
  const Known& known = known_.at(name);
  return may_serve(name) && !find(name)->ready && known.failed_leases == 0 &&
         !load_times_.loads_long(now, name);
}

size_t Machines::loading_long(Instant now) const {
  return static_cast<size_t>(std::count_if(lent_.begin(), lent_.end(), [&](const auto& entry) {
    return load_times_.loads_long(now, entry.first);
  }));
}

void Machines::check() const {
  MUSTER_CHECK(speeds.lent().size() == lent_.size());
  for (const auto& [name, machine] : lent_) {
    MUSTER_CHECK(known_.contains(name) && speeds.lent().contains(name));
    MUSTER_CHECK(!machine.ready || (machine.unable.empty() && class_of(name) != nullptr));
  }
}

}  // namespace muster::roles::coordinator
