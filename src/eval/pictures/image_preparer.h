#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/disk/blob_file.h"
#include "base/result.h"
#include "eval/images/image.h"

namespace muster::eval {

// The step that every image takes before it leaves the client. It checks the limits of each prompt,
// and replaces its images by those of prepare_file(). An image is prepared once for all prompts.
//
// Its threads together decode at most three images of the largest size at a time.
class ImagePreparer {
 public:
  struct Prompt {
    std::vector<Image>* images;  // With readers.
    size_t text_bytes;
  };
  // Says for an error where a prompt is, or one of its images if `image` is not null.
  using Locate = std::function<std::string(size_t prompt, const Image* image)>;
  // Stores a newly encoded file. It is called by one thread at a time.
  using Keep = std::function<Result<BlobReader>(std::string bytes)>;

  ImagePreparer();  // It keeps them in a temporary file.
  explicit ImagePreparer(Keep keep) : keep_(std::move(keep)) {}

  // kDataLoss: an image is bad, or a prompt exceeds a limit. The limits are checked before any
  // pixel is decoded. Other errors are those of the readers and of `keep`.
  Status prepare(std::span<const Prompt> prompts, const Locate& locate);

  // The different images so far, and those of them that have lost quality to fit into a prompt.
  [[nodiscard]] size_t count() const { return known_.size(); }
  [[nodiscard]] size_t reduced_count() const { return reduced_.size(); }

 private:
  struct Known {
    uint64_t pixels = 0;
    Image prepared{};  // Without a reader until it is prepared.
  };

  Result<Image> convert(const Image& source, size_t max_bytes);
  [[nodiscard]] Status check_limits(const Prompt& prompt) const;
  Status replace_images(const Prompt& prompt);

  Keep keep_;
  std::map<Digest, Known> known_;  // By the digest of the source.
  std::mutex mutex_;               // Guards `keep_` and the next member.
  std::set<Digest> reduced_;
};

}  // namespace muster::eval
