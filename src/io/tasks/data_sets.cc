#include "io/tasks/data_sets.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "base/hex.h"
#include "eval/model_name.h"
#include "host/tasks/parquet_rows.h"
#include "io/hub/hub_download.h"
#include "io/tasks/split_files.h"

namespace muster::io {
namespace {

// Other jobs wait meanwhile. After a longer rate limit, the coordinator tries again.
constexpr std::chrono::seconds kMaxDataRateLimitWait{15};
constexpr uint64_t kMaxSplitBytes = uint64_t{1} << 30;  // Of its files together.

Status check_split_names(const eval::Split& split) {
  if (eval::is_model_name(split.repository) && eval::is_revision(split.revision) &&
      (split.folder.empty() || eval::is_relative_path(split.folder))) {
    return {};
  }
  return fail(Code::kUnsupported, split_title(split) + ": not a valid name of a data set");
}

Error split_unavailable(const DataSettings& settings, const eval::Split& split,
                        const Error& cause) {
  if (cause.code == Code::kInterrupted) return cause;
  const char* copy = settings.data_dir.empty()
                         ? "give it a copy with MUSTER_DATA_DIR"
                         : "add the data set to its data folder, which lacks it";
  return {.code = Code::kTryLater,
          .message = "benchmark data is unavailable: " + split_title(split) +
                     "; connect the coordinator to the Hugging Face Hub, or " + copy + " (" +
                     cause.message + ")",
          .retry_after_s = cause.retry_after_s};
}

Error not_cached_error() {
  return {Code::kTryLater,
          "it is not in the cache, and HF_HUB_OFFLINE or HF_DATASETS_OFFLINE is set"};
}

// Messages name a file by `shown` and its path, since `folder` may name the machine's owner.
Result<std::vector<Json>> read_split_files(const Path& folder, const Path& shown,
                                           const std::vector<std::string>& paths) {
  std::vector<Json> rows;
  for (const std::string& path : paths) {
    auto more = host::read_parquet(folder / path);
    if (!more) return fail(more.error().in((shown / path).string()));
    std::move(more->begin(), more->end(), std::back_inserter(rows));
  }
  return rows;
}

// "has 99 rows instead of the published 100"; empty if the count is right or not known.
std::string row_count_difference(const eval::Split& split, size_t rows) {
  if (split.rows == 0 || static_cast<int64_t>(rows) == split.rows) return "";
  return "has " + std::to_string(rows) + " rows instead of the published " +
         std::to_string(split.rows);
}

// The files that another tool has put into a snapshot. A link names its blob, and so the hash.
Result<std::vector<HubFile>> files_in_snapshot(const Path& snapshot, const eval::Split& split) {
  MUSTER_TRY(const auto paths, split_files_on_disk(snapshot, split));
  std::vector<HubFile> files;
  for (const std::string& path : paths) {
    std::error_code error;
    const std::string hash = std::filesystem::read_symlink(snapshot / path, error).filename();
    const bool is_sha256 = is_hex(hash, 64);
    files.push_back({path, std::filesystem::file_size(snapshot / path, error),
                     is_sha256 || is_hex(hash, 40) ? hash : "", is_sha256});
  }
  return files;
}

}  // namespace

DataSets::DataSets(const HubSettings& hub, DataSettings settings)
    : offline_(hub.offline || hub.data_sets_offline),
      settings_(std::move(settings)),
      client_(hub, RepositoryType::kDataSet),
      cache_(hub.cache, hub.no_links, RepositoryType::kDataSet),
      irt_(hub, settings_.irt_origin) {}

Result<eval::Rows> DataSets::read(const eval::Split& split) {
  MUSTER_TRY(const auto paths, local_files(split));
  return paths.empty() ? read_hub(split) : read_local(split, paths);
}

Result<std::string> DataSets::irt_file() {
  if (!settings_.irt_file.empty()) return irt_.read(settings_.irt_file);
  std::error_code error;
  const Path in_data_dir = settings_.data_dir / IrtFile::kName;
  if (!settings_.data_dir.empty() && std::filesystem::exists(in_data_dir, error)) {
    return irt_.read(in_data_dir);
  }
  return irt_.obtain([this] { return stopped_.load(); });
}

Status DataSets::check(std::span<const eval::Split> splits) const {
  std::map<std::pair<std::string, std::string>, Json> trees;  // By repository and revision.
  for (const eval::Split& split : splits) {
    MUSTER_TRY(const auto paths, local_files(split));
    if (!paths.empty() || cached(split)) continue;
    if (offline_) return fail(split_unavailable(settings_, split, not_cached_error()));
    Json& tree = trees[{split.repository, split.revision}];
    if (tree.is_null()) {
      auto listing = list_at_once(split);
      if (!listing) return fail(split_unavailable(settings_, split, listing.error()));
      tree = *std::move(listing);
    }
    const auto files = split_files_in_tree(tree, split);
    if (!files) return fail(split_unavailable(settings_, split, files.error()));
  }
  return {};
}

Result<std::vector<std::string>> DataSets::local_files(const eval::Split& split) const {
  MUSTER_TRY_STATUS(check_split_names(split));
  if (settings_.data_dir.empty()) return std::vector<std::string>();
  auto paths = split_files_on_disk(settings_.data_dir / split.repository, split);
  if (!paths) return fail(paths.error().in("--data_dir"));
  return paths;
}

Result<eval::Rows> DataSets::read_local(const eval::Split& split,
                                        const std::vector<std::string>& paths) const {
  auto rows = read_split_files(settings_.data_dir / split.repository, split.repository, paths);
  if (!rows) return fail(rows.error().in("--data_dir"));
  std::string note = row_count_difference(split, rows->size());
  if (!note.empty()) note = "in --data_dir, " + split_title(split) + ", " + note;
  return eval::Rows{.rows = *std::move(rows), .note = std::move(note)};
}

Result<eval::Rows> DataSets::read_hub(const eval::Split& split) {
  const auto snapshot = obtain(split);
  if (!snapshot) {
    const Error& error = snapshot.error();
    if (error.code == Code::kUnsupported) {  // Such as a download that the Hub forbids.
      return fail(error.code, error.message + "; give the coordinator a copy with MUSTER_DATA_DIR");
    }
    return fail(error.code == Code::kTryLater ? split_unavailable(settings_, split, error) : error);
  }
  std::vector<std::string> paths;
  for (const HubFile& file : snapshot->files) paths.push_back(file.path);
  MUSTER_TRY(auto rows, read_split_files(cache_.snapshot(snapshot->at), split.repository, paths));
  if (const std::string difference = row_count_difference(split, rows.size());
      !difference.empty()) {
    const std::string others = paths.size() > 1 ? " with the split's other files" : "";
    return fail(Code::kDataLoss, split.repository + "/" + paths.front() + others + " " +
                                     difference + " at commit " + snapshot->at.commit +
                                     "; the data set has changed, so give the coordinator the "
                                     "published one with MUSTER_DATA_DIR");
  }
  return eval::Rows{.rows = std::move(rows), .commit = snapshot->at.commit};
}

Result<DataSets::Snapshot> DataSets::obtain(const eval::Split& split) {
  const std::lock_guard lock(download_mutex_);
  const Fetch fetch = hub_call(std::chrono::seconds(0)).fetch;
  std::optional<Snapshot> intact = cached(split);
  const auto is_damaged = [&](const Snapshot& snapshot) {
    return std::any_of(snapshot.files.begin(), snapshot.files.end(), [&](const HubFile& file) {
      return !file.hash.empty() &&
             !cache_.has_content(cache_.snapshot(snapshot.at) / file.path, file, fetch);
    });
  };
  if (intact && is_damaged(*intact)) intact.reset();
  // A branch may have moved, but a commit's files never change.
  if (intact && (offline_ || eval::is_commit(split.revision))) return *intact;
  if (offline_) return fail(not_cached_error());
  auto downloaded = download(split);
  if (!downloaded && downloaded.error().code != Code::kInterrupted && intact) return *intact;
  return downloaded;
}

Result<DataSets::Snapshot> DataSets::download(const eval::Split& split) {
  MUSTER_TRY(const HubCommit at, resolve(split, hub_call(kMaxDataRateLimitWait)));
  std::optional<Json> tree = cache_.kept_tree(at, "");
  if (!tree) {
    MUSTER_TRY(tree, client_.whole_tree(at, hub_call(kMaxDataRateLimitWait)));
  }
  MUSTER_TRY(auto files, split_files_in_tree(*tree, split));
  uint64_t bytes = 0;
  for (const HubFile& file : files) bytes += file.bytes;
  if (bytes > kMaxSplitBytes) {
    return fail(Code::kUnsupported, split_title(split) + ": its files have " +
                                        std::to_string(bytes) + " bytes; the limit is 1 GiB");
  }
  MUSTER_TRY_STATUS(cache_.make_room(at, files, hub_call(kMaxDataRateLimitWait).fetch));
  for (const HubFile& file : files) {
    MUSTER_TRY_STATUS(download_file(
        client_, cache_, at, file, [](uint64_t) {}, hub_call(kMaxDataRateLimitWait)));
  }
  cache_.keep_tree(at, "", *tree);
  cache_.set_ref(at, split.revision);
  return Snapshot{at, std::move(files)};
}

// Without the Hub's listing, nothing shows that a snapshot is complete. It is then used only
// offline, where the row count guards against a missing file.
std::optional<DataSets::Snapshot> DataSets::cached(const eval::Split& split) const {
  const std::optional<std::string> commit = eval::is_commit(split.revision)
                                                ? split.revision
                                                : cache_.ref(split.repository, split.revision);
  if (!commit) return std::nullopt;
  const HubCommit at{split.repository, *commit};
  const Path folder = cache_.snapshot(at);
  const std::optional<Json> tree = cache_.kept_tree(at, "");
  if (!tree && !offline_) return std::nullopt;
  auto files = tree ? split_files_in_tree(*tree, split) : files_in_snapshot(folder, split);
  const auto is_present = [&](const HubFile& file) {
    std::error_code error;
    return std::filesystem::is_regular_file(folder / file.path, error);
  };
  if (!files || files->empty() || !std::all_of(files->begin(), files->end(), is_present)) {
    return std::nullopt;
  }
  return Snapshot{at, *std::move(files)};
}

Result<HubCommit> DataSets::resolve(const eval::Split& split, const HubCall& call) const {
  if (eval::is_commit(split.revision)) return HubCommit{split.repository, split.revision};
  MUSTER_TRY(const auto revision, client_.revision(split.repository, split.revision, call));
  return HubCommit{split.repository, revision.commit};
}

Result<Json> DataSets::list_at_once(const eval::Split& split) const {
  const HubCall call = hub_call(kLookupRetryTime);
  MUSTER_TRY(const HubCommit at, resolve(split, call));
  return client_.whole_tree(at, call);
}

HubCall DataSets::hub_call(std::chrono::seconds max_wait) const {
  return {.fetch = {[](const std::string&) {}, [this] { return stopped_.load(); }},
          .wait_until = std::chrono::steady_clock::now() + max_wait};
}

}  // namespace muster::io
