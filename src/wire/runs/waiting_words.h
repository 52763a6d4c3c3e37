#pragma once

#include <cstdint>
#include <string>

#include "wire/pb.h"
#include "wire/visibility.h"

// How long, and behind whom, a run waits. The server, the terminal and the website share these.
namespace muster::wire {

inline constexpr const char* kCoordinatorIsPaused = "the coordinator is paused";

// "45 s", "12 min", "3 h" or "2 days".
std::string time_span_text(int64_t span_ms);

// Removes the jobs ahead of this run that the viewer may not see. They still count.
void hide_jobs_ahead(const JobViewer& viewer, pb::JobRow& run);

// "next in the queue, behind job 3fa9c2d1 of sam (org/model)". Empty: the run is not in the queue.
// It names every job of `run.queue`, so call hide_jobs_ahead() first.
std::string queue_words(const pb::JobRow& run);

// The run's reason, followed by queue_words().
std::string reason_with_queue(const pb::JobRow& run);

}  // namespace muster::wire
