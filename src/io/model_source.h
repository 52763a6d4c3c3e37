#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "io/disk_room.h"
#include "wire/pb.h"

namespace muster::io {

// What goes on while a model is fetched.
struct Fetch {
  std::function<void(const std::string&)> say;  // Words about the progress.
  std::function<bool()> stopped;  // Asked every second or so: nobody wants the model any more.
  // Called before each download with the bytes that it will add below `folder`, even if that is 0.
  // An error ends it.
  std::function<Status(const Path& folder, uint64_t bytes)> make_room = check_room;
  std::vector<Path> in_use{};  // Folders of loaded models, which must not be deleted for room.
  // If it is set, it gets the bytes of shared weights that are here, and their total.
  std::function<void(uint64_t done, uint64_t total)> count_shared{};
};

// Finds a pinned model on this machine, and fetches it when it is not here. Blocks; may be slow.
class ModelSource {
 public:
  virtual ~ModelSource() = default;
  // kInterrupted soon after `fetch.stopped` has said so.
  virtual Result<Path> obtain(const pb::ModelPin& model, const Fetch& fetch) = 0;
  // The same for the tokenizer or the adapter in the options of `model`, which is set (checked by
  // the caller).
  enum class Part { kTokenizer, kAdapter };
  virtual Result<Path> obtain_part(const pb::ModelPin& /*model*/, Part /*part*/,
                                   const Fetch& /*fetch*/) {
    return fail(Code::kUnsupported, "this source has no separate tokenizers or adapters");
  }
  // Deletes the shared files of models other than `model` until at most `max_bytes` of them are
  // left. Returns the bytes that are left.
  virtual uint64_t trim_shared(const pb::ModelPin& /*model*/, uint64_t /*max_bytes*/) { return 0; }
  // Deletes the files that were shared for this model. It may be called from within Fetch::say
  // while another model is being obtained.
  virtual void release(const pb::ModelPin& /*model*/) {}
  // Whether `place`, which obtain() gave for `model`, has it still: a folder of somebody's may be
  // written anew while it is in use. What the Hub keeps never is. Cheap unless it was.
  virtual bool still_has(const Path& /*place*/, const pb::ModelPin& /*model*/) { return true; }
};

}  // namespace muster::io
