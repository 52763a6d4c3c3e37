#include "roles/coordinator/state/machine_speeds.h"

#include <algorithm>
#include <utility>

#include "wire/bounds.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kLongestItem = seconds(600);  // For a machine that was not measured yet.
constexpr Duration kLeastTime = seconds(60);     // For a lease, however short it should take.
constexpr double kSlower = 4;
constexpr double kPatienceFactor = 5;  // Times what it should take.

}  // namespace

void MachineSpeeds::arrive(const std::string& name, double assumed_speed) {
  lent_[name].assumed_speed = assumed_speed;
  known_.try_emplace(name);
}

void MachineSpeeds::note_engines(const std::string& name, uint32_t engines) {
  lent_.at(name).engines = std::clamp<uint32_t>(engines, 1, kMaxCards);
}

void MachineSpeeds::forget_speed(const std::string& name) {
  Lent& machine = lent_.at(name);
  machine.bytes_per_second = machine.assumed_speed = 0;
}

void MachineSpeeds::note_capacity(const std::string& name, const pb::TextCapacity& capacity) {
  Lent& machine = lent_.at(name);
  machine.max_texts = std::clamp<uint32_t>(capacity.texts(), 1, kMaxEngineTexts);
  machine.cache_tokens = capacity.cache_tokens();
}

// A worker's count of tokens begins before the loan, and may be false.
void MachineSpeeds::note_load(const std::string& name, const pb::EngineLoad& load) {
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

void MachineSpeeds::note_speed(const std::string& name, size_t bytes, Duration elapsed) {
  const auto machine = lent_.find(name);
  if (machine == lent_.end() || elapsed <= Duration()) return;
  const double speed = static_cast<double>(bytes) / to_seconds(elapsed);
  slowest_ = slowest_ == 0 ? speed : std::min(slowest_, speed);
  const double average = machine->second.bytes_per_second;
  const double weight = average == 0 ? 1 : std::min(1.0, to_seconds(elapsed));
  set_speed(name, weight * speed + (1 - weight) * average);
}

void MachineSpeeds::note_answer(const std::string& name, size_t cost) {
  const auto machine = known_.find(name);
  if (machine == known_.end()) return;
  ++machine->second.answers;
  machine->second.answered_cost += cost;
}

void MachineSpeeds::set_speed(const std::string& name, double bytes_per_second) {
  Lent& machine = lent_.at(name);
  machine.bytes_per_second = bytes_per_second;
  known_.at(name).last_speed = bytes_per_second * machine.engines;
}

// Checks that share the engine with texts say nothing about its speed.
void MachineSpeeds::note_text(const std::string& name, const AnsweredText& text) {
  const auto found = lent_.find(name);
  if (found == lent_.end()) return;
  Lent& machine = found->second;
  known_.at(name).batch_limit.on_answer();
  machine.has_generated |= !text.was_check;
  if (text.time <= Duration() || (text.was_check && machine.meter.has_generated())) return;
  if (!text.was_check) machine.meter.add_text(text.tokens, text.time);
  const double batch = std::max(1.0, static_cast<double>(text.batch) / machine.engines);
  machine.meter.add_work(text.cost, batch, text.time);
  set_speed(name, machine.meter.cost_per_second());
}

void MachineSpeeds::note_overtaken(const std::string& name, uint32_t tokens, Duration time) {
  const auto found = lent_.find(name);
  if (found != lent_.end()) found->second.meter.add_overtaken(tokens, time);
}

void MachineSpeeds::limit_batch(const std::string& name, size_t texts) {
  known_.at(name).batch_limit.on_failure(texts / lent_.at(name).engines);
}

void MachineSpeeds::lift_batch_limits() {
  for (auto& [name, known] : known_) known.batch_limit = {};
}

Instant MachineSpeeds::latest_end(Instant from, const std::string& name, size_t bytes) const {
  const Lent* machine = find(name);
  const double measured = machine == nullptr ? 0 : machine->bytes_per_second;
  const double speed = measured > 0 ? measured : slowest_ / kSlower;
  if (speed <= 0) return from + kLongestItem;
  const Duration five_times = from_seconds(kPatienceFactor * static_cast<double>(bytes) / speed);
  return from + std::clamp(five_times, kLeastTime, kLongestItem);
}

const MachineSpeeds::Lent* MachineSpeeds::find(const std::string& name) const {
  const auto found = lent_.find(name);
  return found == lent_.end() ? nullptr : &found->second;
}

}  // namespace muster::roles::coordinator
