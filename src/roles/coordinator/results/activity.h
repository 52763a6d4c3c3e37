#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "roles/coordinator/state/situation.h"

// The figures of a running job's pb::Activity.
namespace muster::roles::coordinator {

// An item with one of two votes counts as half.
double items_done(const Situation& situation, size_t redundancy);

// The items that are settled or have a first answer, and those of them that need no further vote.
int64_t items_answered(const Situation& situation);
int64_t items_settled(const Situation& situation);

// Sets how full the engines are, while any text is leased. It counts the machines that have the
// model and report their capacity, except those that are busy scoring.
void add_engine_load(const Situation& situation, Instant now, pb::Activity& activity);

// Turns a rising count of tokens into tokens per second. Workers report once a second and not in
// step, so the rate covers several seconds. It is 0 until it does.
class TokenRate {
 public:
  double update(Instant now, uint64_t tokens);

 private:
  std::deque<std::pair<Instant, uint64_t>> samples_;
};

}  // namespace muster::roles::coordinator
