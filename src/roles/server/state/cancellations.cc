#include "roles/server/state/cancellations.h"

#include <algorithm>
#include <utility>

#include "wire/envelope.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {

bool Cancellations::add(Instant now, pb::Envelope call) {
  const Waiting first{.due = now + kMaxSilence, .latest = now + kMaxWait};
  Waiting& waiting = jobs_.try_emplace(call.cancel_job().job(), first).first->second;
  if (waiting.calls.size() == kMaxCallsPerJob) return false;
  waiting.calls.push_back(std::move(call));
  return true;
}

void Cancellations::note_items(Instant now, const std::string& job) {
  const auto found = jobs_.find(job);
  if (found != jobs_.end()) found->second.due = std::min(now + kMaxSilence, found->second.latest);
}

bool Cancellations::note_stopped(Instant now, const std::string& job) {
  const auto found = jobs_.find(job);
  if (found == jobs_.end()) return false;
  found->second.due = now;
  return true;
}

std::vector<pb::Envelope> Cancellations::take_ready(
    Instant now, const std::function<Run(const std::string& job)>& find, Effects& effects) {
  std::vector<pb::Envelope> ready;
  for (auto& [job, waiting] : jobs_) {
    const Run run = find(job);
    const Instant due = run.is_writing ? waiting.latest : waiting.due;
    const bool is_running = run.row != nullptr && !run.row->coordinator().empty() &&
                            run.row->run() == waiting.calls.front().cancel_job().run();
    if (!is_running || now >= due) {
      for (pb::Envelope& call : std::exchange(waiting.calls, {})) ready.push_back(std::move(call));
      continue;
    }
    effects.wake_by(due);
    if (!waiting.stop.begin(now, effects)) continue;
    pb::Envelope stop = envelope_to(address(pb::ROLE_COORDINATOR, run.row->coordinator()));
    *stop.mutable_stop_job()->mutable_key() = wire::key_of(*run.row);
    effects.send.push_back({std::move(stop)});
  }
  std::erase_if(jobs_, [](const auto& entry) { return entry.second.calls.empty(); });
  return ready;
}

}  // namespace muster::roles::server
