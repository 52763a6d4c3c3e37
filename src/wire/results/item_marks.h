#pragma once

#include <cstdint>
#include <string_view>

namespace muster::wire {

// What became of an item of a run: a sum of these, and as a character '0' + that sum, so that the
// marks of a task are a line of printable text. Nothing is known of one that is not settled.
namespace item_mark {
constexpr uint32_t kRight = 1;      // By the task's main metric.
constexpr uint32_t kDisagreed = 2;  // Some vote does not agree with the settled answer.
constexpr uint32_t kBelow = 4;      // Settled by fewer votes than were wanted.
constexpr uint32_t kTie = 8;        // Its two best choices are as near by it as votes may differ.
constexpr uint32_t kTrustedAlone = 16;
constexpr uint32_t kSettled = 32;
// Stands alone. It lacks kSettled, so older releases show the item as open.
constexpr uint32_t kFailed = kBelow;
constexpr uint32_t kAll = 63;
}  // namespace item_mark

constexpr bool is_settled(uint32_t marks) { return (marks & item_mark::kSettled) != 0; }
constexpr bool is_failed(uint32_t marks) { return marks == item_mark::kFailed; }

constexpr char kOpenItem = '0';
constexpr char to_mark(uint32_t marks) {
  return static_cast<char>(kOpenItem + (marks & item_mark::kAll));
}
// Of whatever is no mark: none of them.
constexpr uint32_t marks_of(char mark) {
  return mark >= kOpenItem && mark <= to_mark(item_mark::kAll)
             ? static_cast<uint32_t>(mark - kOpenItem)
             : 0;
}

}  // namespace muster::wire
