#include "io/engine/engine_plan.h"

#include <algorithm>
#include <climits>

#include "base/printable.h"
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

}  // namespace

EnginePlan::EnginePlan(const pb::Abilities& abilities, const pb::ModelPin& model,
                       uint64_t memory_limit)
    : placements_(wire::placements(abilities, model)),
      reads_every_family_(wire::family_count(abilities) == INT_MAX) {
  for (wire::Placement& placement : placements_) {
    placement.copies.resize(std::min(placement.copies.size(), max_copies(abilities, memory_limit)));
  }
  if (current().on_gpu()) return;
  why_no_gpu_ = abilities.notice();
  for (const pb::Engine& engine : abilities.offers()) {
    const Status able = wire::can_run(engine, model);
    if (engine.on_gpu() && !able) why_no_gpu_ = "it " + able.error().message;
  }
}

bool EnginePlan::depends_on_generation() const {
  return std::ranges::count_if(placements_, &wire::Placement::on_gpu) > 1;
}

Status EnginePlan::advance(const EngineGroup::Fault& fault) {
  Error error = fault.error;
  // That the native engine lacks a model is normal, and no fault of the machine.
  const bool is_routine = current().engine == kNativeEngine.name &&
                          (error.code == Code::kUnsupported || error.code == Code::kNotFound);
  if (!is_routine) faults_.push_back(fault);
  if (!is_last() && error.code != Code::kDataLoss) {
    ++index_;
    return {};
  }
  if (!faults_.empty()) error = faults_.back().error;
  if (error.code == Code::kUnsupported && !reads_every_family_) {
    error.message += std::string("; the ") + kFallbackEngine.name +
                     " engine may run this model: " + kFallbackEngine.local_advice();
  }
  return fail(error);
}

EnginePlan::Fallback EnginePlan::fallback(const EngineGroup& running) const {
  constexpr size_t kMaxFaultBytes = 180;
  std::vector<EngineGroup::Fault> faults = faults_;
  if (running.fault()) faults.push_back(*running.fault());
  if (faults.empty() && why_no_gpu_.empty()) return {};
  Fallback text{"uses " + running.describe(), "loaded its latest model with " + running.describe()};
  if (!why_no_gpu_.empty()) text.for_job += " (" + why_no_gpu_ + ")";
  const char* joint = " after ";
  for (const EngineGroup::Fault& fault : faults) {
    const std::string failed = std::exchange(joint, " and ") + fault.place + " failed";
    text.for_job += failed + " (" + printable(fault.error.message, kMaxFaultBytes) + ")";
    text.for_status += failed;
  }
  return text;
}

}  // namespace muster::io
