#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/file.h"
#include "base/json.h"

namespace muster::host {

// The cache folder of local runs. Empty if the user has no cache.
Path user_reply_cache();

// The place of one reply of muster-lm-eval in a cache folder. A reply is valid while the program,
// the request, Python's and the Hub's variables, and the files in its `depends_on` are unchanged.
//
// An entry is encrypted with a hash of its request. It therefore shows its texts only to someone
// who already has them, and may outlast a run that the user has removed. A cache that is damaged or
// cannot be written only costs time.
class CachedReply {
 public:
  static constexpr uint64_t kMaxFolderBytes = uint64_t{256} << 20;
  // A second change within this time may leave a file's timestamps as they are.
  static constexpr std::chrono::seconds kTimestampStep{2};

  // An empty `folder` disables the cache.
  CachedReply(const Path& folder, const Path& program, const Json& request);

  [[nodiscard]] std::optional<Json> find() const;
  // Does nothing if the reply has no `depends_on`, or if one of those files may have changed since
  // the step `began`. Deletes the oldest entries beyond `max_folder_bytes`.
  void store(const Json& reply, std::chrono::system_clock::time_point began,
             uint64_t max_folder_bytes = kMaxFolderBytes) const;

 private:
  std::string key_;
  Path file_;
};

}  // namespace muster::host
