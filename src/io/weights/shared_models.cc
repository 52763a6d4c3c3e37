#include "io/weights/shared_models.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <thread>

#include "base/disk/file_system.h"
#include "io/hub/file_progress.h"
#include "io/hub/hub_cache.h"
#include "io/weights/partial_file.h"
#include "wire/model/shared_weights.h"

namespace muster::io {
namespace {

using SteadyClock = std::chrono::steady_clock;

Error download_interrupted() { return {Code::kInterrupted, "the model is no longer needed"}; }

// The message goes to the researcher, so it has no path of this machine.
Error worker_disk_error(const std::string& what) {
  return {Code::kDisk, "this machine cannot store the shared weights: " + what};
}

bool is_transient(Code code) {
  return code == Code::kUnavailable || code == Code::kTryLater || code == Code::kPermission;
}

// Bytes that are in the file at `path`; 0 if there is none.
uint64_t size_or_zero(const Path& path) {
  std::error_code error;
  const uint64_t size = std::filesystem::file_size(path, error);
  return error ? 0 : size;
}

Path partial_path(const Path& target) { return target.string() + ".part"; }

// The download is the pinned directory only if the ordinary source recognizes it as such.
Result<Path> confirm_download(const Result<Path>& found, const Path& downloaded) {
  if (found || found.error().code == Code::kInterrupted) return found;
  if (found.error().code == Code::kDisk) return fail(worker_disk_error("they cannot be read"));
  return fail(Code::kUnsupported, "the shared files of the " + downloaded.filename().string() +
                                      " do not match its pin");
}

}  // namespace

// Reports the progress of a download at most once a second.
class SharedModels::Meter {
 public:
  Meter(const Fetch& fetch, uint64_t done, uint64_t total)
      : fetch_(fetch), done_(done), total_(total) {}

  void add(uint64_t bytes) {
    done_ += bytes;
    const auto now = SteadyClock::now();
    if (now < next_) return;
    next_ = now + std::chrono::seconds(1);
    if (fetch_.count_shared) fetch_.count_shared(done_, total_);
    // In MB even for large models: the coordinator gives up on a status that does not change.
    fetch_.say("downloading shared weights: " + std::to_string(done_ / 1'000'000) + " of " +
               std::to_string(total_ / 1'000'000) + " MB");
  }

 private:
  const Fetch& fetch_;
  uint64_t done_, total_;
  SteadyClock::time_point next_;
};

SharedModels::SharedModels(ModelSource& others, ChunkSource& server, Path folder, Retry retry)
    : others_(others), server_(server), folder_(std::move(folder)), retry_(retry) {
  clear();
}

Result<Path> SharedModels::obtain(const pb::ModelPin& model, const Fetch& fetch) {
  if (!model.has_shared()) return others_.obtain(model, fetch);
  MUSTER_TRY_STATUS(wire::check_shared(model));
  if (auto local = others_.obtain(model, fetch)) return local;
  MUSTER_TRY(const Path folder, download(model, wire::kSharedModel, fetch));
  pb::ModelPin here = model;
  here.set_path(folder.string());
  return confirm_download(others_.obtain(here, fetch), folder);
}

Result<Path> SharedModels::obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) {
  if (!model.has_shared()) return others_.obtain_part(model, part, fetch);
  MUSTER_TRY_STATUS(wire::check_shared(model));
  if (auto local = others_.obtain_part(model, part, fetch)) return local;
  const bool is_tokenizer = part == Part::kTokenizer;
  MUSTER_TRY(const Path folder,
             download(model, is_tokenizer ? wire::kSharedTokenizer : wire::kSharedAdapter, fetch));
  pb::ModelPin here = model;
  pb::ModelOptions& options = *here.mutable_options();
  (is_tokenizer ? options.mutable_tokenizer() : options.mutable_adapter())
      ->set_path(folder.string());
  return confirm_download(others_.obtain_part(here, part, fetch), folder);
}

void SharedModels::release(const pb::ModelPin& model) {
  others_.release(model);
  const auto download = downloads_.extract(wire::shared_files_id(model));
  std::error_code ignored;
  if (!download.empty()) std::filesystem::remove_all(download.mapped(), ignored);
  if (downloads_.empty()) clear();
}

