#pragma once

#include <bitset>
#include <string>

#include "base/engines.h"
#include "wire/pb.h"

// A job has needs, a program has capabilities, and supports() decides whether they match.
namespace muster::wire {

struct Needs {
  std::bitset<pb::Feature_ARRAYSIZE> features;
  std::string family;  // Empty: unknown.
};

// FEATURE_UNSPECIFIED needs nothing.
Needs needs_of(pb::Feature feature);
// Of the engine that runs the model.
Needs needs_of(const pb::ModelPin& model);
// Of the coordinator.
Needs needs_of(const pb::JobRequest& request);

// The part of `needs` that `capabilities` lacks.
Needs unmet(const pb::Capabilities& capabilities, Needs needs);
bool supports(const pb::Capabilities& capabilities, const Needs& needs);

// Of a node of this release that has everything installed.
const pb::Capabilities& own_capabilities();

// An engine of this release, without the machine's memory and packages.
pb::Engine offer_of(const EngineSpec& engine);

// Appends an empty offer to the list that this engine's offers belong to.
pb::Engine& add_offer(const EngineSpec& engine, pb::Abilities& abilities);

// Adds an engine of this release, with the memory that `abilities` states. Returns its offer.
pb::Engine& add_engine(const EngineSpec& engine, pb::Abilities& abilities);

}  // namespace muster::wire
