#include "io/weights/weight_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/byte_size.h"
#include "base/cause.h"
#include "base/hex.h"
#include "wire/model/chunk_window.h"
#include "wire/model/shared_weights.h"

namespace muster::io {
namespace {

constexpr char kPartialSuffix[] = ".part";

Error server_disk_error(const std::string& what, bool is_full = false) {
  const std::string message = "the server cannot store shared weights: " + what;
  if (is_full) return {Code::kTryLater, message + "; try again later", Cause::kPoolFull};
  return {Code::kDisk, message};
}

}  // namespace

WeightStore::WeightStore(Path folder, Limits limits) : folder_(std::move(folder)), limits_(limits) {
  std::error_code error;
  std::filesystem::directory_iterator file(folder_, error);
  for (; !error && file != std::filesystem::directory_iterator(); file.increment(error)) {
    const std::string key = file->path().stem().string();
    const bool is_complete = !file->path().has_extension();
    struct stat status {};
    if (!is_hex(key, 64) || file->path() != path_of(key, is_complete)) continue;
    if (::stat(file->path().c_str(), &status) != 0) continue;
    const auto size = static_cast<uint64_t>(status.st_size);
    entries_[key] = {size, size, is_complete, false, Clock::from_time_t(status.st_mtime)};
  }
}

WeightStore::Sizes WeightStore::sizes_of(const std::string& researcher,
                                         const pb::SharedWeights& shared) {
  Sizes sizes;
  for (const pb::SharedFile& file : shared.files()) {
    sizes[wire::shared_file_key(researcher, file)] = file.bytes();
  }
  return sizes;
}

Path WeightStore::path_of(const std::string& key, bool is_complete) const {
  return folder_ / (is_complete ? key : key + kPartialSuffix);
}

// ---- Space.

Result<uint64_t> WeightStore::free_disk_bytes() const {
  if (::mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) {
    const int error = errno;
    return fail(server_disk_error(std::strerror(error), error == ENOSPC));
  }
  std::error_code error;
  const uint64_t available = std::filesystem::space(folder_, error).available;
  if (error) return fail(server_disk_error(error.message()));
  return available;
}

WeightStore::Keys WeightStore::reserved_since(Time time) const {
  Keys keys;
  for (const auto& [sizes, until] : reservations_) {
    if (until < time) continue;
    for (const auto& [key, bytes] : sizes) keys.insert(key);
  }
  return keys;
}

// A reservation that ended after `needed` was determined still counts: its job may have begun in
// between.
Result<WeightStore::Keys> WeightStore::choose_victims(const Sizes& wanted, const Needed& needed,
                                                      uint64_t free_bytes) const {
  const Keys reserved = reserved_since(needed.as_of);
  uint64_t wanted_bytes = 0, stored = 0, kept = 0, evictable = 0;
  size_t files = wanted.size();
  std::vector<std::pair<Time, std::string>> candidates;
  for (const auto& [key, bytes] : wanted) wanted_bytes += bytes;
  for (const auto& [key, entry] : entries_) {
    stored += entry.received;
    if (wanted.contains(key)) continue;
    ++files;
    if (reserved.contains(key) || (entry.is_complete && needed.keys.contains(key))) {
      kept += entry.bytes;
    } else {
      evictable += entry.received;
      candidates.emplace_back(entry.used_at, key);
    }
  }
  if (wanted_bytes > limits_.quota_bytes && !limits_.is_quota_soft) {
    return fail(Code::kUnsupported, "the model's files have " + format_bytes(wanted_bytes) +
                                        ", and the server's quota for shared weights is " +
                                        format_bytes(limits_.quota_bytes) +
                                        "; ask the operator to raise --shared_weights_gb");
  }
  const uint64_t disk = std::max(stored + free_bytes, limits_.spare_disk_bytes);
  const uint64_t quota = limits_.is_quota_soft
                             ? std::max(disk / 2, limits_.quota_bytes + wanted_bytes)
                             : limits_.quota_bytes;
  const uint64_t limit = std::min(quota, disk - limits_.spare_disk_bytes);
  const auto fits = [&] { return wanted_bytes + kept + evictable <= limit && files <= kMaxFiles; };
  std::sort(candidates.begin(), candidates.end());
  Keys victims;
  for (const auto& [used_at, key] : candidates) {
    if (fits() && evictable <= limits_.quota_bytes) break;
    victims.insert(key);
    evictable -= entries_.at(key).received;
    --files;
  }
  if (fits()) return victims;
  if (files > kMaxFiles) {
    return fail(Code::kTryLater, "the server holds 8192 shared files already; try again later",
                Cause::kPoolFull);
  }
  const char* bound = limit < quota ? "disk" : "quota";
  return fail(Code::kTryLater,
              "the model's files have " + format_bytes(wanted_bytes) + ", and the server's " +
                  bound + " has room for " + format_bytes(limit - std::min(limit, kept)) +
                  " beside running jobs and uploads; try again later",
              Cause::kPoolFull);
}

Result<std::vector<WeightStore::Progress>> WeightStore::reserve(const std::string& researcher,
                                                                const pb::SharedWeights& shared,
                                                                const Needed& needed, Time now) {
  sweep(now);
  MUSTER_TRY(const uint64_t free_bytes, free_disk_bytes());
  const Sizes wanted = sizes_of(researcher, shared);
  std::unique_lock lock(mutex_);
  if (reservations_.size() >= kMaxReservations && !reservations_.contains(wanted)) {
    return fail(Code::kTryLater, "the server has 256 recent uploads already; try again later",
                Cause::kPoolFull);
  }
  MUSTER_TRY(const Keys victims, choose_victims(wanted, needed, free_bytes));
  for (const std::string& key : victims) entries_.erase(key);
  reservations_[wanted] = now + kReservation;
  std::vector<Progress> progress;
  for (const pb::SharedFile& file : shared.files()) {
    Entry& entry = entries_[wire::shared_file_key(researcher, file)];
    entry.is_suspect |= entry.is_complete && entry.received != file.bytes();
    entry.bytes = file.bytes();
    entry.used_at = now;
    progress.push_back(
        {std::min(entry.received, entry.bytes), entry.is_complete && !entry.is_suspect});
  }
  lock.unlock();
  remove_files(victims);
  return progress;
}

void WeightStore::sweep(Time now) {
  Keys abandoned;
  {
    std::lock_guard lock(mutex_);
    // An ended reservation is remembered a little longer; see choose_victims().
    std::erase_if(reservations_, [&](const auto& one) { return one.second + kReservation < now; });
    for (const auto& [key, entry] : entries_) {
      if (!entry.is_complete && entry.used_at + kKeepPartial < now) abandoned.insert(key);
    }
    for (const std::string& key : abandoned) entries_.erase(key);
  }
  remove_files(abandoned);
}

void WeightStore::remove_files(const Keys& keys) {
  for (const std::string& key : keys) {
    writing_.erase(key);
    std::erase_if(early_, [&](const EarlyChunk& chunk) { return chunk.key == key; });
    std::error_code ignored;
    for (const bool is_complete : {false, true}) {
      std::filesystem::remove(path_of(key, is_complete), ignored);
    }
  }
}

// ---- Uploads.

Result<WeightStore::Progress> WeightStore::write(const std::string& researcher,
                                                 const pb::SharedFile& file, uint64_t offset,
                                                 std::string_view data, Time now) {
  const std::string key = wire::shared_file_key(researcher, file);
  std::unique_lock lock(mutex_);
  const auto covers = [&](const auto& one) { return one.second > now && one.first.contains(key); };
  if (!entries_.contains(key) || std::none_of(reservations_.begin(), reservations_.end(), covers)) {
    return fail(Code::kTryLater, "the server has no space reserved for this upload");
  }
  Entry& entry = entries_.at(key);  // Only this thread erases entries.
  if (entry.is_complete && !entry.is_suspect) return Progress{entry.bytes, true};
  const bool was_complete = entry.is_complete;
  lock.unlock();

  auto& partial = writing_[key];
  if (!partial) partial = std::make_unique<PartialFile>(path_of(key, was_complete), file);
  auto progress = advance(key, *partial, was_complete, offset, data);
  if (!progress) remove_files({key});
  if (progress && progress->verified) writing_.erase(key);

  lock.lock();
  entry.received = progress ? progress->received : 0;
  entry.is_complete = progress && (progress->verified || was_complete);
  entry.is_suspect = entry.is_complete && !progress->verified;
  const bool is_disk = !progress && (progress.error().code == Code::kDisk ||
                                     progress.error().code == Code::kNotFound);
  if (!is_disk) return progress;
  const Error& error = progress.error();
  return fail(server_disk_error(error.message, error.cause == Cause::kPoolFull));
}

Result<WeightStore::Progress> WeightStore::advance(const std::string& key, PartialFile& file,
                                                   bool is_complete, uint64_t offset,
                                                   std::string_view data) {
  if (is_complete && !file.is_whole()) return fail(Code::kDataLoss, "the stored copy was damaged");
  MUSTER_TRY(const bool is_hashed, file.catch_up());
  if (is_hashed) MUSTER_TRY_STATUS(append_in_order(key, file, offset, data));
  if (!is_hashed || !file.is_whole()) return Progress{file.received(), false};
  MUSTER_TRY_STATUS(file.finish(path_of(key, true)));
  return Progress{file.received(), true};
}

// The client sends a dropped chunk again, because no reply counts it as received.
Status WeightStore::append_in_order(const std::string& key, PartialFile& file, uint64_t offset,
                                    std::string_view data) {
  constexpr uint64_t kMaxGapBytes = wire::ChunkWindow::kMaxSize * wire::kSharedChunkBytes;
  if (offset < file.received() || offset - file.received() > kMaxGapBytes) return {};
  if (offset > file.received()) {
    if (early_.size() == kMaxEarlyChunks) early_.pop_front();
    early_.push_back({key, offset, std::string(data)});
    return {};
  }
  MUSTER_TRY_STATUS(file.append(data));
  while (true) {
    const auto next = std::ranges::find_if(early_, [&](const EarlyChunk& chunk) {
      return chunk.key == key && chunk.offset <= file.received();
    });
    if (next == early_.end()) return {};
    if (next->offset == file.received()) MUSTER_TRY_STATUS(file.append(next->data));
    early_.erase(next);
  }
}

// ---- Jobs.

Status WeightStore::hold(const std::string& researcher, const pb::SharedWeights& shared, Time now) {
  const Sizes sizes = sizes_of(researcher, shared);
  std::lock_guard lock(mutex_);
  for (const auto& [key, bytes] : sizes) {
    const auto entry = entries_.find(key);
    if (entry != entries_.end() && entry->second.is_complete) continue;
    return fail(Code::kNotFound,
                "you have not uploaded all files that this job shares; "
                "'muster run --share_weights' uploads them");
  }
  if (reservations_.size() < kMaxReservations || reservations_.contains(sizes)) {
    reservations_[sizes] = now + kReservation;
  }
  return {};
}

void WeightStore::release(const std::string& researcher, const pb::SharedWeights& shared,
                          Time now) {
  const Sizes sizes = sizes_of(researcher, shared);
  std::lock_guard lock(mutex_);
  if (const auto found = reservations_.find(sizes); found != reservations_.end()) {
    found->second = now;
  }
}

// The entry stays as an empty upload, because only the writing thread erases entries.
void WeightStore::discard(const Keys& keys, Time now) {
  for (const std::string& key : keys) {
    const Path path = path_of(key, true);
    // Closing the file frees its blocks, which takes long, and happens after the lock is released.
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    const std::lock_guard lock(mutex_);
    const auto entry = entries_.find(key);
    if (entry == entries_.end() || reserved_since(now).contains(key)) continue;
    if (::unlink(path.c_str()) == 0) entry->second = {};
  }
}

Result<std::string> WeightStore::read(const std::string& key, uint64_t offset) {
  const Error lost{Code::kDataLoss,
                   "the server no longer has the shared files; run the same command again"};
  std::unique_lock lock(mutex_);
  const auto entry = entries_.find(key);
  if (entry == entries_.end() || !entry->second.is_complete) return fail(lost);
  const uint64_t size = entry->second.received;
  lock.unlock();
  const size_t bytes = std::min<uint64_t>(size - std::min(size, offset), wire::kSharedChunkBytes);
  auto data = read_range(path_of(key, true), offset, bytes);
  if (data && data->size() == bytes) return data;
  if (!data && data.error().code == Code::kDisk) {
    return fail(data.error().in("the server cannot read the shared files"));
  }
  suspect(key);
  return fail(lost);
}

void WeightStore::suspect(const std::string& key) {
  std::lock_guard lock(mutex_);
  const auto entry = entries_.find(key);
  if (entry != entries_.end() && entry->second.is_complete) entry->second.is_suspect = true;
}

}  // namespace muster::io
