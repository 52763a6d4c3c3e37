#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pb.h"
#include "wire/results/item_cursor.h"

namespace muster::results {

// Produces lm-eval's samples_*.jsonl: a line for each document under the first filter, then under
// the next. It holds one document, one chunk of answers and one result of `read_items` at a time.
//
// The line of a document with an unanswered item has no metrics, and lists the item in "missing".
class SampleLines {
 public:
  // Returns the task with one or more of its items, beginning with the item `from`.
  using ItemReader = std::function<Result<eval::TaskData>(size_t from)>;

  struct Source {
    size_t items = 0;
    ItemReader read_items;
    wire::ItemCursor answers;
    pb::TaskResult result;  // Empty if the task was not scored.
    // The request's --repeats, if the run is not done. `result` may then not tell the documents.
    std::optional<uint32_t> repeats;
  };
  // The source for a task whose items are all at hand.
  static Source of_task(const eval::TaskData& task, wire::ItemCursor answers,
                        pb::TaskResult result);

  explicit SampleLines(Source source);

  // The next line with its newline, or "" after the last. Errors are those of the source.
  Result<std::string> next();
  // The entry of lm-eval's `task_hashes`. Call it once, after the last line.
  std::string task_hash() { return hasher_.finish_sha256().hex(); }

 private:
  Status begin();
  Result<eval::Item> item_at(size_t number, eval::Detail detail);
  Result<bool> continues(int64_t doc_id);

  Source source_;
  eval::TaskData task_;  // Its items begin with the item `first_`.
  std::vector<std::string> filters_;
  size_t first_ = 0, number_ = 0, filter_ = 0;
  bool joins_items_ = false;  // Adjacent items with one doc_id are one document.
  Hasher hasher_;
};

}  // namespace muster::results
