#include "io/hub/disk_budget.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/digest.h"
#include "base/disk/file_system.h"
#include "base/hex.h"
#include "io/hub/hub.h"
#include "wire/model/model_needs.h"
#include "wire/model/shared_weights.h"

namespace muster::io {
namespace {

constexpr size_t kCacheNameDigits = 32;

// Only folders that DiskBudget or an engine has named, so that nothing else is ever deleted.
std::vector<Path> caches_oldest_first(const Path& folder) {
  std::vector<std::pair<std::filesystem::file_time_type, Path>> found;
  std::error_code error, ignored;
  std::filesystem::directory_iterator entry(folder, error), end;
  for (; !error && entry != end; entry.increment(error)) {
    if (!is_hex(entry->path().filename().string(), kCacheNameDigits)) continue;
    found.emplace_back(entry->last_write_time(ignored), entry->path());
  }
  std::sort(found.begin(), found.end());
  std::vector<Path> caches;
  for (auto& [time, path] : found) caches.push_back(std::move(path));
  return caches;
}

bool holds_any(const Path& cache, const std::vector<Path>& folders) {
  return std::ranges::any_of(folders, [&](const Path& folder) {
    return folder.string().starts_with((cache / "").string());
  });
}

uint64_t excess_over(uint64_t limit, uint64_t bytes) { return bytes - std::min(limit, bytes); }

}  // namespace

DiskBudget::DiskBudget(uint64_t max_bytes, Path folder, HubSettings hub, ModelSource& others)
    : max_bytes_(max_bytes), folder_(std::move(folder)), hub_(std::move(hub)), others_(others) {
  (void)make_room({}, folder_, 0, {});  // The limit may be lower than it was.
}

Result<Path> DiskBudget::obtain(const pb::ModelPin& model, const Fetch& fetch) {
  // A directory needs no download, but vLLM may have compiled kernels since the last one.
  if (!model.path().empty() && !model.has_shared())
    (void)make_room(model, folder_, 0, fetch.in_use);
  return obtain_within(
      model, model.path().empty(), fetch,
      [&](ModelSource& source, const Fetch& own) { return source.obtain(model, own); });
}

Result<Path> DiskBudget::obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) {
  const pb::ModelOptions& options = model.options();
  const pb::ModelPart& pin = part == Part::kAdapter ? options.adapter() : options.tokenizer();
  return obtain_within(
      model, pin.path().empty(), fetch,
      [&](ModelSource& source, const Fetch& own) { return source.obtain_part(model, part, own); });
}

Result<Path> DiskBudget::obtain_within(const pb::ModelPin& model, bool is_on_hub,
                                       const Fetch& fetch, const Obtain& obtain) {
  Fetch checked = fetch;
  checked.make_room = [&](const Path& target, uint64_t missing) {
    return make_room(model, target, missing, fetch.in_use);
  };
  if (max_bytes_ == 0 || !is_on_hub || hub_.offline) return obtain(others_, checked);
  HubSettings settings = hub_;
  const Path& cache = settings.cache = cache_of(model);
  settings.no_links = false;  // Copies would double the size.
  Hub hub(settings);
  Result<Path> obtained = obtain(hub, checked);
  std::error_code ignored;
  std::filesystem::last_write_time(cache, std::filesystem::file_time_type::clock::now(), ignored);
  if (!obtained && obtained.error().code == Code::kDisk && !holds_any(cache, fetch.in_use))
    std::filesystem::remove_all(cache, ignored);
  return obtained;
}

// The options decide which files of a repository are needed, and the dtype does not.
Path DiskBudget::cache_of(const pb::ModelPin& model) const {
  const std::string key =
      model.name() + "@" + model.commit() + " " + wire::options_digest(model.options());
  return folder_ / sha256(key).hex().substr(0, kCacheNameDigits);
}

// `missing` bytes of `model` are about to be written below `target`.
Status DiskBudget::make_room(const pb::ModelPin& model, const Path& target, uint64_t missing,
                             const std::vector<Path>& in_use) {
  const Path own = cache_of(model);
  const uint64_t shared = others_.trim_shared(model, UINT64_MAX);
  uint64_t removable = shared;
  uint64_t needed = wire::shared_bytes_of(model) + (target == own ? missing : 0), loaded = 0;
  std::vector<std::pair<Path, uint64_t>> unused;
  for (const Path& cache : max_bytes_ > 0 ? caches_oldest_first(folder_) : std::vector<Path>()) {
    const uint64_t bytes = bytes_in_tree(cache);
    if (cache == own) {
      needed += bytes;
    } else if (holds_any(cache, in_use)) {
      loaded += bytes;
    } else {
      removable += unused.emplace_back(cache, bytes).second;
    }
  }
  const uint64_t limit = max_bytes_ > 0 ? max_bytes_ : UINT64_MAX;
  if (needed + loaded > limit) {
    return fail(Code::kDisk, "the model needs " + format_bytes(needed) +
                                 " of disk space, and this machine lends " + format_bytes(limit) +
                                 " (--disk)");
  }
  const uint64_t room = room_for_downloads(target);
  if (excess_over(room, missing) > removable) return fail(no_room_error(missing, room + removable));
  uint64_t excess =
      std::max(excess_over(room, missing), excess_over(limit, needed + loaded + removable));
  for (const auto& [cache, bytes] : unused) {
    if (excess == 0) break;
    std::error_code ignored;
    std::filesystem::remove_all(cache, ignored);
    excess = excess_over(bytes, excess);
  }
  others_.trim_shared(model, excess_over(excess, shared));
  return {};
}

}  // namespace muster::io
