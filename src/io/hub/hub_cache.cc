#include "io/hub/hub_cache.h"

#include <sodium.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <future>

#include "base/digest.h"
#include "base/disk/file_digest.h"
#include "base/model_file.h"
#include "eval/model_name.h"
#include "host/model/generation_config.h"
#include "io/file_state.h"
#include "io/hub/file_progress.h"
#include "io/hub/partial_blob.h"

namespace muster::io {
namespace {

void write_if_possible(const Path& path, const std::string& text) {
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  if (!error) (void)write_file_atomically(path, text, FileAccess::kUmask);
}

std::error_code copy_reporting(const Path& from, const Path& to, const Fetch& fetch) {
  std::error_code error, missing;
  auto copy = std::async(std::launch::async, [&] { std::filesystem::copy_file(from, to, error); });
  FileProgress progress("copying a file into the snapshot", fetch);
  while (copy.wait_for(std::chrono::seconds(1)) == std::future_status::timeout) {
    const uint64_t bytes = std::filesystem::file_size(to, missing);
    if (!missing) (void)progress.at(bytes);
  }
  copy.get();
  return error;
}

}  // namespace

std::string in_cache(const Path& path) {
  const std::string text = path.string();
  const size_t top = std::min(text.rfind("models--"), text.rfind("datasets--"));
  return text.substr(std::min(text.size(), top));
}

std::string hub_hash_of(const Path& path, const HubFile& file, const Fetch& fetch) {
  FileProgress progress("checking " + file.path, fetch);
  uint64_t done = 0;
  const auto count = [&](uint64_t bytes) { return progress.at(done += bytes); };
  if (file.is_sha256) {
    const auto hashed = file_digest(path, DigestCache::of_user(), count);
    return hashed ? hashed->digest.hex() : "";
  }
  Hasher hasher(Hasher::Kind::kSha1);
  hasher.add(file.header());
  const Status read = read_pieces(path, [&](std::string_view piece) {
    hasher.add(piece);
    return count(piece.size());
  });
  return read ? to_hex(hasher.finish()) : "";
}

std::string random_suffix() {
  std::string bytes(8, '\0');
  randombytes_buf(bytes.data(), bytes.size());
  return to_hex(bytes);
}

Path HubCache::top(const std::string& name) const {
  std::string folder = plural_of(type_) + "--" + name;
  if (const size_t slash = folder.find('/'); slash != std::string::npos) {
    folder.replace(slash, 1, "--");
  }
  return root_ / folder;
}

Path HubCache::snapshot(const HubCommit& at) const {
  return top(at.name) / "snapshots" / at.commit;
}

Path HubCache::blob(const std::string& name, const HubFile& file) const {
  return top(name) / "blobs" / file.hash;
}

Path HubCache::lock(const std::string& name, const HubFile& file) const {
  return root_ / ".locks" / top(name).filename() / (file.hash + ".lock");
}

std::optional<std::string> HubCache::ref(const std::string& name,
                                         const std::string& revision) const {
  std::string text = read_file(top(name) / "refs" / revision, 100).value_or("");
  while (text.ends_with('\n')) text.pop_back();
  return eval::is_commit(text) ? std::optional(text) : std::nullopt;
}

void HubCache::set_ref(const HubCommit& at, const std::string& revision) const {
  if (eval::is_commit(revision) || ref(at.name, revision) == at.commit) return;
  write_if_possible(top(at.name) / "refs" / revision, at.commit);
}

Path HubCache::tree_file(const HubCommit& at, const std::string& folder) const {
  const std::string below = folder.empty() ? "" : "-" + sha256(folder).hex();
  return top(at.name) / ".muster" / (at.commit + below + ".json");
}

std::optional<Json> HubCache::kept_tree(const HubCommit& at, const std::string& folder) const {
  const std::string text = read_file(tree_file(at, folder), kMaxListingBytes).value_or("");
  auto tree = parse_json(text, kMaxListingBytes);
  if (!tree) return std::nullopt;
  return std::make_optional(std::move(*tree));
}

void HubCache::keep_tree(const HubCommit& at, const std::string& folder, const Json& tree) const {
  std::error_code error;
  const Path file = tree_file(at, folder);
  if (!std::filesystem::exists(file, error)) write_if_possible(file, tree.dump());
}

bool HubCache::settle_optional_files(const HubCommit& at, const host::FileChoice& choice) const {
  std::vector<const char*> names;
  if (choice.gguf.empty() && choice.set == host::FileSet::kModel)
    names.push_back(host::kGenerationConfig);
  if (choice.gguf.empty() && choice.set != host::FileSet::kAdapter && choice.needs_tokenizer) {
    names.insert(names.end(),
                 {model_file::kTokenizer, model_file::kTokenizerConfig, model_file::kSpecialTokens,
                  model_file::kAddedTokens, host::kChatTemplateFile});
  }
  const std::optional<Json> own = kept_tree(at, choice.folder);
  const Path hub_tree = top(at.name) / "trees" / (at.commit + ".json");
  const Json other =
      parse_json(read_file(hub_tree, kMaxListingBytes).value_or(""), kMaxListingBytes)
          .value_or(Json());
  return std::ranges::all_of(names, [&](const char* name) {
    const std::string path = choice.path_of(name);
    std::error_code error;
    const Path absence = top(at.name) / ".no_exist" / at.commit / path;
    if (std::filesystem::exists(snapshot(at) / path, error) ||
        std::filesystem::exists(absence, error))
      return true;
    const auto is_it = [&](const Json& entry) { return get_or_null(entry, "path") == path; };
    const Json& files = get_or_null(other, "files");
    const bool is_absent = own ? std::none_of(own->begin(), own->end(), is_it)
                               : files.is_object() && !files.contains(path);
    if (is_absent) write_if_possible(absence, "");
    return is_absent;
  });
}

Status HubCache::make_room(const HubCommit& at, const std::vector<HubFile>& files,
                           const Fetch& fetch) const {
  uint64_t missing = 0;
  std::set<std::string> counted;  // Equal files share a blob.
  for (const HubFile& file : files) {
    std::error_code error;
    if (std::filesystem::file_size(snapshot(at) / file.path, error) == file.bytes) continue;
    if (no_links_) missing += file.bytes;
    const Path own = blob(at.name, file);
    if (counted.insert(file.hash).second && std::filesystem::file_size(own, error) != file.bytes)
      missing += file.bytes - std::min(file.bytes, partial_bytes(own));
  }
  return fetch.make_room(root_, missing);
}

Status HubCache::prepare(const HubCommit& at, const HubFile& file) const {
  for (const Path& folder :
       {top(at.name) / "blobs", top(at.name) / "refs", (snapshot(at) / file.path).parent_path(),
        lock(at.name, file).parent_path()}) {
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    if (error) return fail(Code::kDisk, in_cache(folder) + ": " + error.message());
  }
  return {};
}

Status HubCache::link(const HubCommit& at, const HubFile& file, const Fetch& fetch) const {
  const Path path = snapshot(at) / file.path, target = blob(at.name, file);
  const Path beside = path.parent_path() / (random_suffix() + ".part");
  std::error_code error;
  if (!no_links_) {
    std::filesystem::create_symlink(target.lexically_relative(path.parent_path()), beside, error);
  }
  if (no_links_ || error) error = copy_reporting(target, beside, fetch);
  if (!error) std::filesystem::rename(beside, path, error);
  if (!error) return {};
  std::error_code ignored;
  std::filesystem::remove(beside, ignored);
  return fail(Code::kDisk, in_cache(path) + ": " + error.message());
}

bool HubCache::has_content(const Path& path, const HubFile& file, const Fetch& fetch) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return false;
  if (static_cast<uint64_t>(status.st_size) != file.bytes) return false;
  const std::string state = file.hash + " " + file_state(status);
  if (const std::lock_guard lock(mutex_); verified_.contains(state)) return true;
  if (hub_hash_of(path, file, fetch) != file.hash) return false;
  const std::lock_guard lock(mutex_);
  verified_.insert(state);
  return true;
}

}  // namespace muster::io
