#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "io/database/connection/connection.h"
#include "io/database/disk_reserve.h"
#include "io/database/ended_run_store.h"
#include "io/database/kept/unfinished_runs.h"
#include "io/database/tables.h"
#include "wire/pages/page_parts.h"

namespace muster::io {

// A user's kept runs, as the server of one local command uses them
// (docs/internals/kept-runs.md). The store is an SQLite database of the ordinary schema. No server
// owns it, so any number of commands use it at once.
class RunStore final : public EndedRunStore {
 public:
  struct Options {
    Path file;
    Path own_file;  // The SQLite database of the server.
    // Called after a run was stored or registered.
    std::function<void()> on_kept = [] {};
    // Called when a run or a change could not be stored, or the store could not be read. The server
    // then continues without it. If it is empty, the server's call fails instead.
    std::function<void(const Error&)> on_problem{};
    std::string resume_command{};   // Shown if this server's runs are interrupted.
    bool shows_unfinished = false;  // It takes snapshots of other commands' unfinished runs.
  };

  // Creates the file in a directory that only the user can read, or migrates it. kDisk.
  // kUnsupported: a newer release has written it.
  static Result<std::unique_ptr<RunStore>> open(Options options);

  void take_ended_runs(Connection& own) override;
  Status take_changes(roles::Commit& commit) override;
  Result<roles::FoundJobs> complete(const roles::FindJobs& find, roles::FoundJobs own) override;

  // Stores an imported run, as insert_run() does. It needs no server.
  Result<uint32_t> add_run(const pb::JobRow& row, const wire::PackedJob& pages,
                           const std::vector<std::vector<pb::ItemChunk>>& chunks);

  [[nodiscard]] const Path& file() const { return options_.file; }
  [[nodiscard]] const Path& own_file() const { return options_.own_file; }
  // The store's number of a run that this server has numbered. They differ if another command has
  // stored a run of the job first. For run 0, it is this server's latest run of the job, or 0 if
  // there is none. Safe from any thread.
  [[nodiscard]] uint32_t stored_run(const std::string& job, uint32_t run) const;

 private:
  explicit RunStore(Options options);
  Status move_run(Connection& own, const pb::JobRow& row);
  Result<roles::FoundJobs> search(roles::FindJobs find);
  [[nodiscard]] bool has_moved(const std::string& job, uint32_t run) const;
  void register_if_running(const roles::Commit& commit);
  void refresh_if_due();
  Status tolerate(Status status) const;

  const Options options_;
  std::unique_ptr<Connection> store_;
  ServerTables tables_;
  DiskReserve reserve_;  // For removals. It changes only under lock_store().
  std::optional<Descriptor> registration_;
  std::chrono::steady_clock::time_point next_refresh_;
  WaitingRuns waiting_;               // As of the start.
  std::set<std::string> known_jobs_;  // Clients have been told that these are stored.
  mutable std::mutex mutex_;          // Guards moved_.
  std::map<std::string, std::map<uint32_t, uint32_t>> moved_;  // By job and the server's number.
};

}  // namespace muster::io
