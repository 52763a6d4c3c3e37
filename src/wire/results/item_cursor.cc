#include "wire/results/item_cursor.h"

#include "wire/results/item_marks.h"
#include "wire/results/merge_scores.h"

namespace muster::wire {

const pb::ItemResult* ItemCursor::in_chunk(size_t number) const {
  const bool has_it =
      number >= chunk_.first() && std::cmp_less(number - chunk_.first(), chunk_.results_size());
  return has_it ? &chunk_.results(static_cast<int>(number - chunk_.first())) : nullptr;
}

Result<const pb::ItemResult*> ItemCursor::at(size_t number, size_t requests) {
  // A chunk in which every item is open is not stored.
  if (marks_ && (number >= marks_->size() || (*marks_)[number] == kOpenItem)) {
    missing_.set_failure("the run ended before the item was settled");
    return &missing_;
  }
  if (in_chunk(number) == nullptr) {
    MUSTER_TRY(chunk_, read_(static_cast<uint32_t>(number)));
  }
  const pb::ItemResult* result = in_chunk(number);
  if (result != nullptr && marks_ && is_failed(result->marks())) {
    missing_.set_failure(result->failure().empty() ? "the item failed" : result->failure());
    return &missing_;
  }
  if (result != nullptr && std::cmp_equal(result->responses_size(), requests)) return result;
  return fail(Code::kDataLoss, "the stored answers to item " + std::to_string(number) + " of " +
                                   task_ +
                                   " do not match its requests; run the job again with --force");
}

void ItemCursor::overlay(const pb::ItemScores& scores) {
  read_ = [stored = std::move(read_), &scores](uint32_t item) {
    Result<pb::ItemChunk> chunk = stored(item);
    if (chunk) merge_scores(scores, *chunk);
    return chunk;
  };
}

}  // namespace muster::wire
