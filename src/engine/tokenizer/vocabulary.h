#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "engine/tokenizer/string_table.h"

namespace muster::engine {

using TokenId = int32_t;

// The texts and ids of "model.vocab" in tokenizer.json. Ids may have gaps.
class Vocabulary {
 public:
  // kDataLoss unless `entries` is an object whose values are token ids.
  static Result<Vocabulary> load(const Json& entries);

  // Returns -1 if no token has this text.
  [[nodiscard]] TokenId find(std::string_view text) const {
    const size_t number = texts_.find(text);
    return number == StringTable::kAbsent ? -1 : ids_[number];
  }
  [[nodiscard]] std::optional<std::string_view> text(TokenId id) const;
  [[nodiscard]] size_t size() const { return ids_.size(); }
  // False if two texts share an id.
  [[nodiscard]] bool has_unique_ids() const { return has_unique_ids_; }

 private:
  StringTable texts_;
  std::vector<TokenId> ids_;                         // By the number in texts_.
  std::vector<std::pair<TokenId, uint32_t>> by_id_;  // Id and number, sorted.
  bool has_unique_ids_ = true;
};

}  // namespace muster::engine
