#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>

#include "io/database/jobs/archive.h"
#include "web/items/task_text.h"

namespace muster::web {

// A filter that the marks cannot answer. It has a phrase, causes, or both.
struct ItemSearch {
  std::string task;
  // Looked for in the prompt without its examples, the choices, the target and the generated text.
  // The caller must be allowed to read those.
  std::string phrase;
  std::set<pb::Miss> misses;                        // An item must have one of them, if any.
  std::function<bool(size_t number)> is_candidate;  // Called on two threads.
  size_t from = 0, end = 0;                         // The items to search.
  size_t most = 0;                                  // It stops once it has found more items.
  size_t max_bytes = 0;  // It also stops once it has unpacked this much of prompts or of results.
};

struct FoundItems {
  std::set<size_t> numbers;  // All matches before `end`.
  size_t end = 0;            // The first item that was not searched. A search always advances.
};

// Reads prompts and results on two threads, and keeps nothing between calls. Errors are those of
// Archive.
Result<FoundItems> search_items(io::Archive& archive, const pb::JobRow& run, TaskText& text,
                                const ItemSearch& search);

}  // namespace muster::web
