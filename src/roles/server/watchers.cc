#include "roles/server/watchers.h"

#include "roles/server/state/client_replies.h"
#include "wire/failure.h"
#include "wire/job_state.h"
#include "wire/model/hidden_paths.h"
#include "wire/runs/audience.h"
#include "wire/wide_job.h"

namespace muster::roles::server {

void Watchers::hang_up(const std::string& client) {
  for (auto& [job, watched] : by_job_) watched.clients.erase(client);
  std::erase_if(by_job_, [](const auto& entry) { return entry.second.clients.empty(); });
}

void Watchers::refuse(const std::string& token, const std::string& why, Effects& effects) {
  for (auto& [job, watched] : by_job_) {
    for (const auto& [client, by] : watched.clients) {
      if (by.token == token) effects.send.push_back({refusal(client, why)});
    }
    std::erase_if(watched.clients, [&](const auto& entry) { return entry.second.token == token; });
  }
  std::erase_if(by_job_, [](const auto& entry) { return entry.second.clients.empty(); });
}

void Watchers::fail(const std::string& job, const Error& error, Effects& effects) {
  const auto watching = by_job_.extract(job);
  if (watching.empty()) return;
  for (const auto& [client, watcher] : watching.mapped().clients) {
    pb::Envelope update = to_client(client);
    *update.mutable_job_update()->mutable_failure() = to_failure(error);
    effects.send.push_back({std::move(update)});
  }
}

bool Watchers::has_room_at(const pb::JobRow& row, const wire::JobViewer& viewer) const {
  const auto found = by_job_.find(row.job());
  if (found == by_job_.end() || !wire::has_many_tasks(row)) return true;
  size_t alike = 0;
  for (const auto& [client, watcher] : found->second.clients) {
    if (wire::may_see_paths(watcher.viewer, row) == wire::may_see_paths(viewer, row)) ++alike;
  }
  return alike < kMaxOfWideJob;
}

pb::Envelope Watchers::update_for(const std::string& client, Watcher& watcher,
                                  const pb::JobRow& row, const std::optional<pb::JobRow>& change) {
  pb::Envelope envelope = to_client(client);
  pb::JobUpdate& update = *envelope.mutable_job_update();
  if (change && watcher.has_row) {
    *update.mutable_row() = wire::row_for(watcher.viewer, *change);
    update.mutable_row()->clear_request();
    update.set_is_change(true);
  } else {
    *update.mutable_row() = wire::row_for(watcher.viewer, row);
  }
  watcher.has_row = true;
  return envelope;
}

void Watchers::send_first(const pb::JobRow& row, const std::string& client, Effects& effects) {
  Watched& watched = by_job_.at(row.job());
  if (watched.clients.size() == 1) {
    watched.scores.next(row.partial());
    watched.unchecked.next(row.unchecked());
  }
  effects.send.push_back({update_for(client, watched.clients.at(client), row, std::nullopt)});
}

void Watchers::tell(const pb::JobRow& row, const std::string& message, Effects& effects) {
  const auto found = by_job_.find(row.job());
  if (found == by_job_.end()) return;
  std::optional<pb::JobRow> change;
  auto scores = found->second.scores.next(row.partial());
  auto unchecked = found->second.unchecked.next(row.unchecked());
  if (scores && unchecked && !wire::is_over(row.state())) {
    change = wire::without_tasks(row);
    if (row.has_partial()) *change->mutable_partial() = *std::move(scores);
    if (row.has_unchecked()) *change->mutable_unchecked() = *std::move(unchecked);
  }
  for (auto& [client, watcher] : found->second.clients) {
    pb::Envelope update = update_for(client, watcher, row, change);
    update.mutable_job_update()->set_message(message);
    effects.send.push_back({std::move(update)});
  }
}

void Watchers::tell_progress(const pb::JobRow& row, Effects& effects) {
  const auto found = by_job_.find(row.job());
  if (found == by_job_.end()) return;
  const std::optional change = wire::without_tasks(row);
  for (auto& [client, watcher] : found->second.clients)
    effects.send.push_back({update_for(client, watcher, row, change)});
}

void Watchers::tell_committed(const pb::JobRow& row, const pb::ItemChunk& chunk, Effects& effects) {
  const auto found = by_job_.find(row.job());
  if (found == by_job_.end()) return;
  const std::optional change = wire::without_tasks(row);
  for (auto& [client, watcher] : found->second.clients) {
    if (!wire::is_owner(watcher.viewer, row)) continue;
    pb::Envelope update = update_for(client, watcher, row, change);
    for (int i = 0; i < chunk.results_size(); ++i)
      update.mutable_job_update()->add_committed_items(chunk.first() + static_cast<uint32_t>(i));
    effects.send.push_back({std::move(update)});
  }
}

size_t Watchers::size() const {
  size_t count = 0;
  for (const auto& [job, watched] : by_job_) count += watched.clients.size();
  return count;
}

}  // namespace muster::roles::server
