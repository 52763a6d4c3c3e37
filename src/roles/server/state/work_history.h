#pragma once

#include <cstdint>

#include "wire/pb.h"

// Builds the timeline of a run's whole life. A coordinator knows only its own assignment, so the
// server collects the reports of all of them, and the times between. All times are Unix times.
namespace muster::roles::server {

// Takes the timeline that the coordinator of `epoch` has reported at `now_ms`.
void note_timeline(pb::WorkHistory& history, uint64_t epoch, pb::Timeline reported, int64_t now_ms);

// Ends the open interruption at `from_ms`, if there is one, and opens another.
void begin_interruption(pb::WorkHistory& history, pb::Interruption::Kind kind, int64_t from_ms);
// Ends the open interruption, if there is one. One of less than a second is dropped.
void end_interruption(pb::WorkHistory& history, int64_t to_ms);

// The timeline from the run's acceptance until `now_ms`, given the one in its result. Its `limit`
// names interruptions or the wait for the first assignment if they took much of the run. A timeline
// without a length is returned unchanged.
[[nodiscard]] pb::Timeline whole_timeline(pb::WorkHistory history, const pb::JobRow& run,
                                          const pb::Timeline& last, int64_t now_ms);

}  // namespace muster::roles::server
