#include "web/verdicts/cause_cache.h"

#include "base/digest.h"
#include "web/items/packed_results.h"
#include "wire/job_state.h"
#include "wire/results/item_marks.h"

namespace muster::web {
namespace {

constexpr size_t kMaxTasksWithCauses = 32;  // Each takes a byte per item.

Result<ItemCauses> read_item_causes(io::Archive& archive, const pb::JobRow& run,
                                    const std::string& task, size_t items) {
  ItemCauses causes(items, pb::MISS_NOT_GRADED);
  PackedResults stored(archive, run, task);
  for (size_t next = 0; next < items;) {
    MUSTER_TRY(const io::PackedItems* packed, stored.seek(next));
    if (packed == nullptr || packed->end <= next) break;
    MUSTER_TRY(const pb::ItemChunk* chunk, stored.without_texts());
    size_t number = packed->first;
    for (const pb::ItemResult& item : chunk->results()) {
      const pb::Miss miss = item.grade().miss();
      if (number < items && item.has_grade())
        causes[number] =
            static_cast<uint8_t>(pb::Miss_IsValid(miss) ? miss : pb::MISS_WRONG_ANSWER);
      ++number;
    }
    next = packed->end;
  }
  return causes;
}

// A removed run's number is used again, and the task's result has the id of its grading.
std::string key_of_causes(const pb::JobRow& run, const pb::TaskResult& task, size_t items) {
  Hasher hasher;
  hasher.add_field(run.job());
  hasher.add_field(std::to_string(run.run()));
  hasher.add_field(std::to_string(run.ended_at_ms()));
  hasher.add_field(std::to_string(items));
  hasher.add_field(task.SerializeAsString());
  return hasher.finish_sha256().hex();
}

}  // namespace

Result<std::shared_ptr<const ItemCauses>> CauseCache::get(io::Archive& archive,
                                                          const pb::JobRow& run,
                                                          const pb::TaskResult& task,
                                                          size_t items) {
  const std::string key = key_of_causes(run, task, items);
  {
    const std::scoped_lock lock(mutex_);
    for (const auto& [its_key, causes] : entries_) {
      if (its_key == key) return causes;
    }
  }
  MUSTER_TRY(ItemCauses read, read_item_causes(archive, run, task.task(), items));
  auto causes = std::make_shared<const ItemCauses>(std::move(read));
  if (!wire::is_over(run.state())) return causes;
  const std::scoped_lock lock(mutex_);
  entries_.emplace_front(key, causes);
  if (entries_.size() > kMaxTasksWithCauses) entries_.pop_back();
  return causes;
}

void mark_by_causes(const ItemCauses& causes, std::string& marks) {
  for (size_t i = 0; i < marks.size(); ++i) {
    const uint32_t others = wire::marks_of(marks[i]) & ~wire::item_mark::kRight;
    if (!wire::is_settled(others)) continue;
    marks[i] = wire::to_mark(others | (causes[i] == pb::MISS_NONE ? wire::item_mark::kRight : 0));
  }
}

}  // namespace muster::web
