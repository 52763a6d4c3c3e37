#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pages/item_spool.h"
#include "wire/pages/page_item.h"

namespace muster::wire {

// The input of `muster ask` (docs/ask.md).
struct AskedItems {
  std::vector<eval::TaskData> tasks;  // Unscored, in the order of their first items.
  // For each task and item: its position among all items of the input.
  std::vector<std::vector<size_t>> positions;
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
  AskedItems asked_;
};

}  // namespace muster::wire
