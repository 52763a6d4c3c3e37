#include "io/hub/hub.h"

#include <algorithm>
#include <vector>

#include "base/hex.h"
#include "base/printable.h"
#include "eval/model_name.h"
#include "host/model/model_directory.h"
#include "io/hub/hub_download.h"
#include "io/hub/hub_response.h"
#include "io/hub/parallel_download.h"

namespace muster::io {
namespace {

// Several of the Hub's five-minute windows, since other machines at this address compete for them.
constexpr std::chrono::minutes kMaxRateLimitWait{30};

HubCall worker_call(const Fetch& fetch, std::chrono::minutes max_wait) {
  return {fetch, std::chrono::steady_clock::now() + max_wait, /*is_pinned=*/true};
}

// The shards that the index in `folder` names.
Result<std::vector<std::string>> used_shards(const Path& folder, const host::ModelLayout& layout) {
  if (!layout.is_sharded()) return std::vector<std::string>();
  const auto index = read_file(folder / layout.weights, host::kMaxIndexBytes);
  if (!index) return fail(index.error().code, in_cache(index.error().message));
  return host::shards_in_index(*index, layout);
}

// Reports "fetching 12 of 98 MB" over several files.
class FetchReport {
 public:
  explicit FetchReport(const Fetch& fetch) : fetch_(fetch) {}
  void expect(uint64_t bytes) { total_ += bytes; }
  void finish_file(uint64_t bytes) { finished_ += bytes; }
  void update(uint64_t bytes_of_file) {
    const uint64_t done = megabytes(finished_ + bytes_of_file);
    if (std::exchange(reported_, done) == done) return;
    fetch_.say("fetching " + std::to_string(done) + " of " + std::to_string(megabytes(total_)) +
               " MB");
  }

