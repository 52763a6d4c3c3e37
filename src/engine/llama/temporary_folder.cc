#include "engine/llama/temporary_folder.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include "base/byte_size.h"

namespace muster::engine::llama {
namespace {

namespace fs = std::filesystem;

// An empty file counts as one block, which bounds their number.
int64_t bytes_on_disk(const struct stat& file) {
  return std::max<int64_t>(4096, int64_t{file.st_blocks} * 512);
}

// It includes the deleted files that the engine still has open.
int64_t temporary_bytes(const Path& folder, pid_t engine) {
  int64_t bytes = 0;
  struct stat file {};
  std::error_code error, ignored;
  const auto options = fs::directory_options::skip_permission_denied;
  for (fs::recursive_directory_iterator entry(folder, options, error), end; !error && entry != end;
       entry.increment(error)) {
    if (::lstat(entry->path().c_str(), &file) == 0) bytes += bytes_on_disk(file);
  }
  for (fs::directory_iterator entry("/proc/" + std::to_string(engine) + "/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    const bool is_inside = fs::read_symlink(*entry, ignored).string().starts_with(folder.string());
    if (is_inside && ::stat(entry->path().c_str(), &file) == 0 && file.st_nlink == 0)
      bytes += bytes_on_disk(file);
  }
  return bytes;
}

// The worker notices the engine's end by its socket, so no copy of that may stay open.
void close_all_but(int kept) {
  std::vector<int> open;
  std::error_code error;
  for (fs::directory_iterator entry("/proc/self/fd", error), end; !error && entry != end;
       entry.increment(error))
    open.push_back(static_cast<int>(std::strtol(entry->path().filename().c_str(), nullptr, 10)));
  for (const int fd : open) {
    if (fd != kept && fd != STDERR_FILENO) ::close(fd);
  }
}

// `alive` reaches its end when the engine does. The worker kills the engine's process group, and
// systemd and Slurm ask all processes to stop, so this one has its own session and waits.
[[noreturn]] void guard_folder(const Path& folder, pid_t engine, int alive, int64_t max_bytes) {
  constexpr int kIntervalMs = 200;
  ::setsid();
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGPIPE}) ::signal(signal, SIG_IGN);
  close_all_but(alive);
  pollfd watched{alive, POLLIN, 0};
  while (::getppid() == engine && ::poll(&watched, 1, kIntervalMs) <= 0) {
    if (temporary_bytes(folder, engine) <= max_bytes || ::getppid() != engine) continue;
    std::fprintf(stderr, "muster-engine: ended, because its temporary files exceed %s\n",
                 format_bytes(max_bytes).c_str());
    ::kill(engine, SIGKILL);
  }
  std::error_code ignored;
  fs::remove_all(folder, ignored);
  ::_exit(0);
}

}  // namespace

Path make_temporary_folder(int64_t max_bytes) {
  const char* base = std::getenv("TMPDIR");
  const std::string parent = base != nullptr && *base == '/' ? base : "/tmp";
  const auto failure = [&] {
    std::fprintf(stderr,
                 "muster-engine: note: cannot make a folder for the GPU driver in %s: %s; if the "
                 "GPU fails, set TMPDIR to a writable folder\n",
                 parent.c_str(), std::strerror(errno));
    return Path();
  };
  std::string name = parent + "/muster-engine-XXXXXX";
  if (::mkdtemp(name.data()) == nullptr) return failure();
  std::error_code ignored;
  Path folder = fs::weakly_canonical(name, ignored);
  const pid_t engine = ::getpid();
  std::array<int, 2> ends{};
  const pid_t guard = ::pipe2(ends.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  if (guard == 0) guard_folder(folder, engine, ends[0], max_bytes);
  if (guard < 0) {
    Path failed = failure();
    ::rmdir(name.c_str());
    return failed;
  }
  ::close(ends[0]);  // The other end stays open for good.
  ::setenv("TMPDIR", folder.c_str(), 1);
  return folder;
}

}  // namespace muster::engine::llama
