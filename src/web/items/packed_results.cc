#include "web/items/packed_results.h"

#include <utility>

#include "io/database/schema/packed_chunk.h"

namespace muster::web {
namespace {

constexpr size_t kBytesPerStoredRow = 1024;

Error damaged_results(const Error& error) {
  return {Code::kDisk, "stored results cannot be read: " + error.message};
}

const std::string* response_text(const pb::ItemResult& texts, size_t index) {
  return std::cmp_less(index, texts.responses_size())
             ? &texts.responses(static_cast<int>(index)).text()
             : &pb::Response::default_instance().text();
}

}  // namespace

PackedResults::PackedResults(io::Archive& archive, const pb::JobRow& run, std::string task)
    : archive_(archive),
      job_(run.job()),
      task_(std::move(task)),
      run_(run.run()),
      grades_(archive, run, task_) {}

Result<const io::PackedItems*> PackedResults::seek(size_t item) {
  for (; current_ < chunks_.size() && chunks_[current_].end <= item; ++current_) {
    results_.reset();
    short_texts_.reset();
  }
  if (current_ == chunks_.size() && !is_last_) {
    MUSTER_TRY(chunks_, archive_.packed_items(job_, run_, task_, static_cast<uint32_t>(item)));
    current_ = 0;
    is_last_ = chunks_.empty();
    bytes_read_ += chunks_.size() * kBytesPerStoredRow;
  }
  return current_ < chunks_.size() ? &chunks_[current_] : nullptr;
}

Result<const pb::ItemChunk*> PackedResults::without_texts() {
  if (!results_) {
    const pb::PackedChunk& packed = chunks_.at(current_).packed;
    bytes_read_ += packed.chunk().size();
    MUSTER_TRY(results_, io::unpack_without_texts(packed).map_error(damaged_results));
    MUSTER_TRY_STATUS(grades_.apply_to(*results_));
  }
  return &*results_;
}

Result<pb::ItemResult> PackedResults::unpack_texts(const pb::PackedTexts& packed) {
  bytes_read_ += packed.texts().size();
  return io::unpack_without_token_ids(packed).map_error(damaged_results);
}

Result<const std::string*> PackedResults::text_of(size_t item) {
  const io::PackedItems& chunk = chunks_.at(current_);
  const size_t index = item - chunk.first;
  for (const pb::PackedChunk::LongText& reference : chunk.packed.long_texts()) {
    if (reference.item() != index) continue;
    MUSTER_TRY(const pb::PackedTexts packed, archive_.packed_text(reference.digest()));
    bytes_read_ += packed.token_ids().zlib().size();
    MUSTER_TRY(long_text_, unpack_texts(packed));
    return response_text(long_text_, 0);
  }
  if (!short_texts_ && chunk.packed.has_short_texts()) {
    MUSTER_TRY(short_texts_, unpack_texts(chunk.packed.short_texts()));
  }
  return response_text(short_texts_ ? *short_texts_ : pb::ItemResult::default_instance(), index);
}

}  // namespace muster::web
