#include "io/hub/parallel_download.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <thread>
#include <utility>

#include "base/guarded.h"

namespace muster::io {

Status download_in_parallel(const std::vector<HubFile>& files, const FileDownload& download,
                            const DownloadProgress& progress, const Fetch& fetch) {
  std::atomic<size_t> next = 0;
  std::mutex mutex;  // Guards the callbacks, `outcome` and `total`.
  Status outcome;
  uint64_t total = 0;
  const auto say = [&](const std::string& what) {
    const std::lock_guard lock(mutex);
    fetch.say(what);
  };
  const auto stopped = [&] {
    const std::lock_guard lock(mutex);
    return !outcome || fetch.stopped();
  };
  const auto download_rest = [&]() -> Status {
    for (size_t i = next++; i < files.size(); i = next++) {
      uint64_t counted = 0;
      const auto count = [&](uint64_t bytes) {
        const std::lock_guard lock(mutex);
        progress(total += bytes - std::exchange(counted, bytes));
      };
      MUSTER_TRY_STATUS(download(files[i], count, {say, stopped}));
      const std::lock_guard lock(mutex);
      total += files[i].bytes - counted;
    }
    return {};
  };
  std::vector<std::jthread> streams;
  while (streams.size() < std::min(files.size(), kMaxDownloadStreams)) {
    streams.emplace_back([&] {
      Status status = guarded(download_rest);
      const std::lock_guard lock(mutex);
      if (outcome) outcome = std::move(status);
    });
  }
  streams.clear();
  return outcome;
}

}  // namespace muster::io
