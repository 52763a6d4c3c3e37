#include "wire/pages/appended_items.h"

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "wire/pages/page_item.h"

namespace muster::wire {
namespace {

using StoredItemAt = std::function<Result<const pb::PageItem*>(size_t index)>;

// One of the two texts that an item can share with its parent.
struct SharedText {
  std::string_view own;
  size_t shared_bytes = 0;
};
using TextOfItem = SharedText (*)(const pb::PageItem&);

SharedText context_of_item(const pb::PageItem& item) {
  if (item.requests().empty()) return {};
  return {item.requests(0).context(), item.shared_context_bytes()};
}

SharedText messages_of_item(const pb::PageItem& item) {
  return {item.messages(), item.shared_messages_bytes()};
}

Error malformed_appended(size_t index, const std::string& why) {
  return {Code::kDataLoss, "item " + std::to_string(index) + " of the open job: " + why};
}

// Fills the text from its end, and stops at the first ancestor that shares nothing of the rest.
Result<std::string> whole_text(const pb::PageItem& item, size_t index, TextOfItem text_of,
                               const StoredItemAt& stored) {
  const SharedText last = text_of(item);
  if (last.shared_bytes > kMaxStoredItemBytes)
    return fail(malformed_appended(index, "it is too large"));
  std::string text(last.shared_bytes, '\0');
  text += last.own;
  const pb::PageItem* child = &item;
  size_t child_index = index;
  for (size_t missing = last.shared_bytes, steps = 0; missing > 0; ++steps) {
    if (!child->has_parent() || child->parent() >= child_index || steps == kMaxSharingAncestors)
      return fail(malformed_appended(index, "its parents are not valid"));
    child_index = child->parent();
    MUSTER_TRY(child, stored(child_index));
    const SharedText part = text_of(*child);
    if (missing <= part.shared_bytes) continue;
    const size_t taken = missing - part.shared_bytes;
    if (taken > part.own.size())
      return fail(malformed_appended(index, "it shares more than its parent has"));
    text.replace(part.shared_bytes, taken, part.own.substr(0, taken));
    missing = part.shared_bytes;
  }
  return text;
}

Result<pb::PageItem> whole_item(const pb::PageItem& item, size_t index, eval::Detail detail,
                                const StoredItemAt& stored) {
  if (item.has_parent() && item.parent() >= index)
    return fail(malformed_appended(index, "its parent is not an earlier item"));
  pb::PageItem whole = item;
  whole.clear_shared_context_bytes();
  whole.clear_shared_messages_bytes();
  if (detail == eval::Detail::kScoring) {
    for (pb::Request& request : *whole.mutable_requests()) request.clear_context();
  } else if (context_of_item(item).shared_bytes > 0) {
    MUSTER_TRY(*whole.mutable_requests(0)->mutable_context(),
               whole_text(item, index, context_of_item, stored));
  }
  if (detail == eval::Detail::kAll) {
    MUSTER_TRY(*whole.mutable_messages(), whole_text(item, index, messages_of_item, stored));
  } else {
    whole.clear_doc();
    whole.clear_messages();
  }
  return whole;
}

Status check_whole_item(const pb::PageItem& whole, size_t index) {
  const Status valid = check_page_item(whole);
  return valid ? valid : fail(malformed_appended(index, valid.error().message));
}

// An estimate of the memory that a parsed item takes.
size_t held_bytes_of(const pb::PageItem& item) {
  constexpr size_t kPerItem = 256, kPerRequest = 256, kPerStopString = 32;
  const auto numbers = static_cast<size_t>(item.lengths_size()) + item.labels_size();
  size_t bytes = kPerItem + item.ByteSizeLong() + numbers * sizeof(int64_t);
  for (const pb::Request& request : item.requests())
    bytes += kPerRequest + kPerStopString * request.generation().until_size();
  return bytes;
}

// The rest of `text` must stay valid UTF-8, so the prefix ends between two characters.
uint32_t shared_prefix_bytes(std::string_view text, std::string_view parent) {
  auto bytes = static_cast<size_t>(std::ranges::mismatch(text, parent).in1 - text.begin());
  while (bytes > 0 && bytes < text.size() && (text[bytes] & 0xc0) == 0x80) --bytes;
  return static_cast<uint32_t>(bytes);
}

}  // namespace

pb::PageRef to_page_ref(const pb::AppendedPage& page) {
  pb::PageRef ref;
  ref.set_digest(page.digest());
  ref.set_items(page.items());
  *ref.mutable_more_parts() = page.more_parts();
  return ref;
}

pb::AppendedPage to_appended_page(const pb::PageRef& ref) {
  pb::AppendedPage page;
  page.set_digest(ref.digest());
  page.set_items(ref.items());
  *page.mutable_more_parts() = ref.more_parts();
  return page;
}

size_t appended_item_count(const pb::JobRow& run) {
  size_t items = 0;
  for (const pb::AppendedPage& page : run.appended()) items += page.items();
  return items;
}

pb::PageItem AppendedItems::shortened(pb::PageItem item) const {
  if (!item.has_parent() || item.requests().empty()) return item;
  MUSTER_CHECK(item.parent() < size_);
  const pb::PageItem& stored_parent = entries_[item.parent()]->item;
  size_t ancestors = 1;
  for (const pb::PageItem* next = &stored_parent;
       next->shared_context_bytes() > 0 || next->shared_messages_bytes() > 0; ++ancestors) {
    if (!next->has_parent()) break;
    next = &entries_[next->parent()]->item;
  }
  if (ancestors > kMaxSharingAncestors) return item;
  const pb::PageItem parent = whole(stored_parent, item.parent(), eval::Detail::kAll).value();
  item.set_shared_context_bytes(
      shared_prefix_bytes(context_of_item(item).own, context_of_item(parent).own));
  if (item.shared_context_bytes() > 0)
    item.mutable_requests(0)->mutable_context()->erase(0, item.shared_context_bytes());
  item.set_shared_messages_bytes(shared_prefix_bytes(item.messages(), parent.messages()));
  item.mutable_messages()->erase(0, item.shared_messages_bytes());
  return item;
}

AppendedItems::Entry AppendedItems::next_entry(const pb::PageItem& stored) const {
  Entry entry{.item = {},
              .held_bytes = held_bytes_of(stored),
              .whole_bytes = stored.ByteSizeLong() + stored.shared_context_bytes() +
                             stored.shared_messages_bytes()};
  if (size_ == 0) return entry;
  entry.held_bytes += entries_[size_ - 1]->held_bytes;
  entry.whole_bytes += entries_[size_ - 1]->whole_bytes;
  return entry;
}

bool AppendedItems::has_room_for(const pb::PageItem& stored) const {
  const Entry entry = next_entry(stored);
  return size_ < kMaxOpenJobItems && entry.held_bytes <= kMaxOpenJobBytes &&
         entry.whole_bytes <= kMaxJobBytes;
}

Status AppendedItems::add(const pb::PageItem& stored) {
  const size_t index = size();
  if (!has_room_for(stored)) return fail(malformed_appended(index, "the job is too large"));
  MUSTER_TRY(const pb::PageItem checked, whole(stored, index, eval::Detail::kAll));
  MUSTER_TRY_STATUS(check_whole_item(checked, index));
  if (const auto decoded = from_page_item(checked); !decoded)
    return fail(malformed_appended(index, decoded.error().message));
  Entry entry = next_entry(stored);
  entry.item = stored;
  entries_[size_++] = std::make_unique<const Entry>(std::move(entry));
  return {};
}

void AppendedItems::truncate(size_t size) {
  while (size_ > size) entries_[--size_].reset();
}

eval::Item AppendedItems::read(size_t index, eval::Detail detail) const {
  MUSTER_CHECK(index < entries_.size() && entries_[index] != nullptr);
  // add() has done the same with this item, so neither step can fail.
  const pb::PageItem item = whole(entries_[index]->item, index, detail).value();
  return from_page_item(item).value();
}

Result<pb::PageItem> AppendedItems::whole(const pb::PageItem& stored, size_t index,
                                          eval::Detail detail) const {
  return whole_item(stored, index, detail,
                    [this](size_t earlier) { return &entries_[earlier]->item; });
}

AppendedReader::AppendedReader(const pb::JobRow& run, PageReader read) : read_(std::move(read)) {
  for (const pb::AppendedPage& page : run.appended()) {
    refs_.push_back(to_page_ref(page));
    ends_.push_back(size() + page.items());
  }
}

Result<pb::PageItem> AppendedReader::at(size_t index) {
  constexpr size_t kMaxKeptBytes = 32U << 20;
  MUSTER_CHECK(index < size());
  if (held_bytes_ > kMaxKeptBytes) {
    pages_.clear();
    held_bytes_ = 0;
  }
  MUSTER_TRY(const pb::PageItem* item, stored(index));
  MUSTER_TRY(pb::PageItem whole, whole_item(*item, index, eval::Detail::kAll,
                                            [this](size_t earlier) { return stored(earlier); }));
  MUSTER_TRY_STATUS(check_whole_item(whole, index));
  return whole;
}

Result<const pb::PageItem*> AppendedReader::stored(size_t index) {
  const auto number = static_cast<size_t>(std::ranges::upper_bound(ends_, index) - ends_.begin());
  if (!pages_.contains(number)) {
    if (held_bytes_ > kMaxOpenJobBytes)
      return fail(malformed_appended(index, "the job is too large"));
    MUSTER_TRY(pb::Page page, read_listed_page(refs_[number], read_));
    for (const pb::PageItem& item : page.items()) held_bytes_ += held_bytes_of(item);
    pages_[number] = std::move(page);
  }
  const size_t first = ends_[number] - refs_[number].items();
  return &pages_[number].items(static_cast<int>(index - first));
}

}  // namespace muster::wire
