#include "io/hub/hub_pinner.h"

#include <algorithm>
#include <vector>

#include "base/cause.h"
#include "base/disk/digest_cache.h"
#include "eval/gguf_name.h"
#include "host/model/model_directory.h"
#include "io/hub/hub_response.h"
#include "wire/model/model_needs.h"

namespace muster::io {
namespace {

// The server waits 60 s for a pin, and a look-up may have queued for 30 s.
constexpr std::chrono::seconds kMaxPinRateLimitWait{15};
constexpr size_t kMaxRememberedPins = 1000;
// HubCache keeps the listing of all folders under this name, which no folder has.
constexpr char kWholeTree[] = "/";

HubCall lookup_call(const std::function<bool()>& stopped) {
  return {.fetch = {[](const std::string&) {}, stopped},
          .wait_until = std::chrono::steady_clock::now() + kMaxPinRateLimitWait};
}

Result<host::ModelSummary> summarize_set(const host::ModelReader& reader, host::FileSet set) {
  if (set == host::FileSet::kModel) {
    return host::summarize_model(reader, host::ReadHeaders::kIfNeeded);
  }
  host::ModelSummary summary{.has_pickle = reader.layout.format == host::WeightFormat::kPickle};
  for (const auto& [name, bytes] : reader.sizes) summary.bytes += bytes;
  return summary;
}

host::GenerationDefaults uncached_generation() {
  return {.obstacle =
              "its generation settings are not in the coordinator's cache; fetch the model there "
              "with 'hf download'"};
}

std::string memory_key(const HubCommit& at, const host::FileChoice& choice) {
  return Json{at.name, at.commit, choice.set, choice.folder, choice.gguf, choice.needs_tokenizer}
      .dump();
}

std::vector<std::string> paths_below(const std::string& prefix,
                                     const std::vector<std::string>& paths) {
  std::vector<std::string> inside;
  for (const std::string& path : paths) {
    if (path.starts_with(prefix)) inside.push_back(path.substr(prefix.size()));
  }
  return inside;
}

// Replaces the choice's tag by the file that it selects among a repository's `paths`. Returns that
// file's path below the subfolder.
Result<std::string> resolve_gguf_tag(const HubCommit& at, const std::vector<std::string>& paths,
                                     host::FileChoice& choice) {
  const std::string prefix = choice.path_of("");
  auto file = eval::find_gguf_file(paths_below(prefix, paths), choice.gguf);
  if (!file) return fail(file.error().in(at.name));
  const Path whole = prefix + *file;
  choice.folder = whole.parent_path().string();
  choice.gguf = whole.filename().string();
  return file;
}

std::vector<std::string> paths_in_listing(const Json& tree) {
  std::vector<std::string> paths;
  for (const Json& entry : tree) {
    if (get_or_null(entry, "type") != "directory")
      paths.push_back(get_string(entry, "path").value_or(""));
  }
  return paths;
}

std::vector<std::string> paths_in_snapshot(const Path& snapshot) {
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(snapshot, error), end;
       !error && entry != end; entry.increment(error)) {
    paths.push_back(entry->path().lexically_relative(snapshot).string());
  }
  return paths;
}

// Whether the snapshot has the file with the listed hash. A large file is not read for that, so it
// counts only if its hash is remembered.
bool has_verified_file(const Path& snapshot, const HubListing& listing, const std::string& path,
                       const Fetch& fetch) {
  const auto is_cached = [&](const HubFile& file) {
    std::error_code error;
    if (file.path != path || std::filesystem::file_size(snapshot / path, error) != file.bytes)
      return false;
    const auto large = FileVersion::of(snapshot / path);
    if (large && !DigestCache::of_user().find(*large).contains({0, file.bytes})) return false;
    return hub_hash_of(snapshot / path, file, fetch) == file.hash;
  };
  return std::ranges::any_of(listing.extras, is_cached) ||
         std::ranges::any_of(listing.files,
                             [&](const auto& named) { return is_cached(named.second); });
}

}  // namespace

std::optional<HubPinner::Found> HubPinner::remembered(const HubCommit& at,
                                                      const host::FileChoice& choice) const {
  const std::lock_guard lock(mutex_);
  const auto known = remembered_.find(memory_key(at, choice));
  if (known == remembered_.end()) return std::nullopt;
  return known->second;
}

