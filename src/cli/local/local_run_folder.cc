#include "cli/local/local_run_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <set>

#include "base/disk/file_system.h"
#include "base/printable.h"
#include "cli/local/resume_command.h"

namespace muster::cli {
namespace {

// A pool that has answers is worth continuing in less space than a new one asks for.
constexpr uintmax_t kMinFreePoolBytes = 64'000'000, kMinFreeResumeBytes = 8'000'000;

// kUnavailable: another process holds the lock, or has just deleted the directory.
Result<Descriptor> lock_run_folder(const Path& folder) {
  const Path file = folder / "lock";
  Descriptor lock(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (lock.fd < 0 || ::flock(lock.fd, LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK || errno == ENOENT) return fail(Code::kUnavailable, "");
    return fail(Code::kDisk, file.string() + ": " + std::strerror(errno));
  }
  struct stat status {};
  if (::fstat(lock.fd, &status) == 0 && status.st_nlink == 0) return fail(Code::kUnavailable, "");
  return lock;
}

// Renames it first, so that no command finds half of a pool.
void delete_run_folder(const Path& folder) {
  std::error_code error;
  const Path doomed = folder.string() + ".deleted";
  std::filesystem::remove_all(doomed, error);
  std::filesystem::rename(folder, doomed, error);
  std::filesystem::remove_all(error ? folder : doomed, error);
}

void delete_old_run_folders(const Path& parent) {
  const auto oldest = std::filesystem::file_time_type::clock::now() - kKeepUnfinishedRuns;
  std::error_code error;
  auto entry = std::filesystem::directory_iterator(parent, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    std::error_code unreadable;
    if (entry->last_write_time(unreadable) >= oldest || unreadable) continue;
    if (const auto lock = lock_run_folder(entry->path())) delete_run_folder(entry->path());
  }
}

Error with_state_advice(const std::string& what) {
  return {Code::kDisk, what +
                           "; the temporary pool keeps its state there, so free some space or set "
                           "XDG_STATE_HOME to a writable directory"};
}

// kUnsupported: the file system refuses locks. kDisk: it is read-only or full. Only a write shows
// that a quota is used up.
Status check_place_for_pool(const Path& parent, uintmax_t min_free_bytes = kMinFreePoolBytes) {
  std::error_code error;
  std::filesystem::create_directories(parent, error);
  if (error || std::filesystem::space(parent, error).available < min_free_bytes)
    return fail(Code::kDisk, "");
  std::string name = (parent / "probe-XXXXXX").string();
  const Descriptor probe(::mkostemp(name.data(), O_CLOEXEC));
  if (probe.fd < 0) return fail(Code::kDisk, "");
  // State directories use flock(), and SQLite uses POSIX locks.
  const bool can_lock = ::flock(probe.fd, LOCK_EX | LOCK_NB) == 0 &&
                        ::flock(probe.fd, LOCK_UN) == 0 && ::lockf(probe.fd, F_TLOCK, 0) == 0;
  const std::string cause = can_lock ? "" : std::strerror(errno);
  ::unlink(name.c_str());
  if (!can_lock) {
    return fail(Code::kUnsupported,
                "the file system of " + parent.string() + " refuses file locks (" + cause + ")");
  }
  const std::string block(4096, 'x');
  const bool is_written = ::write(probe.fd, block.data(), block.size()) == std::ssize(block) &&
                          ::fdatasync(probe.fd) == 0;
  return is_written ? Status() : fail(Code::kDisk, "");
}

// Empty if there is none. Another user may have created a file with this name first.
Path private_temporary_folder(bool creates) {
  std::error_code error;
  Path folder = std::filesystem::temp_directory_path(error);
  if (error) return {};
  folder /= "muster-" + std::to_string(::geteuid());
  if (creates) ::mkdir(folder.c_str(), 0700);
  struct stat status {};
  const bool is_private = ::lstat(folder.c_str(), &status) == 0 && S_ISDIR(status.st_mode) &&
                          status.st_uid == ::geteuid() && (status.st_mode & 077) == 0;
  return is_private ? folder : Path();
}

Result<Path> parent_of_run_folders(LocalRunFolder::Place place) {
  Path usual = state_home() / "local-runs";
  const Status usable = check_place_for_pool(usual);
  if (usable) return usual;
  const bool lacks_locks = usable.error().code == Code::kUnsupported;
  const Path temporary =
      place == LocalRunFolder::Place::kAnywhere ? private_temporary_folder(true) : Path();
  Path other = temporary / "local-runs";
  if (!temporary.empty() && check_place_for_pool(other)) {
    const std::string note =
        usable.error().message + ", so this command works in " + other.string();
    if (lacks_locks) std::fprintf(stderr, "muster: %s\n", printable(note, 4000).c_str());
    return other;
  }
  if (!lacks_locks) return usual;
  return fail(Code::kDisk,
              usable.error().message + "; set XDG_STATE_HOME to a directory that supports them");
}

// The name of a key's directories, up to their number.
std::string run_folder_prefix(const Path& parent, const std::string& key) {
  const bool locks_reach_all = file_system_of(parent).local_lock_option.empty();
  return (locks_reach_all ? key : key + "@" + host_name()) + "-";
}

// Those in the state home come first. The free space may have changed since they were created.
std::vector<Path> existing_run_folders(const std::vector<std::string>& keys,
                                       LocalRunFolder::Place place) {
  std::vector<Path> homes{state_home()}, folders;
  if (place == LocalRunFolder::Place::kAnywhere) homes.push_back(private_temporary_folder(false));
  for (const Path& home : homes) {
    if (home.empty()) continue;
    std::error_code error;
    const Path parent = std::filesystem::absolute(home, error) / "local-runs";
    delete_old_run_folders(parent);
    std::set<std::string> prefixes;
    for (const std::string& key : keys) prefixes.insert(run_folder_prefix(parent, key));
    std::set<Path> found;
    auto entry = std::filesystem::directory_iterator(parent, error);
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
      const std::string name = entry->path().filename().string();
      if (prefixes.contains(name.substr(0, name.find_last_not_of("0123456789") + 1)))
        found.insert(entry->path());
    }
    folders.insert(folders.end(), found.begin(), found.end());
  }
  return folders;
}

}  // namespace

Result<LocalRunFolder> LocalRunFolder::open(const std::vector<std::string>& keys, Place place,
                                            const std::function<bool(const Path&)>& fits) {
  const auto enter = [](Path folder, Descriptor lock) {
    record_resume_command(folder);
    ::utimensat(AT_FDCWD, folder.c_str(), nullptr, 0);
    return LocalRunFolder(std::move(folder), std::move(lock));
  };
  for (Path& folder : existing_run_folders(keys, place)) {
    auto lock = lock_run_folder(folder);
    if (!lock || !fits(folder)) continue;
    if (check_place_for_pool(folder.parent_path(), kMinFreeResumeBytes))
      return enter(std::move(folder), std::move(*lock));
    std::fprintf(
        stderr,
        "muster: warning: the state in %s cannot be resumed until that directory has free space\n",
        printable(folder.string(), 4000).c_str());
  }
  MUSTER_TRY(const Path parent, parent_of_run_folders(place));
  std::error_code error;
  std::filesystem::create_directories(parent, error);
  if (error) return fail(with_state_advice(parent.string() + ": " + error.message()));
  const std::string prefix = run_folder_prefix(parent, keys.front());
  constexpr int kMaxCopies = 1000;
  for (int copy = 0; copy < kMaxCopies; ++copy) {
    Path folder = std::filesystem::absolute(parent, error) / (prefix + std::to_string(copy));
    if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
      return fail(with_state_advice(folder.string() + ": " + std::strerror(errno)));
    }
    auto lock = lock_run_folder(folder);
    if (!lock && lock.error().code == Code::kUnavailable) continue;
    if (!lock) return fail(with_state_advice(lock.error().message));
    if (fits(folder)) return enter(std::move(folder), std::move(*lock));
  }
  return fail(with_state_advice(parent.string() + ": 1000 directories of this command are in use"));
}

void LocalRunFolder::remove() const { delete_run_folder(path_); }

}  // namespace muster::cli
