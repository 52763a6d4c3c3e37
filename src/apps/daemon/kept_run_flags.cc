#include "apps/daemon/kept_run_flags.h"

#include <fcntl.h>

#include <cstdio>
#include <filesystem>
#include <utility>

#include "base/printable.h"
#include "cli/local/kept_runs.h"
#include "cli/local/resume_command.h"

namespace muster::apps {
namespace {

// An empty file needs no free block.
void create_marker(const Path& file) {
  const Descriptor created(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
}

}  // namespace

Result<std::unique_ptr<io::RunStore>> KeptRunFlags::open(const Path& folder,
                                                         const io::DatabaseAddress& own) const {
  if (file.empty()) return nullptr;
  const Path not_kept = folder / cli::kNotKeptMarker;
  std::error_code error;
  std::filesystem::remove(not_kept, error);
  auto warn = [not_kept, has_warned = false](const Error& problem) mutable {
    create_marker(not_kept);
    if (std::exchange(has_warned, true)) return;
    std::fprintf(stderr, "muster: warning: this run may not be kept: %s\n",
                 printable(problem.message, 4000).c_str());
  };
  io::RunStore::Options options{
      .file = file, .own_file = own.file(), .on_kept = [used = cli::used_store_marker(file)] {
        create_marker(used);
      }};
  if (!is_required) options.on_problem = warn;
  options.shows_unfinished = is_required;
  options.resume_command = cli::read_resume_command(folder.parent_path());
  auto store = io::RunStore::open(std::move(options));
  if (store) return store;
  if (is_required) return fail(store.error().in("the kept runs cannot be read"));
  warn(store.error());
  return nullptr;
}

void add_kept_run_flags(CLI::App& command, KeptRunFlags& flags) {
  command.add_option("--kept_runs", flags.file)->group("");
  command.add_flag("--only_kept_runs", flags.is_required)->group("");
}

}  // namespace muster::apps