Result<HubPinner::Found> HubPinner::find_online(const eval::ModelName& asked,
                                                const HubRevision& revision,
                                                host::FileChoice choice,
                                                const HubCall& call) const {
  const HubCommit at{asked.name, revision.commit};
  // A GGUF header has up to 16 MB, and never changes within a commit.
  const auto known = choice.gguf.empty() ? std::nullopt : remembered(at, choice);
  std::string tagged_file;
  if (eval::is_gguf_tag(choice.gguf)) {
    MUSTER_TRY(const Json whole, client_.whole_tree(at, call));
    MUSTER_TRY(tagged_file, resolve_gguf_tag(at, paths_in_listing(whole), choice));
    cache_.keep_tree(at, kWholeTree, whole);
  }
  MUSTER_TRY(const Json tree, client_.tree(at, choice.folder, call));
  MUSTER_TRY(const HubListing listing, client_.listing_of(at, tree, choice));
  host::ModelReader reader{.layout = listing.layout,
                           .generation_config_bytes = listing.generation_config_bytes};
  for (const auto& [name, file] : listing.files) reader.sizes[name] = file.bytes;
  for (const HubFile& file : listing.extras) {
    if (file.path == choice.path_of(host::kChatTemplateFile)) reader.template_bytes = file.bytes;
  }
  std::map<std::string, std::string> gguf_starts;  // One thread reads them, each time further.
  reader.read_start = [&](const std::string& name, uint64_t bytes) -> Result<std::string> {
    const std::string path = choice.path_of(name);
    if (has_verified_file(cache_.snapshot(at), listing, path, call.fetch)) {
      if (auto cached = host::read_start_of(cache_.snapshot(at) / path, bytes)) return cached;
    }
    if (choice.gguf.empty()) return client_.read_start(at, path, bytes, call);
    std::string& start = gguf_starts[name];
    if (start.size() < bytes) {
      MUSTER_TRY(start, client_.read_start(at, path, bytes, call, start));
    }
    return start.substr(0, bytes);
  };
  const auto summary =
      known ? Result<host::ModelSummary>(known->summary) : summarize_set(reader, choice.set);
  if (!summary) {
    const Error& error = summary.error();
    const bool is_named = error.code == Code::kTryLater || error.message.starts_with(at.name + ":");
    return fail(is_named ? error : error.in(at.name));
  }
  // A ref may only lead to a complete snapshot, whose last file is written last.
  std::error_code error;
  const Path last = cache_.snapshot(at) / choice.path_of(listing.layout.files.back());
  if (std::filesystem::exists(last, error)) cache_.set_ref(at, asked.revision);
  const uint64_t counted =
      revision.stored_elements > 0 ? revision.stored_elements : summary->bytes / sizeof(float);
  return Found{at.commit, *summary, counted <= wire::kMaxFloat32Parameters, tagged_file};
}

Result<HubPinner::Found> HubPinner::find_in_cache(const HubCommit& at,
                                                  host::FileChoice choice) const {
  std::string tagged_file;
  if (eval::is_gguf_tag(choice.gguf)) {
    // A snapshot may have only some files, so only the listing shows what the tag means online.
    const std::string tag = choice.gguf;
    const std::optional<Json> whole = cache_.kept_tree(at, kWholeTree);
    const auto paths = whole ? paths_in_listing(*whole) : paths_in_snapshot(cache_.snapshot(at));
    MUSTER_TRY(tagged_file, resolve_gguf_tag(at, paths, choice));
    if (!whole && eval::is_gguf_variant(tagged_file, tag)) {
      return fail(Code::kUnsupported,
                  at.name + ": the cache has only " + tagged_file + ", and " + tag +
                      " may mean another file; write that name after the colon");
    }
  }
  MUSTER_TRY(const auto reader, host::open_directory(cache_.snapshot(at), choice));
  MUSTER_TRY(auto summary, summarize_set(reader, choice.set));
  // A snapshot may lack generation_config.json, so only the listing shows whether there is one.
  const std::optional<Json> tree = cache_.kept_tree(at, choice.folder);
  if (tree && !reader.generation_config_bytes && choice.gguf.empty()) {
    const auto listing = read_hub_tree(at.name, *tree, choice);
    if (listing && listing->generation_config_bytes) summary.generation = uncached_generation();
  }
  return Found{.commit = at.commit, .summary = std::move(summary), .tagged_file = tagged_file};
}

