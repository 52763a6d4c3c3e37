#include "io/state_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace muster::io {

Path StateDir::default_path(const std::string& role) { return state_home() / role; }

Result<StateDir> StateDir::open(const Path& path, const std::string& role) {
  std::error_code error;
  const bool existed = std::filesystem::exists(path, error);
  std::filesystem::create_directories(path, error);
  if (error) {
    return fail(Code::kDisk, path.string() + ": " + error.message() +
                                 "; choose another directory with --state_dir");
  }
  if (!existed) ::chmod(path.c_str(), 0700);
  const Path lock_path = path / "lock";
  const int fd = ::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return fail(Code::kDisk, lock_path.string() + ": " + std::strerror(errno));
  if (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    const int why = errno;
    ::close(fd);
    if (why != EWOULDBLOCK) {  // Some file systems of clusters lock nothing.
      return fail(Code::kDisk, lock_path.string() + ": " + std::strerror(why) +
                                   "; pass a --state_dir on another file system");
    }
    return fail(Code::kUnavailable, "a " + role + " is already running in this state directory (" +
                                        path.string() +
                                        "); stop it first, or pass another --state_dir");
  }
  return StateDir(path, fd);
}

StateDir::StateDir(StateDir&& other) noexcept
    : path_(std::move(other.path_)), lock_(std::exchange(other.lock_, -1)) {}

StateDir::~StateDir() {
  if (lock_ >= 0) ::close(lock_);
}

}  // namespace muster::io
