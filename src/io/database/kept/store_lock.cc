#include "io/database/kept/store_lock.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <chrono>
#include <thread>

namespace muster::io {

Result<Descriptor> lock_store(const Path& store) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  const Path file = store.parent_path() / "lock";
  Descriptor lock(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  while (lock.fd >= 0 && ::flock(lock.fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    if (std::chrono::steady_clock::now() > deadline) {
      return fail(Code::kTryLater, file.string() +
                                       ": another muster command has held this lock for 60 s; "
                                       "resume or end that command");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return lock;
}

}  // namespace muster::io
