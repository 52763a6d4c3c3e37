#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "io/hub/hub_listing.h"
#include "io/model_source.h"

namespace muster::io {

// A path below the cache, for messages. The cache's own path may name the machine's owner.
std::string in_cache(const Path& path);

// The hash of `path` in hex, of the kind that `file` has; empty if reading fails or is stopped. A
// SHA-256 goes through the user's DigestCache.
std::string hub_hash_of(const Path& path, const HubFile& file, const Fetch& fetch);

// 16 random hex digits for a temporary name. A process id repeats across machines and containers.
std::string random_suffix();

// The Hub's cache, in huggingface_hub's layout: models--ORG--NAME/{blobs,refs,snapshots}, with
// blobs named by hash, snapshots as links, and .locks beside. Other tools share it. The folders of
// data sets begin with datasets--.
//
// muster adds models--ORG--NAME/.muster/, which keeps the listing of each snapshot that was found
// complete. A snapshot from another tool may be partial.
//
// All methods are thread-safe. Refs and listings are conveniences, so a failure to write them
// is no error: a complete cache need not be writable.
class HubCache {
 public:
  HubCache(Path root, bool no_links, RepositoryType type = RepositoryType::kModel)
      : root_(std::move(root)), no_links_(no_links), type_(type) {}

  [[nodiscard]] Path top(const std::string& name) const;  // The folder of a repository.
  [[nodiscard]] Path snapshot(const HubCommit& at) const;
  [[nodiscard]] Path blob(const std::string& name, const HubFile& file) const;
  [[nodiscard]] Path lock(const std::string& name, const HubFile& file) const;

  // The commit under refs/REVISION, if that file holds one.
  [[nodiscard]] std::optional<std::string> ref(const std::string& name,
                                               const std::string& revision) const;
  // Records a branch or a tag; ignores a revision that is a commit.
  void set_ref(const HubCommit& at, const std::string& revision) const;

  [[nodiscard]] std::optional<Json> kept_tree(const HubCommit& at, const std::string& folder) const;
  void keep_tree(const HubCommit& at, const std::string& folder, const Json& tree) const;

  // Whether each optional file that can change an answer is in the snapshot, or is known to be
  // absent from the repository: by a listing, or by huggingface_hub's record of a 404. It adds such
  // records for a listing, so that Python can read the chat template without the Hub.
  bool settle_optional_files(const HubCommit& at, const host::FileChoice& choice) const;

  // Calls `fetch.make_room` with what the cache lacks of these files. It reads none of them.
  [[nodiscard]] Status make_room(const HubCommit& at, const std::vector<HubFile>& files,
                                 const Fetch& fetch) const;
  // Creates the folders for a file's blob, link and lock.
  [[nodiscard]] Status prepare(const HubCommit& at, const HubFile& file) const;
  // Points the snapshot's entry at the blob. Copies it on a file system without links.
  [[nodiscard]] Status link(const HubCommit& at, const HubFile& file, const Fetch& fetch) const;

  // Whether `path` has the file's size and hash. Reads it once for each state that it is seen in,
  // and reports progress on a large one. False once `fetch.stopped` is true.
  bool has_content(const Path& path, const HubFile& file, const Fetch& fetch);

 private:
  [[nodiscard]] Path tree_file(const HubCommit& at, const std::string& folder) const;

  Path root_;
  bool no_links_;
  RepositoryType type_;
  std::mutex mutex_;                // Guards `verified_`.
  std::set<std::string> verified_;  // Hash and state of the files whose bytes were right.
};

}  // namespace muster::io
