#include "io/engine/engine_plan.h"

#include <algorithm>
#include <climits>
#include <utility>

#include "base/cause.h"
#include "base/printable.h"
#include "wire/model/capabilities.h"
#include "wire/model/model_needs.h"

namespace muster::io {
namespace {

// Each child also needs main memory. One that exceeds its part of --memory is ended, so that part
// has a margin.
size_t max_copies(const pb::Abilities& abilities, uint64_t memory_limit) {
  const uint64_t each = (memory_limit > 0 ? 4 : 1) * kFallbackEngine.working_bytes;
  return abilities.memory_bytes() == 0 ? SIZE_MAX
                                       : std::max<uint64_t>(1, abilities.memory_bytes() / each);
}

// Joins the faults that have the same key, in the order of their first occurrence.
template <typename Key>
EnginePlan::Faults join_faults(const EnginePlan::Faults& faults, Key key) {
  EnginePlan::Faults joined;
  for (const EngineGroup::Fault& fault : faults) {
    const auto same = std::ranges::find(joined, key(fault), key);
    if (same == joined.end()) {
      joined.push_back(fault);
      continue;
    }
    std::set<int> cards(fault.cards.begin(), fault.cards.end());
    cards.insert(same->cards.begin(), same->cards.end());
    same->cards.assign(cards.begin(), cards.end());
  }
  return joined;
}

// An engine's cards come before its messages, because long texts are cut.
std::string faults_text(const EnginePlan::Faults& faults, bool with_messages) {
  constexpr size_t kMaxFaultBytes = 180;
  const auto engine_of = [](const EngineGroup::Fault& fault) {
    return std::pair(fault.engine, fault.cards.empty());
  };
  const auto reasons = join_faults(faults, [&](const EngineGroup::Fault& fault) {
    return std::pair(engine_of(fault), fault.error.message);
  });
  std::string text;
  for (const EngineGroup::Fault& all : join_faults(faults, engine_of)) {
    text.append(text.empty() ? "" : " and ").append(all.place()).append(" failed");
    if (!with_messages) continue;
    const char* joint = " (";
    for (const EngineGroup::Fault& reason : reasons) {
      if (engine_of(reason) != engine_of(all)) continue;
      text += std::exchange(joint, "; ");
      if (reason.cards != all.cards)
        text.append("GPU ").append(card_ids(reason.cards)).append(": ");
      text += printable(reason.error.message, kMaxFaultBytes);
    }
    text += ')';
  }
  return text;
}

}  // namespace

EnginePlan::EnginePlan(const pb::Abilities& abilities, const pb::ModelPin& model,
                       uint64_t memory_limit)
    : abilities_(abilities),
      model_(model),
      max_copies_(max_copies(abilities, memory_limit)),
      placements_(wire::placements(abilities, model)) {
  choose_cards();
  if (current().on_gpu()) return;
  why_no_gpu_ = abilities.notice();
  if (wire::is_packed(model) && abilities.gpu_memory_bytes() > 0 && why_no_gpu_.empty())
    why_no_gpu_ = "its llama.cpp finds no GPU; see 'muster doctor'";
  for (const pb::Engine& engine : wire::offers_for(abilities, model)) {
    const Status able = wire::can_run(engine, model);
    if (engine.on_gpu() && !able) why_no_gpu_ = "it " + able.error().message;
  }
}

bool EnginePlan::depends_on_generation() const {
  return std::ranges::count_if(placements_, &wire::Placement::on_gpu) > 1;
}

bool EnginePlan::misses_vllm() const {
  const EngineSpec& vllm = *std::ranges::find_if(kEngines, &EngineSpec::is_for_generation);
  const auto& installed = abilities_.engines();
  if (!current_.on_gpu() || current_.engine != kFallbackEngine.name ||
      std::count(installed.begin(), installed.end(), vllm.name) > 0)
    return false;
  pb::Engine offer = gpu_offer();
  *offer.mutable_capabilities() = wire::offer_of(vllm).capabilities();
  return wire::can_run(offer, model_).has_value();
}

const pb::Engine& EnginePlan::gpu_offer() const {
  const auto& offers = wire::offers_for(abilities_, model_);
  return *std::find_if(offers.begin(), offers.end(), [&](const pb::Engine& offer) {
    return offer.on_gpu() && offer.name() == current_.engine;
  });
}

void EnginePlan::choose_cards() {
  current_ = placements_.at(index_);
  if (!current_.on_gpu()) return;
  current_.copies = wire::copies_on_cards(gpu_offer(), model_, failed_cards_);
  current_.copies.resize(std::min(current_.copies.size(), max_copies_));
}

bool EnginePlan::try_spare_cards() {
  if (!std::exchange(may_try_spares_, false)) return false;
  choose_cards();
  return std::ranges::any_of(current_.copies, [&](const std::vector<int>& cards) {
    return std::ranges::any_of(cards, [&](int card) { return !failed_cards_.contains(card); });
  });
}

EnginePlan::Copies EnginePlan::spread(const std::vector<int>& cards, const Faults& faults) const {
  if (!may_spread_) return {};
  pb::Engine offer = gpu_offer();
  const uint64_t room = wire::even_room(offer, cards);
  for (const Faults* list : {&faults_, &faults}) {
    for (const EngineGroup::Fault& fault : *list) {
      if (!fault.is_dropped || fault.engine != current_.engine) continue;
      for (const int card : fault.cards) offer.set_card_free_bytes(card, 0);
    }
  }
  uint64_t total = 0;
  for (const uint64_t free_bytes : offer.card_free_bytes()) total += wire::card_room(free_bytes);
  // Slightly less than twice, because equal cards differ in their free memory.
  Copies copies = wire::group_cards(offer, std::min(total, 2 * room - room / 8));
  std::erase_if(copies, [&](const auto& copy) { return wire::even_room(offer, copy) <= room; });
  copies.resize(std::min(copies.size(), max_copies_));
  return copies;
}

Status EnginePlan::advance(const Faults& faults) {
  Error error = faults.back().error;
  // That the native engine lacks a model is normal, and no fault of the machine.
  const bool is_routine = current().engine == kNativeEngine.name &&
                          (error.code == Code::kUnsupported || error.code == Code::kNotFound);
  if (!is_routine) faults_.insert(faults_.end(), faults.begin(), faults.end());
  for (const EngineGroup::Fault& fault : faults) {
    if (fault.is_dropped) failed_cards_.insert(fault.cards.begin(), fault.cards.end());
  }
  if (error.code == Code::kDataLoss) return fail(error);
  if (error.cause == Cause::kCacheTooSmall) {
    before_spreading_ = std::exchange(current_.copies, spread(faults.back().cards, {}));
    return {};
  }
  if (before_spreading_) {
    current_.copies = *std::exchange(before_spreading_, std::nullopt);
    may_spread_ = false;
    return {};
  }
  if (error.code == Code::kFailed && try_spare_cards()) return {};
  if (!is_last()) {
    ++index_;
    may_spread_ = may_try_spares_ = true;
    choose_cards();
    return {};
  }
  if (!faults_.empty()) error = faults_.back().error;
  if (error.code == Code::kUnsupported && !wire::is_packed(model_) &&
      wire::family_count(abilities_) != INT_MAX) {
    error.message += std::string("; the ") + kFallbackEngine.name +
                     " engine may run this model: " + kFallbackEngine.local_advice();
  }
  return fail(error);
}

std::string EnginePlan::describe_faults() const { return faults_text(faults_, false); }

EnginePlan::Fallback EnginePlan::fallback(const EngineGroup& running) const {
  Faults faults = faults_;
  faults.insert(faults.end(), running.faults().begin(), running.faults().end());
  const std::string in_ram = running.parts_in_ram();
  if (faults.empty() && why_no_gpu_.empty() && running.tight_room() == 0 && in_ram.empty())
    return {};
  Fallback text{"uses " + running.describe(), "loaded its latest model with " + running.describe()};
  if (!why_no_gpu_.empty()) text.for_job += " (" + why_no_gpu_ + ")";
  if (!in_ram.empty()) {
    text.for_job += " (" + in_ram + ")";
    text.for_status += " (" + in_ram + ")";
  }
  if (running.tight_room() > 0) {
    const std::string tokens = std::to_string(running.tight_room());
    const std::string room = " with room for " + tokens + " tokens per text";
    if (running.cuts_texts()) {
      text.for_job += room + " (it cuts longer ones; later runs then reuse nothing, unless you " +
                      "pass max_length=" + tokens + ")";
    } else {
      text.for_job += room + " (longer ones need more " +
                      (wire::is_packed(model_) ? "memory" : "GPUs") + "; max_length=" + tokens +
                      " ends them there)";
    }
    text.for_status += room;
  }
  if (faults.empty()) return text;
  text.for_job += " after " + faults_text(faults, true);
  text.for_status += " after " + faults_text(faults, false);
  return text;
}

}  // namespace muster::io
