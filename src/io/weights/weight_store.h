#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "io/weights/partial_file.h"
#include "wire/pb.h"

namespace muster::io {

// The server's copies of shared files: one folder, with each file under its storage key
// (wire::shared_file_key) and unfinished uploads as KEY.part. The folder is the only state, so both
// survive a restart.
//
// An upload first reserves space for all of its files. A reservation lasts kReservation and may be
// renewed. Space is made by evicting, least recently used first, files that are neither reserved
// nor needed by a running job. Files and reservations together stay within the quota.
//
// Threads: reserve(), write() and sweep() use the disk and belong to one thread. read() uses the
// disk on any thread. The other methods never wait for the disk.
class WeightStore {
 public:
  using Clock = std::chrono::system_clock;
  using Time = Clock::time_point;
  using Keys = std::set<std::string>;
  static constexpr std::chrono::minutes kReservation{2};
  static constexpr std::chrono::hours kKeepPartial{24};
  static constexpr size_t kMaxFiles = 8192, kMaxReservations = 256, kMaxEarlyChunks = 64;

  struct Limits {
    uint64_t quota_bytes = 0;
    uint64_t spare_disk_bytes = 1'000'000'000;  // Left free for the database.
    // Files in use may exceed the quota: up to half of the available disk, or by one model.
    bool is_quota_soft = false;
  };
  struct Progress {
    uint64_t received = 0;
    bool verified = false;
    bool operator==(const Progress&) const = default;
  };
  // The files that running jobs need, and a time before that was determined.
  struct Needed {
    Keys keys;
    Time as_of;
  };

  // Reads the folder, which is created (0700) at the first upload.
  WeightStore(Path folder, Limits limits);

  // Reserves space for files that have passed wire::check_shared, and returns how far each is.
  // kUnsupported: they exceed the quota. kTryLater: the space is in use. Nothing is evicted then.
  Result<std::vector<Progress>> reserve(const std::string& researcher,
                                        const pb::SharedWeights& shared, const Needed& needed,
                                        Time now);

  // Appends a chunk if `offset` is where the file ends, and keeps the file once it is whole and
  // verified. A chunk that has overtaken others within a wire::ChunkWindow waits in memory. The
  // caller continues at the returned offset until then. kTryLater: the file is not reserved, or the
  // disk is full. kDataLoss, kUnsupported: it had another digest or format and was deleted.
  Result<Progress> write(const std::string& researcher, const pb::SharedFile& file, uint64_t offset,
                         std::string_view data, Time now);

  // Deletes unfinished uploads that have not been touched for kKeepPartial.
  void sweep(Time now);

  // Keeps a job's files from eviction while it is being submitted. kNotFound: this researcher has
  // not uploaded one of them.
  Status hold(const std::string& researcher, const pb::SharedWeights& shared, Time now);
  // Ends the reservation: the submit was answered, so the files are needed or were refused.
  void release(const std::string& researcher, const pb::SharedWeights& shared, Time now);

  // Deletes these files, unless an upload or a submission has reserved them. Any thread may call
  // it, and it uses the disk.
  void discard(const Keys& keys, Time now);

  // One chunk of a complete file. kDataLoss: the store does not have the file.
  Result<std::string> read(const std::string& key, uint64_t offset);
  // Has the next upload of this file verify it again. It is served meanwhile.
  void suspect(const std::string& key);

 private:
  struct Entry {
    uint64_t bytes = 0, received = 0;
    bool is_complete = false, is_suspect = false;
    Time used_at;
  };
  using Sizes = std::map<std::string, uint64_t>;  // By key.

  static Sizes sizes_of(const std::string& researcher, const pb::SharedWeights& shared);
  [[nodiscard]] Path path_of(const std::string& key, bool is_complete) const;
  Result<uint64_t> free_disk_bytes() const;
  Result<Progress> advance(const std::string& key, PartialFile& file, bool is_complete,
                           uint64_t offset, std::string_view data);
  Status append_in_order(const std::string& key, PartialFile& file, uint64_t offset,
                         std::string_view data);
  void remove_files(const Keys& keys);

  // These require the lock.
  [[nodiscard]] Keys reserved_since(Time time) const;
  [[nodiscard]] Result<Keys> choose_victims(const Sizes& wanted, const Needed& needed,
                                            uint64_t free_bytes) const;

  const Path folder_;
  const Limits limits_;
  std::map<std::string, std::unique_ptr<PartialFile>> writing_;  // Of the writing thread.
  struct EarlyChunk {
    std::string key;
    uint64_t offset = 0;
    std::string data;
  };
  std::deque<EarlyChunk> early_;  // Of the writing thread, oldest first.
  std::mutex mutex_;              // Guards what follows. Never held while data is read or written.
  std::map<std::string, Entry> entries_;
  std::map<Sizes, Time> reservations_;  // With the time at which each ends.
};

}  // namespace muster::io
