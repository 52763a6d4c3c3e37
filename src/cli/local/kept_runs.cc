#include "cli/local/kept_runs.h"

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>

#include "base/byte_size.h"
#include "base/disk/file_system.h"

namespace muster::cli {
namespace {

constexpr uint64_t kLargeStoreBytes = 10'000'000'000;

}  // namespace

Path kept_runs_file() {
  std::error_code error;
  const Path folder = std::filesystem::absolute(state_home(), error) / "runs";
  const bool locks_reach_all = file_system_of(folder).local_lock_option.empty();
  return folder / (locks_reach_all ? "runs.db" : "runs@" + host_name() + ".db");
}

Path used_store_marker(const Path& store) { return store.string() + ".used"; }

bool has_kept_runs() {
  const Path store = kept_runs_file();
  std::error_code error;
  return std::filesystem::exists(store, error) &&
         std::filesystem::exists(used_store_marker(store), error);
}

std::string large_store_warning() {
  const Path store = kept_runs_file();
  std::error_code error;
  const uint64_t bytes = std::filesystem::file_size(store, error);
  if (error || bytes <= kLargeStoreBytes) return "";
  return "warning: the kept runs take " + format_bytes(bytes) + " in " + store.string() +
         "; 'muster jobs --local' lists them, and 'muster rm --local RUN' frees a run's space";
}

void add_run_source_flags(CLI::App& command, ServerAddress& address) {
  add_server_flags(command, address);
  auto* local = command
                    .add_flag("--local", address.local,
                              "Use the runs that are kept on this machine (the default if there "
                              "are some, and nothing names a pool)")
                    ->disable_flag_override()
                    ->group(command.get_option("--ip")->get_group());
  for (const char* name : {"--ip", "--port", "--token_file", "--insecure"}) local->excludes(name);
}

bool RunSource::is_local(const ServerAddress& address) {
  return address.local || (!address.names_pool() && has_kept_runs());
}

Result<RunSource> RunSource::open(const ServerAddress& address) {
  RunSource source;
  if (!is_local(address)) {
    MUSTER_TRY(source.access_, address.access_of_person());
    return source;
  }
  MUSTER_TRY(auto folder, LocalRunFolder::open({"reader"}, LocalRunFolder::Place::kAnywhere,
                                               [](const Path&) { return true; }));
  std::error_code error;
  std::filesystem::remove_all(folder.path() / "server", error);  // Of a command that was killed.
  auto server = LocalPool::start(
      {.folder = folder.path(),
       .server_flags = {"--kept_runs=" + kept_runs_file().string(), "--only_kept_runs"},
       .has_nodes = false});
  if (!server) folder.remove();
  MUSTER_TRY(source.server_, std::move(server));
  source.folder_.emplace(std::move(folder));
  MUSTER_TRY(source.access_, source.server_->access());
  return source;
}

RunSource::~RunSource() {
  if (server_ == nullptr) return;
  server_.reset();
  folder_->remove();
}

}  // namespace muster::cli
