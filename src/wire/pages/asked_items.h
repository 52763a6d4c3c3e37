#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/pictures/image_preparer.h"
#include "eval/task_data.h"
#include "wire/pages/item_spool.h"
#include "wire/pages/page_item.h"

namespace muster::wire {

// The input of `muster ask` (docs/reference/ask.md).
struct AskedItems {
  std::vector<eval::TaskData> tasks;  // Unscored, in the order of their first items.
  // For each task and item: its position among all items of the input.
  std::vector<std::vector<size_t>> positions;
  bool has_images = false;
};

// Reads that input piece by piece, and stops at the first line that is invalid or exceeds a limit.
// Errors name the line and have the code kDataLoss, apart from those of ItemSpool.
class AskedItemsReader {
 public:
  static constexpr size_t kMaxLineBytes = 64u << 20;

  // A piece may end anywhere.
  Status add(std::string_view piece);
  Result<AskedItems> finish();

 private:
  Status end_line();
  Status add_item(std::string_view line);
  [[nodiscard]] Error at_line(const std::string& message) const;

  std::string line_;
  size_t line_number_ = 1, items_ = 0;
  std::map<std::string, size_t> task_indices_;
  JobSize size_;
  ItemSpool spool_;
  BlobFile image_file_;
  eval::ImageMap images_;
  std::optional<eval::ImagePreparer> preparer_;
  Json last_urls_;  // The images that it has prepared.
  AskedItems asked_;
};

inline constexpr char kStreamTask[] = "stream";  // The only task of `muster ask --stream`.

// A line of `muster ask --stream`. An invalid line has as many of the keys as could be read.
struct StreamedItem {
  size_t index = 0;  // Among the lines that are not empty.
  std::string task;
  int64_t doc_id = 0;
  std::optional<size_t> parent;    // Below `index`.
  Result<pb::PageItem> item;       // It has passed check_page_item(), and has no parent.
  std::set<eval::Image> images{};  // Those of `item`, prepared and in memory.
};

// Reads that input piece by piece. An invalid line does not affect the others.
class StreamedItemsReader {
 public:
  // The lines that this piece completes. A piece may end anywhere.
  std::vector<StreamedItem> add(std::string_view piece);
  // The last line, if it has no line break.
  std::vector<StreamedItem> finish() { return add("\n"); }

 private:
  std::string line_;  // What exceeds the limit by more than a piece is dropped.
  size_t items_ = 0;
};

}  // namespace muster::wire
