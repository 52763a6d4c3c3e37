#pragma once

#include <span>

#include "wire/pb.h"

// How far two honest answers may differ (docs/internals/voting.md).
//
// The rounding noise of a model depends on the model and its dtype, so each engine measures it and
// each answer carries the measurement. An item's tolerance is the lower median of the measurements
// in its votes. Two votes give the smaller one, so one machine cannot raise it. A machine that
// reports too little causes a dispute, and with the third vote the median is an honest value again,
// so one machine cannot lower it either. All values are in nats per (1 + tokens).
namespace muster::roles::coordinator {

struct Vote;

// The tolerance of an answer without a measurement, and the least of any other.
inline constexpr double kMinTolerance = 1e-4;

// The tolerance for comparing these votes on one item; kMinTolerance if there are none. With three
// or more owners among them, each owner counts once, with its smallest measurement.
double tolerance_of(std::span<const Vote* const> votes);

// How far a log-likelihood of such a response may be from another machine's, in nats.
inline double allowed_difference(const pb::Response& response, double tolerance) {
  return tolerance * (1.0 + response.tokens());
}

}  // namespace muster::roles::coordinator
