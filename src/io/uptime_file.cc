#include "io/uptime_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

namespace muster::io {
namespace {

std::string uptime_line(uint64_t pool_epoch, bool has_stopped) {
  return std::to_string(pool_epoch) + (has_stopped ? " stopped\n" : " running\n");
}

std::optional<pb::Outage> read_outage(const Path& path, uint64_t pool_epoch, int64_t now_ms) {
  constexpr size_t kMaxLineBytes = 100;
  const std::string line = read_file(path, kMaxLineBytes).value_or("");
  const bool was_stopped = line == uptime_line(pool_epoch - 1, true);
  if (!was_stopped && line != uptime_line(pool_epoch - 1, false)) return std::nullopt;
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return std::nullopt;
  pb::Outage outage;
  outage.set_from_ms(
      std::min<int64_t>(now_ms, file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / 1'000'000));
  outage.set_to_ms(now_ms);
  outage.set_was_stopped(was_stopped);
  return outage;
}

}  // namespace

UptimeFile::UptimeFile(Path path, uint64_t pool_epoch, int64_t now_ms)
    : path_(std::move(path)),
      pool_epoch_(pool_epoch),
      outage_(read_outage(path_, pool_epoch, now_ms)) {
  if (!write_file_atomically(path_, uptime_line(pool_epoch_, false))) return;
  const auto touch = [this](const std::deque<Touch>&) {
    ::utimensat(AT_FDCWD, path_.c_str(), nullptr, 0);
  };
  thread_.emplace(touch, 1, kEvery);
}

UptimeFile::~UptimeFile() {
  thread_.reset();
  [[maybe_unused]] const Status written =
      write_file_atomically(path_, uptime_line(pool_epoch_, true));
}

}  // namespace muster::io
