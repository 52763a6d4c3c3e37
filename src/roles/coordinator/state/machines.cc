#include "roles/coordinator/state/machines.h"

#include <algorithm>

#include "base/check.h"
#include "base/probe.h"
#include "base/rng.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/generation_limits.h"
#include "wire/owner.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kRetryAfter = seconds(2);  // Doubled by each further failure in a row.
constexpr Duration kLongestRetry = seconds(30);
constexpr Duration kAskAgainAfter = seconds(10);  // Whoever could not have the model ready.
constexpr Duration kFruitlessWait = seconds(30);
constexpr int kMostFruitless = 3;  // Leases in a row that came to nothing.
constexpr size_t kMostBarren = 3;  // Machines in a row; then it is not the machines.
constexpr Duration kBaseLoadTime = seconds(1800), kLongestStep = seconds(120);
constexpr uint64_t kUsualLoadBytesPerSecond = 20'000'000, kMinLoadBytesPerSecond = 1'000'000;
// Away for so long, a machine is asked to have the model ready as for the first time.
constexpr Duration kAnew = seconds(10);
constexpr Duration kLoadsLong = seconds(60);
constexpr Duration kLongestItem = seconds(600);  // For a machine that was not measured yet.
constexpr Duration kLeastTime = seconds(60);     // For a lease, however short it should take.
constexpr double kSlower = 4;
constexpr double kPatienceFactor = 5;  // Times what it should take.

}  // namespace

void Machines::set_researcher(const std::string& researcher) {
  researcher_ = owner_of("", researcher);
}

bool Machines::hear(const pb::Lend& lend) {
  if (lend.revision() < revision_) return false;
  ++changes_;
  revision_ = lend.revision();
  heard_ = true;
  elsewhere_ = lend.elsewhere();
  is_grouped_ = lend.is_grouped();
  nobody_can_ = lend.nobody_can();
  retiring_ = {lend.retiring().begin(), lend.retiring().end()};
  return true;
}

void Machines::expect_others(Instant until) { others_until_ = until; }

void Machines::on_line(Instant now, bool up) {
  line_up_ = up;
  if (!up) return;
  expect_others(now + kServerGrace);
  revision_ = 0;
}

std::vector<std::string> Machines::arrive(Instant now, const pb::Lend& lend, Effects& effects) {
  std::vector<std::string> arrived;
  for (const pb::Loan& loan : lend.loans()) {
    const std::string& name = loan.machine();
    const bool is_new = lent_.try_emplace(name).second;
    Known& known = known_[name];
    // The operator can change a machine's trust, and so its owner, during a job.
    if (known.owner.empty() || known.is_vouched_for != loan.trusted())
      known.owner = owner_of(name, loan.owner());
    known.is_vouched_for = loan.trusted();
    known.reads_answers |= loan.reads_answers();
    known.gives_logprobs = loan.gives_logprobs();
    known.lacks_large_prompts = loan.lacks_large_prompts();
    known.is_outclassed = loan.has_abler_peer();
    if (!is_new) continue;
    if (known.failed_leases == 0) lent_.at(name).assumed_speed = loan.assumed_speed();
    arrived.push_back(name);
    if (backoffs_.waits(now, name)) hold_back(name, effects);  // Back before its time.
  }
  return arrived;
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
}

void Machines::note_plain_answers(const pb::View& view) {
  for (const pb::Member& member : view.members()) plain_stores_.insert(member.machine());
  for (const pb::Member& joiner : view.joiners()) plain_stores_.insert(joiner.machine());
}

void Machines::on_preparing(Instant now, const std::string& name, const std::string& what,
                            Cause cause) {
  const auto found = lent_.find(name);
  if (found == lent_.end() || what.empty()) return;
  found->second.preparing_at = now;
  found->second.preparing_cause = cause;
  if (std::exchange(found->second.preparing, what) == what) return;
  if (auto& patience = known_.at(name).patience) patience->step_since = now;
}

