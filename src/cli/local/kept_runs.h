#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "cli/flags/server_address.h"
#include "cli/local/local_pool.h"
#include "cli/local/local_run_folder.h"
#include "identity/access.h"

// How commands reach the runs that --local and --slurm have kept (docs/reference/runs.md).
namespace muster::cli {

// The store: an SQLite database of a pool's schema, with only runs that have ended. It may not
// exist yet. The file is never replaced, and any number of processes may use it at once.
Path kept_runs_file();

// Whether a run was ever put into the store.
bool has_kept_runs();

// The server of a local command creates this empty file when it stores a run.
Path used_store_marker(const Path& store);
// It creates this file in its state directory if it could not use the store.
inline constexpr char kNotKeptMarker[] = "not-kept";

// Empty unless the store is larger than 10 GB.
std::string large_store_warning();

// Declares the flags of add_server_flags(), and --local.
void add_run_source_flags(CLI::App& command, ServerAddress& address);

// The pool that a command asks about runs. For the kept runs, it is a server without workers that
// lives as long as this object:
//
//   MUSTER_TRY(const auto source, RunSource::open(options.server));
//   client::PoolClient pool(source.access());
class RunSource {
 public:
  // Chooses the kept runs if `address.local` is set, or if there are some and nothing names a pool.
  // The store then exists and has this release's schema. kDisk or kUnsupported: it is damaged, or a
  // newer release has written it. Call it on the main thread.
  static Result<RunSource> open(const ServerAddress& address);
  // Whether open() would choose the kept runs.
  static bool is_local(const ServerAddress& address);
  RunSource(RunSource&&) = default;
  ~RunSource();

  [[nodiscard]] const identity::Access& access() const { return access_; }
  [[nodiscard]] bool is_local() const { return server_ != nullptr; }

  // Suggests --local if a pool has no such run, and this machine keeps runs.
  template <typename Value>
  [[nodiscard]] Result<Value> with_local_hint(Result<Value> found) const {
    if (!found && found.error().code == Code::kNotFound && !is_local() && has_kept_runs())
      found.error().message += "; for a run of 'muster run --local', add --local";
    return found;
  }

 private:
  RunSource() = default;

  std::optional<LocalRunFolder> folder_;
  std::unique_ptr<LocalPool> server_;
  identity::Access access_;
};

}  // namespace muster::cli