std::optional<std::string> HubPinner::cached_commit(const eval::ModelName& asked) const {
  return eval::is_commit(asked.revision) ? asked.revision : cache_.ref(asked.name, asked.revision);
}

std::optional<Json> HubPinner::whole_listing(const eval::ModelName& asked) const {
  if (settings_.offline) {
    const std::optional<std::string> commit = cached_commit(asked);
    return commit ? cache_.kept_tree({asked.name, *commit}, kWholeTree) : std::nullopt;
  }
  const HubCall call = lookup_call([] { return false; });
  const auto revision = client_.revision(asked.name, asked.revision, call);
  if (!revision) return std::nullopt;
  const HubCommit at{asked.name, revision->commit};
  const auto whole = client_.whole_tree(at, call);
  if (!whole) return std::nullopt;
  cache_.keep_tree(at, kWholeTree, *whole);
  return std::make_optional(*whole);
}

// A snapshot may have only some files, so only the listing counts.
std::string HubPinner::only_gguf_model(const eval::ModelName& asked,
                                       const std::string& folder) const {
  const std::optional<Json> whole = whole_listing(asked);
  if (!whole) return "";
  const auto paths = paths_below(folder.empty() ? "" : folder + "/", paths_in_listing(*whole));
  if (!host::choose_files({paths.begin(), paths.end()}, {}).weights.empty()) return "";
  const auto models = eval::gguf_models_among(paths);
  return models.size() == 1 ? models.front() : "";
}

Result<HubPinner::Found> HubPinner::find_offline(const eval::ModelName& asked,
                                                 const host::FileChoice& choice) const {
  const std::optional<std::string> commit = cached_commit(asked);
  if (!commit) {
    return fail(Code::kTryLater, asked.name + "@" + asked.revision +
                                     ": not in the cache, and HF_HUB_OFFLINE is set");
  }
  const Result<Found> cached = find_in_cache({asked.name, *commit}, choice);
  if (!cached && eval::is_gguf_tag(choice.gguf))
    return fail(cached.error().in("HF_HUB_OFFLINE is set, so only the cache was searched"));
  // The workers may have a snapshot that this machine lacks.
  Found found = cached.value_or(Found{*commit, {.generation = uncached_generation()}});
  found.counts_as_small = true;
  return found;
}

Result<HubPinner::Found> HubPinner::find_unconfirmed(const eval::ModelName& asked,
                                                     const host::FileChoice& choice,
                                                     Error outage) const {
  const std::optional<std::string> commit = cached_commit(asked);
  if (settings_.on_outage == HubSettings::OnOutage::kFail || !is_hub_outage(outage) || !commit)
    return fail(outage);
  Result<Found> cached = find_in_cache({asked.name, *commit}, choice);
  if (!cached || !cache_.settle_optional_files({asked.name, *commit}, choice)) return fail(outage);
  if (settings_.on_outage == HubSettings::OnOutage::kNameCache) {
    outage.message +=
        "; to use the cached revision " + *commit + ", which may be outdated, set HF_HUB_OFFLINE=1";
    return fail(outage);
  }
  settings_.on_warning("the Hub is unavailable, so " + asked.name + "@" + asked.revision +
                       " is the cached revision " + *commit + ", which may be outdated");
  return cached;
}

Result<HubPinner::Found> HubPinner::find(const eval::ModelName& asked,
                                         const host::FileChoice& choice, const HubCall& call) {
  if (settings_.offline) return find_offline(asked, choice);
  const auto revision = client_.revision(asked.name, asked.revision, call);
  Result<Found> found =
      revision ? find_online(asked, *revision, choice, call) : fail(revision.error());
  if (found) {
    const std::lock_guard lock(mutex_);
    if (remembered_.size() >= kMaxRememberedPins) remembered_.erase(remembered_.begin());
    Found& kept = remembered_[memory_key({asked.name, found->commit}, choice)] = *found;
    kept.summary.gguf_header.reset();
    return found;
  }
  if (found.error().code != Code::kTryLater) return found;
  // A branch may have moved, but a commit's files never change.
  if (!eval::is_commit(asked.revision)) {
    // The cache is known to be outdated if the Hub has just named another commit.
    const bool is_outdated = revision && revision->commit != cached_commit(asked);
    return is_outdated ? found : find_unconfirmed(asked, choice, found.error());
  }
  const HubCommit at{asked.name, asked.revision};
  cache_.settle_optional_files(at, choice);
  if (auto known = remembered(at, choice)) return *std::move(known);
  Result<Found> cached = find_in_cache(at, choice);
  return cached ? cached : found;
}