void Machines::on_ready(const std::string& name, const std::string& numeric_class) {
  const auto found = lent_.find(name);
  if (found == lent_.end()) return;
  ++changes_;
  found->second.ready = true;
  found->second.unable.clear();
  known_.at(name).patience.reset();
  known_.at(name).numeric_class = numeric_class;
  // Who gave nothing back for its leases is believed when it has answered one.
  const auto before = backoffs_.all().find(name);
  if (before != backoffs_.all().end() && before->second.why.code != Code::kFailed) {
    backoffs_.remove(name);
  }
}

bool Machines::note_engines(const std::string& name, uint32_t engines,
                            const std::string& fallback) {
  lent_.at(name).engines = std::clamp<uint32_t>(engines, 1, kMaxCards);
  return !fallback.empty() && std::exchange(known_.at(name).fallback, fallback) != fallback;
}

void Machines::note_capacity(const std::string& name, const pb::TextCapacity& capacity) {
  Lent& machine = lent_.at(name);
  machine.max_texts = std::min<uint32_t>(capacity.texts(), kMaxEngineTexts);
  machine.cache_tokens = capacity.cache_tokens();
}

// A worker's count of tokens begins before the loan, and may be false.
void Machines::note_load(const std::string& name, const pb::EngineLoad& load) {
  const auto found = lent_.find(name);
  if (found == lent_.end()) return;
  Lent& machine = found->second;
  const uint32_t max_texts = machine.max_texts * machine.engines;
  const uint32_t running = std::min(load.running_texts(), max_texts);
  if (running > std::exchange(machine.running_texts, running)) ++changes_;
  const uint64_t tokens = load.generated_tokens();
  const uint64_t before = std::exchange(machine.generated_tokens, tokens).value_or(tokens);
  if (tokens > before)
    generated_tokens_ += std::min(tokens - before, uint64_t{max_texts} * kSegmentTokens);
}

bool Machines::hear_note(const std::string& name, const std::string& note) {
  Known& known = known_.at(name);
  if (note.empty() || !known.note.empty()) return false;
  const bool is_news = std::none_of(known_.begin(), known_.end(),
                                    [&](const auto& entry) { return entry.second.note == note; });
  known.note = note;
  return is_news;
}

bool Machines::is_slower_than(uint64_t bytes_per_second, Instant now, const Known& known) const {
  if (!known.patience) return false;
  const double elapsed = to_seconds(now - known.patience->since - kBaseLoadTime);
  return elapsed * static_cast<double>(bytes_per_second) >= static_cast<double>(model_bytes_);
}

// A machine that has given all its votes is no longer lent, so earlier ones count.
bool Machines::has_enough_voters() const {
  const auto voters = std::ranges::count_if(known_, [this](const auto& entry) {
    const Known& known = entry.second;
    return !known.numeric_class.empty() && !known.patience && !backoffs_.has(entry.first);
  });
  return static_cast<size_t>(voters) >= votes_;
}

std::vector<std::string> Machines::late(Instant now) const {
  std::vector<std::string> names;
  for (const auto& [name, machine] : lent_) {
    if (is_slower_than(kUsualLoadBytesPerSecond, now, known_.at(name))) names.push_back(name);
  }
  return names;
}

// Whether it has had all the time that there is; then it begins anew.
bool Machines::watch(Instant now, Known& known) {
  if (!known.patience || now - known.patience->watched >= kAnew) {
    known.patience = {.since = now, .step_since = now, .watched = now};
  }
  known.patience->watched = now;
  const bool is_too_slow =
      is_slower_than(kMinLoadBytesPerSecond, now, known) ||
      (is_slower_than(kUsualLoadBytesPerSecond, now, known) && has_enough_voters());
  const bool has_time = !is_too_slow && now < known.patience->step_since + kLongestStep;
  if (!has_time) known.patience.reset();
  return !has_time;
}

std::vector<std::string> Machines::overdue(Instant now) {
  std::vector<std::string> names;
  for (const auto& [name, machine] : lent_) {
    if (machine.ready || !machine.prepare.is_due(now)) continue;
    if (watch(now, known_.at(name))) names.push_back(name);
  }
  return names;
}

