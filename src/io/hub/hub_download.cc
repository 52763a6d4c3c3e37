#include "io/hub/hub_download.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

#include "io/hub/hub_response.h"
#include "io/hub/partial_blob.h"

namespace muster::io {
namespace {

// The Hub may refuse to send a larger file in one response, so it is requested in ranges.
constexpr uint64_t kMaxHttpFileBytes = 50'000'000'000, kRangeBytes = 10'000'000'000;
constexpr int kMaxFruitlessAttempts = 3;
constexpr std::chrono::milliseconds kDownloadBackoff{500};
// A lock whose holder has downloaded nothing for this long is ignored. It exceeds the five minutes
// for which the holder may be waiting out a rate limit.
constexpr std::chrono::minutes kStalledLockTimeout{6};

// Waits for the lock of a blob, which only saves duplicate downloads. The lock lasts as long as the
// descriptor. Returns without it if the file system has no locks or the holder has stalled.
Result<Descriptor> lock_blob(const Path& lock, const Path& blob, const Fetch& fetch) {
  using std::chrono::steady_clock;
  Descriptor file(::open(lock.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666));
  const auto began = steady_clock::now();
  auto last_growth = began;
  std::chrono::seconds reported{0};
  uint64_t seen = 0;
  while (file.fd >= 0 && ::flock(file.fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    if (fetch.stopped()) return fail(Code::kInterrupted, "the model is no longer needed");
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    const auto now = steady_clock::now();
    const auto waited = std::chrono::floor<std::chrono::seconds>(now - began);
    if (std::exchange(reported, waited) == waited) continue;
    fetch.say("waiting for another process's download (" + std::to_string(waited.count()) + " s)");
    const uint64_t bytes = partial_bytes(blob);
    if (std::exchange(seen, bytes) != bytes) last_growth = now;
    if (now - last_growth > kStalledLockTimeout) break;
  }
  return file;
}

// The download of one blob.
struct BlobDownload {
  const HubClient& client;
  HubCache& cache;
  const HubCommit& at;
  const HubFile& file;
  const DownloadProgress& progress;
  const HubCall& call;

  [[nodiscard]] Error bad_response(const std::string& what) const {
    // Another machine or a later attempt may get the right bytes.
    return {Code::kTryLater, at.name + "/" + file.path + ": " + what};
  }

  [[nodiscard]] Error too_large() const {
    return {Code::kNotFound,
            file.path +
                ": the Hub did not serve this file of over 50 GB by plain HTTP; run 'hf download " +
                at.name + " " + file.path + " --revision " + at.commit + "' on each worker"};
  }

  // One request for the bytes that are missing, or for the next range of them.
  Status request_rest(PartialBlob& partial, const HubCall& attempt) const {
    const auto write = [&](uint64_t offset, std::string_view piece) -> Status {
      if (offset + piece.size() > file.bytes) {
        return fail(bad_response("the Hub sent more bytes than it listed"));
      }
      MUSTER_TRY_STATUS(partial.write(offset, piece));
      progress(partial.size());
      return {};
    };
    const uint64_t end =
        file.bytes > kMaxHttpFileBytes ? std::min(file.bytes, partial.size() + kRangeBytes) : 0;
    MUSTER_TRY_STATUS(client.download(at, file.path, partial.size(), end, write, attempt));
    if (partial.size() >= (end > 0 ? end : file.bytes)) return {};
    return fail(bad_response("the Hub sent fewer bytes than it listed"));
  }

  Status complete(PartialBlob& partial) const {
    uint64_t furthest = partial.size();
    HubCall renewed = call;  // Progress renews the time for waiting out rate limits.
    const auto max_wait = call.wait_until - std::chrono::steady_clock::now();
    for (int fruitless = 0; partial.size() < file.bytes;) {
      Status attempt = request_rest(partial, renewed);
      if (attempt) continue;
      if (!is_hub_outage(attempt.error())) return attempt;
      fruitless = partial.size() > furthest ? 0 : fruitless + 1;
      if (fruitless == 0) renewed.wait_until = std::chrono::steady_clock::now() + max_wait;
      furthest = std::max(furthest, partial.size());
      if (fruitless == kMaxFruitlessAttempts) {
        return furthest == 0 && file.bytes > kMaxHttpFileBytes ? fail(too_large()) : attempt;
      }
      MUSTER_TRY_STATUS(
          wait_reporting(kDownloadBackoff * fruitless, "retrying " + file.path, call.fetch));
    }
    return {};
  }

  // Whether the finished file on the disk has the right hash.
  Result<bool> complete_and_verify(PartialBlob& partial) const {
    MUSTER_TRY_STATUS(complete(partial));
    MUSTER_TRY_STATUS(partial.sync());
    if (cache.has_content(partial.path(), file, call.fetch)) return true;
    if (call.fetch.stopped()) return fail(Code::kInterrupted, "the model is no longer needed");
    return false;
  }

  Status fill_and_publish(PartialBlob& partial) const {
    MUSTER_TRY_STATUS(partial.resume(file.bytes, call.fetch));
    const bool was_resumed = partial.size() > 0;
    MUSTER_TRY(bool is_right, complete_and_verify(partial));
    if (!is_right && was_resumed) {  // The earlier bytes may be the wrong ones.
      MUSTER_TRY_STATUS(partial.write(0, ""));
      MUSTER_TRY(is_right, complete_and_verify(partial));
    }
    if (is_right) return partial.publish();
    partial.discard();
    return fail(bad_response("the downloaded bytes do not match the Hub's hash"));
  }

  [[nodiscard]] Status run() const {
    const Path blob = cache.blob(at.name, file);
    MUSTER_TRY(const Descriptor lock, lock_blob(cache.lock(at.name, file), blob, call.fetch));
    if (cache.has_content(blob, file, call.fetch)) return {};
    PartialBlob partial(blob);
    Status filled = fill_and_publish(partial);
    if (filled) return {};
    // Another process may have published the blob and removed this one's file.
    const bool is_published = cache.has_content(blob, file, call.fetch);
    if (is_published || filled.error().code == Code::kDisk) partial.discard();
    return is_published ? Status() : filled;
  }
};

}  // namespace

Status download_file(const HubClient& client, HubCache& cache, const HubCommit& at,
                     const HubFile& file, const DownloadProgress& progress, const HubCall& call) {
  if (cache.has_content(cache.snapshot(at) / file.path, file, call.fetch)) return {};
  if (call.fetch.stopped()) return fail(Code::kInterrupted, "the model is no longer needed");
  MUSTER_TRY_STATUS(cache.prepare(at, file));
  const BlobDownload download{client, cache, at, file, progress, call};
  MUSTER_TRY_STATUS(download.run());
  return cache.link(at, file, call.fetch);
}

}  // namespace muster::io
