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
std::vector<Path> caches_newest_first(const Path& folder) {
  std::vector<std::pair<std::filesystem::file_time_type, Path>> found;
  std::error_code error, ignored;
  std::filesystem::directory_iterator entry(folder, error), end;
  for (; !error && entry != end; entry.increment(error)) {
    if (!is_hex(entry->path().filename().string(), kCacheNameDigits)) continue;
    found.emplace_back(entry->last_write_time(ignored), entry->path());
  }
  std::sort(found.rbegin(), found.rend());
  std::vector<Path> caches;
  for (auto& [time, path] : found) caches.push_back(std::move(path));
  return caches;
}

}  // namespace

DiskBudget::DiskBudget(uint64_t max_bytes, Path folder, HubSettings hub, ModelSource& others,
                       ModelSource& directories)
    : max_bytes_(max_bytes),
      folder_(std::move(folder)),
      hub_(std::move(hub)),
      others_(others),
      directories_(directories) {
  (void)make_room(0, {}, {});  // The limit may be lower than it was.
}

Result<Path> DiskBudget::obtain(const pb::ModelPin& model, const Fetch& fetch) {
  if (model.has_shared()) {
    if (auto local = directories_.obtain(model, fetch)) return local;
    MUSTER_TRY_STATUS(make_room(wire::shared_bytes_of(model), {}, model));
  }
  if (!model.path().empty() || hub_.offline) {
    if (!model.has_shared()) MUSTER_TRY_STATUS(make_room(0, {}, model));  // For compiled kernels.
    return others_.obtain(model, fetch);
  }
  MUSTER_TRY_STATUS(make_room(model.bytes(), cache_of(model), model));
  return account(model, Hub(hub_for(model)).obtain(model, fetch));
}

Result<Path> DiskBudget::obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) {
  const pb::ModelOptions& options = model.options();
  const pb::ModelPart& pin = part == Part::kAdapter ? options.adapter() : options.tokenizer();
  if (pin.path().empty() && !hub_.offline) {
    return account(model, Hub(hub_for(model)).obtain_part(model, part, fetch));
  }
  if (auto local = directories_.obtain_part(model, part, fetch)) return local;
  MUSTER_TRY_STATUS(make_room(wire::shared_bytes_of(model) + bytes_in_tree(cache_of(model)),
                              cache_of(model), model));
  return others_.obtain_part(model, part, fetch);
}

// The options decide which files of a repository are needed, and the dtype does not.
Path DiskBudget::cache_of(const pb::ModelPin& model) const {
  const std::string key =
      model.name() + "@" + model.commit() + " " + wire::options_digest(model.options());
  return folder_ / sha256(key).hex().substr(0, kCacheNameDigits);
}

HubSettings DiskBudget::hub_for(const pb::ModelPin& model) const {
  HubSettings settings = hub_;
  settings.cache = cache_of(model);
  settings.no_links = false;  // Copies would double the size.
  return settings;
}

// `bytes` includes whatever is in `kept`, and the shared files of `model`.
Status DiskBudget::make_room(uint64_t bytes, const Path& kept, const pb::ModelPin& model) const {
  if (bytes > max_bytes_) {
    return fail(Code::kDisk, "the model needs " + format_bytes(bytes) +
                                 " of disk space, and this machine lends " +
                                 format_bytes(max_bytes_) + " (--disk)");
  }
  bytes += others_.trim_shared(model, max_bytes_ - bytes);
  for (const Path& cache : caches_newest_first(folder_)) {
    if (cache == kept) continue;
    bytes += bytes_in_tree(cache);
    std::error_code ignored;
    if (bytes > max_bytes_) std::filesystem::remove_all(cache, ignored);
  }
  return {};
}

// Marks the model as used now, and applies the limit to what has really arrived.
Result<Path> DiskBudget::account(const pb::ModelPin& model, Result<Path> obtained) const {
  const Path cache = cache_of(model);
  std::error_code ignored;
  std::filesystem::last_write_time(cache, std::filesystem::file_time_type::clock::now(), ignored);
  const Status fits = make_room(bytes_in_tree(cache) + wire::shared_bytes_of(model), cache, model);
  if (fits) return obtained;
  std::filesystem::remove_all(cache, ignored);
  return fail(fits.error());
}

}  // namespace muster::io
