#pragma once

#include <bitset>
#include <string>

#include "base/engines.h"
#include "wire/pb.h"

// A job has needs, a program has capabilities, and supports() decides whether they match. No code
// compares release numbers for that: compat/releases.h states what older releases can do.
namespace muster::wire {

struct Needs {
  std::bitset<pb::Feature_ARRAYSIZE> features;  // Bit 0 stands for those of later releases.
  std::string family;                           // Empty: unknown.
};

Needs needs_of(pb::Feature feature);
// Of the engine that runs the model.
Needs needs_of(const pb::ModelPin& model);
// Of the coordinator and the server, before and after the model is pinned.
Needs needs_of(const pb::JobRequest& request);
Needs needs_of(const pb::JobRow& job);

// Makes the job need this of its engines, unless it does already.
void add_need(pb::Feature feature, pb::ModelPin& model);

// The part of `needs` that `capabilities` lacks.
Needs unmet(const pb::Capabilities& capabilities, Needs needs);
bool supports(const pb::Capabilities& capabilities, const Needs& needs);
bool suits_every_release(const Needs& needs);

// Of this release's nodes and server.
const pb::Capabilities& own_capabilities();

// An engine of this release, without the machine's memory and packages.
pb::Engine offer_of(const EngineSpec& engine);

// Appends an empty offer to the list that this engine's offers belong to.
pb::Engine& add_offer(const EngineSpec& engine, pb::Abilities& abilities);

// Adds an engine of this release, with the memory that `abilities` states. Returns its offer.
pb::Engine& add_engine(const EngineSpec& engine, pb::Abilities& abilities);

}  // namespace muster::wire
