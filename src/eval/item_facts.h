#pragma once

#include <cstdint>
#include <optional>

#include "base/digest.h"
#include "eval/item.h"

namespace muster::eval {

// What a coordinator needs to know about an item without reading its text.
struct ItemFacts {
  Digest digest;  // request_digest().
  int64_t doc_id = 0;
  // Of the first 256 bytes of its context; 0 if that is shorter. Items with the same hash probably
  // share their few-shot examples. Of an item with images, it is a hash of those instead.
  uint64_t prefix_hash = 0;
  const char* likely_thinking_end = nullptr;  // The marker that its prompt suggests, if any.
  uint32_t requests = 0;
  uint32_t text_bytes = 0;               // With stop strings. A shared context counts once.
  uint32_t settings_bytes = 0;           // An upper bound on what a message needs beside that text.
  uint32_t max_tokens = 0;               // Of the whole generated text.
  Kind kind = Kind::kLoglikelihood;      // The highest among its requests.
  bool thinks = false;                   // Generation::thinks().
  bool follows_sample = false;           // The item before it has the same document and prompt.
  std::optional<uint32_t> parent{};      // As in Item.
  bool lists_tokens = false;             // As in Request.
  uint32_t images = 0, image_bytes = 0;  // `image_bytes` counts a repeated file once.
};

// All but `digest` and `follows_sample`, which ItemList::facts() adds.
ItemFacts measure_item(const Item& item);

}  // namespace muster::eval
