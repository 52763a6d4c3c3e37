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

// Whether the pool can run the item: its requests are of one known kind, valid UTF-8 and within
// every limit. kUnsupported names the fault.
Status check_page_item(const pb::PageItem& item);

// The item has passed check_page_item(). kDataLoss if its document is not valid JSON.
Result<eval::Item> from_page_item(const pb::PageItem& item);

// kUnsupported, with the limit and a remedy, if a job cannot have this many items.
Status check_item_count(size_t items);

// Adds up the items of a job and enforces its limits. The limit on memory exists because a small
// page can expand greatly: a shared context is copied into every request, and a document is parsed.
class JobSize {
 public:
  static constexpr size_t kMaxMemoryBytes = 1u << 30;

  // kUnsupported, with both numbers, once the job exceeds a limit.
  Status add(const pb::PageItem& item);

 private:
  size_t items_ = 0, page_bytes_ = 0, memory_bytes_ = 0;
};

}  // namespace muster::wire