uint64_t SharedModels::trim_shared(const pb::ModelPin& model, uint64_t max_bytes) {
  const std::string spared = wire::shared_files_id(model);
  uint64_t left = 0;
  std::erase_if(downloads_, [&](const auto& entry) {
    if (entry.first == spared) return false;
    if (const uint64_t bytes = bytes_in_tree(entry.second); bytes <= max_bytes - left) {
      left += bytes;
      return false;
    }
    std::error_code ignored;
    std::filesystem::remove_all(entry.second, ignored);
    return true;
  });
  return left;
}

void SharedModels::clear() {
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

// The name is random, because another job could otherwise give it as the path of its model.
Result<Path> SharedModels::prepare_folder(const pb::ModelPin& model) {
  if (::mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) {
    return fail(worker_disk_error(std::strerror(errno)));
  }
  return downloads_.try_emplace(wire::shared_files_id(model), folder_ / random_suffix())
      .first->second;
}

Result<Path> SharedModels::download(const pb::ModelPin& model, std::string_view part,
                                    const Fetch& fetch) {
  MUSTER_TRY(const Path folder, prepare_folder(model));
  uint64_t done = 0, total = 0;
  for (const pb::SharedFile& file : model.shared().files()) {
    if (!wire::is_in_part(file, part)) continue;
    const Path target = folder / file.name();
    total += file.bytes();
    done += std::min(file.bytes(), size_or_zero(target) + size_or_zero(partial_path(target)));
  }
  MUSTER_TRY_STATUS(fetch.make_room(folder, total - done));
  Meter meter(fetch, done, total);
  Status downloaded;
  for (const pb::SharedFile& file : model.shared().files()) {
    if (downloaded && wire::is_in_part(file, part))
      downloaded = download_file(folder, file, meter, fetch);
  }
  server_.close();
  MUSTER_TRY_STATUS(downloaded);
  std::error_code error;
  return std::filesystem::absolute(folder / part, error);
}

Status SharedModels::download_file(const Path& folder, const pb::SharedFile& file, Meter& meter,
                                   const Fetch& fetch) {
  const Path target = folder / file.name();
  std::error_code error;
  if (std::filesystem::exists(target, error)) return {};
  std::filesystem::create_directories(target.parent_path(), error);
  if (error) return fail(worker_disk_error(error.message()));
  PartialFile partial(partial_path(target), file);
  FileProgress resuming("resuming a download", fetch);
  for (bool is_hashed = false; !is_hashed;) {
    if (fetch.stopped()) return fail(download_interrupted());
    const auto caught_up = partial.catch_up();
    if (!caught_up) return fail(worker_disk_error(caught_up.error().message));
    MUSTER_TRY_STATUS(resuming.at(partial.hashed()));
    is_hashed = *caught_up;
  }
  RoomWatch room(folder);
  while (!partial.is_whole()) {
    MUSTER_TRY(const std::string data, read_patiently(file, partial.received(), fetch));
    if (data.empty()) break;
    MUSTER_TRY_STATUS(room.take(data.size()));
    const Status appended = partial.append(data);
    if (!appended) return fail(worker_disk_error(appended.error().message));
    meter.add(data.size());
  }
  Status finished = partial.is_whole() ? partial.finish(target) : fail(Code::kDataLoss, "");
  if (finished || finished.error().code == Code::kUnsupported) return finished;
  if (finished.error().code != Code::kDataLoss) {
    return fail(worker_disk_error(finished.error().message));
  }
  server_.report_damage(file, fetch);
  return fail(Code::kDataLoss, "the server's copy of " + file.name() +
                                   " is damaged; run the same command to upload it again");
}

Result<std::string> SharedModels::read_patiently(const pb::SharedFile& file, uint64_t offset,
                                                 const Fetch& fetch) {
  const auto give_up_at = SteadyClock::now() + retry_.patience;
  while (!fetch.stopped()) {
    auto data = server_.read(file, offset, fetch);
    if (data || !is_transient(data.error().code)) return data;
    if (SteadyClock::now() >= give_up_at) {
      return fail(data.error().in("cannot download the shared weights"));
    }
    std::this_thread::sleep_for(retry_.pause);
  }
  return fail(download_interrupted());
}

}  // namespace muster::io
