#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "host/model/model_layout.h"

namespace muster::io {

enum class RepositoryType { kModel, kDataSet };

// The word for the type in the Hub's URLs and in its cache.
inline std::string plural_of(RepositoryType type) {
  return type == RepositoryType::kModel ? "models" : "datasets";
}

// A file of a repository, as the Hub describes it.
struct HubFile {
  std::string path;  // Within the repository; eval::is_relative_path() holds for each component.
  uint64_t bytes = 0;
  std::string hash;        // Hex; names the blob.
  bool is_sha256 = false;  // Else a git blob SHA-1, which covers a header before the bytes:
  [[nodiscard]] std::string header() const {
    return is_sha256 ? "" : "blob " + std::to_string(bytes) + std::string(1, '\0');
  }
};

// A repository at one commit. Both fields become parts of paths and URLs, so the caller must
// validate them (eval/model_name.h).
struct HubCommit {
  std::string name, commit;
};

// What a branch, a tag or a commit is now.
struct HubRevision {
  std::string commit;
  uint64_t stored_elements = 0;  // Of all tensors, buffers included. 0: the Hub does not say.
};

// What a job uses of one folder of a repository.
struct HubListing {
  host::ModelLayout layout;
  std::map<std::string, HubFile> files;  // By name: every file and shard of the layout.
  // The chat template and the generation settings. No engine reads them, but an offline run does.
  std::vector<HubFile> extras;
  std::optional<uint64_t> generation_config_bytes;  // As in host::ModelReader.
};

// Reads the answer to api/models/NAME/revision/REVISION. kTryLater if it has no commit.
Result<HubRevision> read_hub_revision(const std::string& model, const Json& answer);

// Reads one entry of a listing. kPermission if its hash is masked, as in a gated repository;
// kTryLater if its size or its hash is invalid.
Result<HubFile> read_file_entry(const std::string& model, const std::string& path,
                                const Json& entry);

// Reads the answer to api/models/NAME/tree/COMMIT/FOLDER, with all of its pages joined.
// kUnsupported as host::check_files(); kPermission if the hashes are masked, as those of a gated
// repository are; kTryLater if a size or a hash is invalid.
Result<HubListing> read_hub_tree(const std::string& model, const Json& tree,
                                 const host::FileChoice& choice);

// The most that is read of a listing.
constexpr size_t kMaxListingBytes = 16u << 20;

}  // namespace muster::io