void Machines::send_due(Instant now, const pb::JobKey& key, Effects& effects) {
  for (auto& [name, machine] : lent_) {
    if (machine.ready || !machine.prepare.begin(now, effects)) continue;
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
  machine.bytes_per_second = machine.assumed_speed = 0;  // One item next.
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
  const auto machine = lent_.find(name);
  if (machine == lent_.end() || elapsed <= Duration()) return;
  const double speed = static_cast<double>(bytes) / to_seconds(elapsed);
  slowest_ = slowest_ == 0 ? speed : std::min(slowest_, speed);
  const double average = machine->second.bytes_per_second;
  const double weight = average == 0 ? 1 : std::min(1.0, to_seconds(elapsed));
  set_speed(name, weight * speed + (1 - weight) * average);
  machine->second.failures = 0;
}

void Machines::set_speed(const std::string& name, double bytes_per_second) {
  Lent& machine = lent_.at(name);
  machine.bytes_per_second = bytes_per_second;
  known_.at(name).last_speed = bytes_per_second * machine.engines;
}

// Checks that share the engine with texts say nothing about its speed.
void Machines::note_text(const std::string& name, const AnsweredText& text) {
  const auto found = lent_.find(name);
  if (found == lent_.end()) return;
  Lent& machine = found->second;
  machine.failures = 0;
  known_.at(name).batch_limit.on_answer();
  if (!text.was_check && !machine.reports_capacity()) generated_tokens_ += text.tokens;
  if (text.time <= Duration() || (text.was_check && machine.meter.has_generated())) return;
  if (!text.was_check) machine.meter.add_text(text.tokens, text.time);
  const double batch = std::max(1.0, static_cast<double>(text.batch) / machine.engines);
  machine.meter.add_work(text.cost, batch, text.time);
  set_speed(name, machine.meter.cost_per_second());
}

void Machines::note_overtaken(const std::string& name, uint32_t tokens, Duration time) {
  const auto found = lent_.find(name);
  if (found == lent_.end()) return;
  TextMeter& meter = found->second.meter;
  if (to_seconds(time) > meter.seconds_per_token() * tokens) meter.add_text(tokens, time);
}

void Machines::limit_batch(const std::string& name, size_t texts) {
  known_.at(name).batch_limit.on_failure(texts / lent_.at(name).engines);
}

void Machines::lift_batch_limits() {
  for (auto& [name, known] : known_) known.batch_limit = {};
}

Instant Machines::latest_end(Instant from, const std::string& name, size_t bytes) const {
  const Lent* machine = find(name);
  const double measured = machine == nullptr ? 0 : machine->bytes_per_second;
  const double speed = measured > 0 ? measured : slowest_ / kSlower;
  if (speed <= 0) return from + kLongestItem;
  const Duration five_times = from_seconds(kPatienceFactor * static_cast<double>(bytes) / speed);
  return from + std::clamp(five_times, kLeastTime, kLongestItem);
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

bool Machines::is_weak_checker(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && !found->second.gives_logprobs && !found->second.is_vouched_for;
}

bool Machines::reads_answers(const std::string& name) const {
  const auto found = known_.find(name);
  return (found != known_.end() && found->second.reads_answers) || holds_plain_answers(name);
}

bool Machines::is_trusted_or_own(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() &&
         (found->second.is_vouched_for || found->second.owner == researcher_);
}

bool Machines::any_was_ready() const {
  return std::any_of(known_.begin(), known_.end(),
                     [](const auto& entry) { return !entry.second.numeric_class.empty(); });
}

bool Machines::may_work(const std::string& name) const {
  const Lent* machine = find(name);
  return machine != nullptr && machine->ready && machine->unable.empty() && !is_retiring(name);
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
         (!known.patience || now - known.patience->since < kLoadsLong);
}

size_t Machines::loading_long(Instant now) const {
  return static_cast<size_t>(std::count_if(lent_.begin(), lent_.end(), [&](const auto& entry) {
    const auto& patience = known_.at(entry.first).patience;
    return patience && now - patience->since >= kLoadsLong;
  }));
}

void Machines::check() const {
  for (const auto& [name, machine] : lent_) {
    MUSTER_CHECK(known_.contains(name));
    MUSTER_CHECK(!machine.ready || (machine.unable.empty() && class_of(name) != nullptr));
  }
}

}  // namespace muster::roles::coordinator
