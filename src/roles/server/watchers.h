#pragma once

#include <map>
#include <optional>
#include <string>

#include "roles/role.h"
#include "wire/results/row_changes.h"

namespace muster::roles::server {

// Researchers' calls that hear of each change of a job, until it is over or they hang up. By the
// numbers of the calls, in whose order they are told. kMost at a time: whoever adds one asks
// before.
class Watchers {
 public:
  static constexpr size_t kMost = 10'000;

  [[nodiscard]] bool has_room() const { return size() < kMost; }
  // Each watcher gets a copy of the result, so a job with many tasks has a limit of its own. It
  // applies once to the owner and operators, and once to all others.
  static constexpr size_t kMaxOfWideJob = 32;
  [[nodiscard]] bool has_room_at(const pb::JobRow& row, const wire::JobViewer& viewer) const;
  // `token` is the id of the client's token.
  void add(const std::string& job, const std::string& client, const std::string& token = "",
           const wire::JobViewer& viewer = {}) {
    by_job_[job].clients.emplace(client, Watcher{token, viewer});
  }
  // Sends the first update to a watcher that was added.
  void send_first(const pb::JobRow& row, const std::string& client, Effects& effects);
  // The call has ended: it watches nothing any more.
  void hang_up(const std::string& client);
  // Tells them how the job's row is now; `message` is what a row does not say.
  void tell(const pb::JobRow& row, const std::string& message, Effects& effects);
  // The same if no score has changed. Its cost does not depend on the number of tasks.
  void tell_progress(const pb::JobRow& row, Effects& effects);
  // Tells those who may read an open job's items that this chunk is committed.
  void tell_committed(const pb::JobRow& row, const pb::ItemChunk& chunk, Effects& effects);
  // The job is not there, after all. They hear no more.
  void fail(const std::string& job, const Error& error, Effects& effects);
  // Whom this token let in hears why he hears no more.
  void refuse(const std::string& token, const std::string& why, Effects& effects);
  // They have heard the end.
  void end(const std::string& job) { by_job_.erase(job); }
  [[nodiscard]] size_t size() const;

 private:
  struct Watcher {
    std::string token;
    wire::JobViewer viewer;
    bool has_row = false;
  };
  struct Watched {
    std::map<std::string, Watcher> clients;
    wire::ScoreChanges scores, unchecked;
  };

  // Without a `change`, the update has the whole row.
  static pb::Envelope update_for(const std::string& client, Watcher& watcher, const pb::JobRow& row,
                                 const std::optional<pb::JobRow>& change);

  std::map<std::string, Watched> by_job_;  // kMost clients in all.
};

}  // namespace muster::roles::server
