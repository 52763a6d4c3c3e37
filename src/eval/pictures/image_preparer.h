#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/disk/blob_file.h"
#include "base/result.h"
#include "eval/images/image.h"

namespace muster::eval {

// The step that every image takes before it leaves the client. It checks the limits of each prompt,
// and replaces its images by those of prepare_file(). An image is prepared once for all prompts.
//
// It lets threads decode at most three images of the largest size at a time.
class ImagePreparer {
 public:
  struct Prompt {
    std::vector<Image>* images;  // With readers.
    size_t text_bytes;
  };
  // Says for an error where a prompt is, or one of its images if `image` is not null.
  using Locate = std::function<std::string(size_t prompt, const Image* image)>;
  // Stores a newly encoded file.
  using Keep = std::function<Result<BlobReader>(std::string bytes)>;
  // Calls `work` with each index below `count`, and returns the error of the lowest that fails. If
  // it uses threads, `keep` and the images' readers must be thread-safe.
  using Work = std::function<Status(size_t index)>;
  using ForEach = std::function<Status(size_t count, size_t max_threads, const Work& work)>;

  static Keep in_temporary_file();
  static Status one_by_one(size_t count, size_t max_threads, const Work& work);

  explicit ImagePreparer(Keep keep = in_temporary_file(), ForEach for_each = one_by_one)
      : keep_(std::move(keep)), for_each_(std::move(for_each)) {}

  // kDataLoss: an image is bad, or a prompt exceeds a limit. The limits are checked before any
  // pixel is decoded. Other errors are those of the readers and of `keep`.
  Status prepare(std::span<const Prompt> prompts, const Locate& locate);

  // The different images so far, and those of them that have lost quality to fit into a prompt.
  [[nodiscard]] size_t count() const { return known_.size(); }
  [[nodiscard]] size_t reduced_count() const;

 private:
  struct Known {
    uint64_t pixels = 0;
    Image prepared{};  // Without a reader until it is prepared.
    bool is_reduced = false;
  };

  Result<Image> convert(const Image& source, size_t max_bytes, Known& known) const;
  [[nodiscard]] Status check_limits(const Prompt& prompt) const;
  Status replace_images(const Prompt& prompt);

  Keep keep_;
  ForEach for_each_;
  std::map<Digest, Known> known_;  // By the digest of the source.
};

}  // namespace muster::eval
