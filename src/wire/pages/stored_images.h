#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/disk/blob_file.h"
#include "eval/task_data.h"
#include "wire/pages/page_parts.h"
#include "wire/pages/page_transfer.h"
#include "wire/runs/audience.h"

// Reads the images of a run from its pages (docs/internals/pages.md#images).
namespace muster::wire {

// kUnsupported if the images of one job may not have this many bytes.
Status check_total_image_bytes(size_t bytes);

// The file of the run's image with this Image::name(). kNotFound if no task that `access` opens
// lists it. kDataLoss if its pages hold another file. Other errors are those of `read`.
Result<std::string> read_run_image(const pb::JobRow& run, const Digest& digest,
                                   const PageReader& read, TextAccess access);

// The list, with the reader of each image taken from `images`. Those that it lacks get none.
eval::ItemList attach_images(const eval::ItemList& items,
                             std::shared_ptr<const eval::ImageMap> images);

// Copies images from pages to a temporary file, for a coordinator's grants or for a judge.
class ImageDownloads {
 public:
  // Errors are those of read_run_image() and BlobFile.
  Status add(const google::protobuf::RepeatedPtrField<pb::StoredImage>& listed,
             const PageReader& read);
  // The list with readers. kDataLoss if an item has an image that was not added.
  [[nodiscard]] Result<eval::ItemList> attach_to(const eval::ItemList& items) const;
  [[nodiscard]] const eval::ImageMap& all() const { return images_; }

 private:
  BlobFile file_;
  eval::ImageMap images_;
  size_t bytes_ = 0;
};

// All images of the run.
Result<ImageDownloads> download_run_images(const pb::JobRow& run, const PageGetter& get);

}  // namespace muster::wire