Result<HubPinner::Found> HubPinner::describe(const eval::ModelName& asked,
                                             const host::FileChoice& choice) {
  return find(asked, choice, lookup_call([] { return false; }));
}

Result<pb::ModelPin> HubPinner::pin_model(const pb::JobRequest& request, const HubCall& call) {
  MUSTER_TRY(const auto asked, eval::parse_model_name(request.model()));
  const pb::ModelOptions& options = request.options();
  MUSTER_TRY(const auto choice, host::file_choice(options));
  MUSTER_TRY(const Found found, find(asked, choice, call));
  pb::ModelPin pin;
  pin.set_name(asked.name);
  pin.set_commit(found.commit);
  pin.set_revision(asked.revision);
  if (!found.tagged_file.empty()) {
    pb::ModelOptions& resolved = *pin.mutable_options() = options;
    resolved.set_gguf_file(found.tagged_file);
    resolved.clear_dtype();
  }
  found.summary.fill(options, pin);
  // The dtype is part of the job id, so a model that release 1 accepted stays in float32.
  const bool has_first_family =
      pin.family().empty() || pin.family() == "gpt_neox" || pin.family() == "llama";
  const bool is_plain = has_first_family && !found.summary.uses_yarn &&
                        pin.native_obstacle().empty() && !pin.has_pickle() &&
                        !wire::has_options(options) && options.dtype().empty() &&
                        asked.name.find('/') != std::string::npos;
  if (found.counts_as_small && is_plain) pin.set_dtype("float32");
  return pin;
}

Status HubPinner::pin_part(host::FileSet set, const std::string& default_revision,
                           pb::ModelPin& pin, const HubCall& call) {
  const bool is_adapter = set == host::FileSet::kAdapter;
  pb::ModelOptions& options = *pin.mutable_options();
  pb::ModelPart& part = is_adapter ? *options.mutable_adapter() : *options.mutable_tokenizer();
  if (!part.path().empty()) {  // The client has pinned the directory.
    if (part.has_pickle()) pin.set_has_pickle(true);
    return {};
  }
  const std::string revision = part.revision().empty() ? default_revision : part.revision();
  MUSTER_TRY(const auto asked, eval::parse_model_name(part.name() + "@" + revision));
  MUSTER_TRY(const auto choice, host::file_choice(options, set));
  const auto found = find(asked, choice, call);
  if (!found) {
    Error error = found.error().in(is_adapter ? "peft" : "tokenizer");
    if (error.cause == Cause::kNoSuchRevision && revision != "main") {
      error.message += "; the model's revision applies unless you write " + asked.name + "@main";
    }
    return fail(error);
  }
  part.set_commit(found->commit);
  part.set_revision(revision);
  part.set_bytes(found->summary.bytes);
  if (found->summary.has_pickle) pin.set_has_pickle(true);
  return {};
}

Result<pb::ModelPin> HubPinner::pin(const pb::JobRequest& request,
                                    const std::function<bool()>& stopped) {
  const HubCall call = lookup_call(stopped);
  pb::ModelPin pin = request.directory_pin();
  if (!request.has_directory_pin()) {
    MUSTER_TRY(pin, pin_model(request, call));
  }
  if (!pin.has_options() && wire::has_options(request.options())) {
    *pin.mutable_options() = request.options();
    pin.mutable_options()->clear_dtype();
  }
  const std::string revision = pin.revision().empty() ? "main" : pin.revision();
  if (pin.options().has_tokenizer()) {
    MUSTER_TRY_STATUS(pin_part(host::FileSet::kTokenizer, revision, pin, call));
  }
  if (pin.options().has_adapter()) {
    MUSTER_TRY_STATUS(pin_part(host::FileSet::kAdapter, revision, pin, call));
  }
  return pin;
}

}  // namespace muster::io