 private:
  static uint64_t megabytes(uint64_t bytes) { return (bytes + 999'999) / 1'000'000; }

  const Fetch& fetch_;
  uint64_t total_ = 0, finished_ = 0, reported_ = 0;
};

}  // namespace

Result<Path> Hub::obtain(const pb::ModelPin& model, const Fetch& fetch) {
  MUSTER_TRY(const auto choice, host::file_choice(model.options()));
  return obtain_snapshot({{model.name(), model.commit()}, model.revision(), choice}, fetch);
}

Result<Path> Hub::obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) {
  const bool is_adapter = part == Part::kAdapter;
  const pb::ModelOptions& options = model.options();
  const pb::ModelPart& pin = is_adapter ? options.adapter() : options.tokenizer();
  MUSTER_TRY(const auto choice, host::file_choice(options, is_adapter ? host::FileSet::kAdapter
                                                                      : host::FileSet::kTokenizer));
  return obtain_snapshot({{pin.name(), pin.commit()}, pin.revision(), choice}, fetch);
}

Result<Path> Hub::obtain_snapshot(const Wanted& wanted, const Fetch& fetch) {
  const HubCommit& at = wanted.at;
  if (!eval::is_model_name(at.name) || !eval::is_commit(at.commit)) {
    return fail(Code::kUnsupported,
                printable(at.name + "@" + at.commit, 200) + ": not a valid Hub name and commit");
  }
  if (settings_.offline) {
    MUSTER_TRY_STATUS(check_offline(wanted, fetch));
    return cache_.snapshot(at);
  }
  const bool was_complete = is_complete(wanted, fetch);
  const auto max_wait = was_complete ? std::chrono::minutes(0) : kMaxRateLimitWait;
  const auto tree = client_.tree(at, wanted.choice.folder, worker_call(fetch, max_wait));
  if (!tree && tree.error().code == Code::kTryLater && was_complete) return cache_.snapshot(at);
  // Another tool may have filled the cache.
  if (!tree && is_hub_outage(tree.error()) &&
      settings_.on_outage == HubSettings::OnOutage::kUseCache &&
      cache_.settle_optional_files(at, wanted.choice) && check_offline(wanted, fetch))
    return cache_.snapshot(at);
  if (!tree) return fail(tree.error());
  MUSTER_TRY(const HubListing listing, client_.listing_of(at, *tree, wanted.choice));
  MUSTER_TRY_STATUS(download_all(wanted, listing, fetch));
  download_extras(wanted, listing, worker_call(fetch, max_wait));
  cache_.keep_tree(at, wanted.choice.folder, *tree);
  record_revision(wanted, worker_call(fetch, std::chrono::minutes(0)));
  return cache_.snapshot(at);
}

// The config comes last, because offline tools take a snapshot that has it for complete.
Status Hub::download_all(const Wanted& wanted, const HubListing& listing, const Fetch& fetch) {
  FetchReport report(fetch);
  const DownloadProgress progress = [&](uint64_t bytes) { report.update(bytes); };
  const auto download = [&](const HubFile& file, const DownloadProgress& count, const Fetch& own) {
    return download_file(client_, cache_, wanted.at, file, count,
                         worker_call(own, kMaxRateLimitWait));
  };
  const auto download_one = [&](const HubFile& file) -> Status {
    MUSTER_TRY_STATUS(download(file, progress, fetch));
    report.finish_file(file.bytes);
    return {};
  };
  // Only the index tells which shards are needed, and so how much room.
  const host::ModelLayout& layout = listing.layout;
  if (layout.is_sharded()) {
    const HubFile& index = listing.files.at(layout.weights);
    MUSTER_TRY_STATUS(cache_.make_room(wanted.at, {index}, fetch));
    MUSTER_TRY_STATUS(download(
        index, [](uint64_t) {}, fetch));
  }
  const auto used = used_shards(cache_.snapshot(wanted.at) / wanted.choice.folder, layout);
  if (!used) return fail(used.error().in(wanted.at.name));
  std::vector<HubFile> shards;
  for (const std::string& name : *used) shards.push_back(listing.files.at(name));
  std::vector<HubFile> all = shards;
  for (const std::string& name : layout.files) all.push_back(listing.files.at(name));
  MUSTER_TRY_STATUS(cache_.make_room(wanted.at, all, fetch));
  for (const HubFile& file : all) report.expect(file.bytes);
  for (size_t i = shards.size(); i + 1 < all.size(); ++i) MUSTER_TRY_STATUS(download_one(all[i]));
  MUSTER_TRY_STATUS(download_in_parallel(shards, download, progress, fetch));
  for (const HubFile& shard : shards) report.finish_file(shard.bytes);
  return download_one(all.back());
}

// A failure is ignored, because this job does not need the files and the cache may be read-only.
void Hub::download_extras(const Wanted& wanted, const HubListing& listing, const HubCall& call) {
  if (!cache_.make_room(wanted.at, listing.extras, call.fetch)) return;
  for (const HubFile& file : listing.extras)
    (void)download_file(
        client_, cache_, wanted.at, file, [](uint64_t) {}, call);
}

// Whether the Hub's listing was kept, and the snapshot has every file of it that is wanted.
bool Hub::is_complete(const Wanted& wanted, const Fetch& fetch) {
  const std::optional<Json> tree = cache_.kept_tree(wanted.at, wanted.choice.folder);
  if (!tree) return false;
  const auto listing = read_hub_tree(wanted.at.name, *tree, wanted.choice);
  if (!listing) return false;
  const Path folder = cache_.snapshot(wanted.at) / wanted.choice.folder;
  const auto has_all = [&](const std::vector<std::string>& names) {
    return std::all_of(names.begin(), names.end(), [&](const std::string& name) {
      return cache_.has_content(folder / name, listing->files.at(name), fetch);
    });
  };
  if (!has_all(listing->layout.files)) return false;
  const auto shards = used_shards(folder, listing->layout);
  return shards && has_all(*shards);
}

Status Hub::check_offline(const Wanted& wanted, const Fetch& fetch) {
  const Path snapshot = cache_.snapshot(wanted.at), folder = snapshot / wanted.choice.folder;
  const auto reader = host::open_directory(snapshot, wanted.choice);
  if (!reader || !used_shards(folder, reader->layout)) {
    return fail(Code::kNotFound, "model not found: " + in_cache(snapshot) +
                                     " is missing or incomplete in the Hub's cache, and "
                                     "HF_HUB_OFFLINE is set");
  }
  for (const auto& [name, bytes] : reader->sizes) {
    // A link names its blob, and so the hash. A copy cannot be checked.
    std::error_code error;
    const std::string hash = std::filesystem::read_symlink(folder / name, error).filename();
    const bool is_sha256 = is_hex(hash, 64);
    if (!is_sha256 && !is_hex(hash, 40)) {
      // Otherwise the engine would hash the tensors at every load.
      hub_hash_of(folder / name, {name, bytes, "", true}, fetch);
      continue;
    }
    if (cache_.has_content(folder / name, {name, bytes, hash, is_sha256}, fetch)) continue;
    return fail(Code::kNotFound,
                "model not found: the bytes of " + in_cache(folder / name) +
                    " do not match its hash; download it again without HF_HUB_OFFLINE");
  }
  return {};
}

// The Hub is asked because the branch may have moved since the pin, and because other tools trust
// the ref. A pin without a branch or tag is recorded as main if main is at its commit.
void Hub::record_revision(const Wanted& wanted, const HubCall& call) const {
  const bool is_named = eval::is_revision(wanted.revision) && !eval::is_commit(wanted.revision);
  const std::string revision = is_named ? wanted.revision : "main";
  if (cache_.ref(wanted.at.name, revision) == wanted.at.commit) return;
  const auto now = client_.revision(wanted.at.name, revision, call);
  if (now && now->commit == wanted.at.commit) cache_.set_ref(wanted.at, revision);
}

}  // namespace muster::io
