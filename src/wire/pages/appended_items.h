#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <vector>

#include "base/result.h"
#include "eval/item_list.h"
#include "wire/job_limits.h"
#include "wire/pages/page_parts.h"
#include "wire/pb.h"

// The items of an open job (docs/internals/pages.md). They are on the pages of JobRow.appended. A
// stored item lacks the first bytes of its context and messages, which it shares with its parent. A
// whole item has them, and still names its parent.
namespace muster::wire {

// Completing one item reads at most this many of its ancestors.
constexpr size_t kMaxSharingAncestors = 1024;

pb::PageRef to_page_ref(const pb::AppendedPage& page);
pb::AppendedPage to_appended_page(const pb::PageRef& ref);
size_t appended_item_count(const pb::JobRow& run);

// All items of one open job, in memory and in their stored form. Items never move, so other threads
// may read() existing items while one thread uses the other methods.
class AppendedItems {
 public:
  [[nodiscard]] size_t size() const { return size_; }

  // The stored form of a whole item that is to be added next. Its parent, if any, is below size().
  [[nodiscard]] pb::PageItem shortened(pb::PageItem item) const;
  // Whether the job stays within its limits with this item.
  [[nodiscard]] bool has_room_for(const pb::PageItem& stored) const;
  // kDataLoss: there is no room, or the whole item would not pass check_page_item().
  Status add(const pb::PageItem& stored);
  // Forgets the items from this index on.
  void truncate(size_t size);

  // index < size() (checked). The cost is the item's size, plus one step per sharing ancestor.
  [[nodiscard]] eval::Item read(size_t index, eval::Detail detail) const;

 private:
  struct Entry {
    pb::PageItem item;
    size_t held_bytes = 0, whole_bytes = 0;  // Of this item and all before it.
  };

  [[nodiscard]] Entry next_entry(const pb::PageItem& stored) const;
  [[nodiscard]] Result<pb::PageItem> whole(const pb::PageItem& stored, size_t index,
                                           eval::Detail detail) const;

  std::vector<std::unique_ptr<const Entry>> entries_{kMaxOpenJobItems};  // Null from `size_` on.
  size_t size_ = 0;
};

// Reads single items of an open run from its pages. It keeps about 32 MiB of recent pages, and one
// item never takes more than kMaxOpenJobBytes.
class AppendedReader {
 public:
  AppendedReader(const pb::JobRow& run, PageReader read);

  [[nodiscard]] size_t size() const { return ends_.empty() ? 0 : ends_.back(); }
  // The whole item, which has passed check_page_item(). index < size() (checked). Errors are those
  // of the PageReader, or kDataLoss.
  Result<pb::PageItem> at(size_t index);

 private:
  Result<const pb::PageItem*> stored(size_t index);

  PageReader read_;
  std::vector<pb::PageRef> refs_;
  std::vector<size_t> ends_;          // By page: the index after its last item.
  std::map<size_t, pb::Page> pages_;  // Those that were read.
  size_t held_bytes_ = 0;
};

}  // namespace muster::wire
