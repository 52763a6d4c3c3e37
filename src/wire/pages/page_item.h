#pragma once

#include <cstddef>
#include <string_view>

#include "base/result.h"
#include "eval/item.h"
#include "muster/v1/pages.pb.h"
#include "wire/job_limits.h"
#include "wire/pb.h"

namespace muster::wire {

// kUnsupported unless the name has 1 to 128 bytes of UTF-8 without control characters.
Status check_task_name(std::string_view name);

// An item as a page holds it. Call check_page_item() before the result is serialized.
pb::PageItem to_page_item(const eval::Item& item);
// The part of it that fills PageItem.original_images.
void set_original_images(const std::vector<eval::Image>& images, pb::PageItem& item);

// Whether the pool can run the item: its requests are of one known kind, valid UTF-8 and within
// every limit. kUnsupported names the fault.
Status check_page_item(const pb::PageItem& item);

// The item has passed check_page_item(). kDataLoss if its document is not valid JSON.
Result<eval::Item> from_page_item(const pb::PageItem& item);

// kUnsupported, with the limit and a remedy, if a job cannot have this many items.
Status check_item_count(size_t items);

// Adds up the items of a job and enforces its limits.
class JobSize {
 public:
  // `item` is stored once for its `samples`. kUnsupported, with both numbers and a remedy, once the
  // job exceeds a limit.
  Status add(const pb::PageItem& item, size_t samples = 1);
  // Whether release 3, which stores every sample and holds all in memory, accepts these items.
  [[nodiscard]] bool fits_release_3() const;

 private:
  struct Bytes {
    size_t stored = 0, unpacked = 0;
  };

  size_t items_ = 0;
  Bytes once_, of_samples_;
  bool has_large_item_ = false;
};

}  // namespace muster::wire
