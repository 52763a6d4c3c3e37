#include "io/hub/parallel_download.h"

#include <gtest/gtest.h>

#include <barrier>
#include <thread>

namespace muster::io {
namespace {

const Fetch kQuietFetch{[](const std::string&) {}, [] { return false; }};

TEST(ParallelDownload, RunsSeveralFilesAtOnceAndAddsUpTheirBytes) {
  const std::vector<HubFile> files(2 * kMaxDownloadStreams, HubFile{.bytes = 10});
  std::barrier<> together(kMaxDownloadStreams);
  uint64_t done = 0;
  const auto download = [&](const HubFile&, const DownloadProgress& progress, const Fetch&) {
    progress(4);
    together.arrive_and_wait();
    progress(10);
    return Status();
  };
  EXPECT_TRUE(download_in_parallel(
      files, download, [&](uint64_t bytes) { done = bytes; }, kQuietFetch));
  EXPECT_EQ(done, 10 * files.size());
}

TEST(ParallelDownload, TheFirstErrorStopsTheOthers) {
  const auto download = [](const HubFile& file, const DownloadProgress&,
                           const Fetch& fetch) -> Status {
    if (file.path == "bad") return fail(Code::kDisk, "full");
    while (!fetch.stopped()) std::this_thread::yield();
    return fail(Code::kInterrupted, "stopped");
  };
  const std::vector<HubFile> files = {{.path = "endless"}, {.path = "bad"}};
  EXPECT_EQ(download_in_parallel(
                files, download, [](uint64_t) {}, kQuietFetch)
                .error()
                .code,
            Code::kDisk);
}

}  // namespace
}  // namespace muster::io
