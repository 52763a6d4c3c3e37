#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::wire {

// Returns the chunk of a task's results that contains the item with this index.
using ChunkReader = std::function<Result<pb::ItemChunk>(uint32_t item)>;

// Reads the stored results of one task. It holds one chunk, so ask for the items in order.
class ItemCursor {
 public:
  // `marks` are given for a run that is not done. Without them, every item must have an answer.
  ItemCursor(std::string task, ChunkReader read, std::optional<std::string> marks = std::nullopt)
      : task_(std::move(task)), read_(std::move(read)), marks_(std::move(marks)) {}

  // The result of an item with this many requests; valid until the next call. It has either a
  // response for each request, or no response and a `failure`, even if it was merely never settled.
  // Errors are those of `read`, or kDataLoss if the stored result does not fit.
  Result<const pb::ItemResult*> at(size_t number, size_t requests);

  // Replaces the stored verdicts by these, which outlive the cursor. Call it before at().
  void overlay(const pb::ItemScores& scores);

 private:
  [[nodiscard]] const pb::ItemResult* in_chunk(size_t number) const;

  std::string task_;
  ChunkReader read_;
  std::optional<std::string> marks_;
  pb::ItemChunk chunk_;
  pb::ItemResult missing_;
};

}  // namespace muster::wire
