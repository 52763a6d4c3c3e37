#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "io/database/jobs/archive.h"
#include "web/items/stored_grades.h"

namespace muster::web {

// Reads the results of one task in order, and unpacks only the parts that are asked for.
// Errors are those of Archive. Not thread-safe.
class PackedResults {
 public:
  // `archive` outlives the object.
  PackedResults(io::Archive& archive, const pb::JobRow& run, std::string task);

  // Moves to the chunk that has the item, or else to the next one. Null if there is neither.
  // `item` must not decrease between calls.
  Result<const io::PackedItems*> seek(size_t item);

  // The functions below read the chunk that seek() has found. Their results are valid until the
  // next call.

  // Its results, without generated texts and their token ids.
  Result<const pb::ItemChunk*> without_texts();
  // The text that one of its items generated, with its thinking. Empty if it has none.
  Result<const std::string*> text_of(size_t item);

  // The bytes unpacked so far, with a fixed amount for each row.
  [[nodiscard]] size_t bytes_read() const { return bytes_read_; }

 private:
  Result<pb::ItemResult> unpack_texts(const pb::PackedTexts& packed);

  io::Archive& archive_;
  std::string job_, task_;
  uint32_t run_ = 0;
  StoredGrades grades_;
  std::vector<io::PackedItems> chunks_;
  size_t current_ = 0;    // An index into `chunks_`.
  bool is_last_ = false;  // No chunk follows those in `chunks_`.
  std::optional<pb::ItemChunk> results_;
  std::optional<pb::ItemResult> short_texts_;
  pb::ItemResult long_text_;
  size_t bytes_read_ = 0;
};

}  // namespace muster::web
