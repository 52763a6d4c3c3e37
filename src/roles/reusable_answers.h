#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/memory/shared_bytes.h"
#include "wire/pb.h"

namespace muster::roles {

// An answer that an earlier job settled for the same model and requests.
struct ReusableAnswer {
  uint32_t item = 0;      // Index within this job.
  pb::ItemResult result;  // As the earlier job committed it, with only the agreeing votes.
};

// A queue of such answers. They stay serialized, possibly in a mapped file, until they are taken.
// A copy is cheap and has its own position.
class ReusableAnswers {
 public:
  static std::string encode(uint32_t item, const pb::ItemResult& result);

  ReusableAnswers() = default;
  // `encoded` is a concatenation of what encode() returned (checked).
  explicit ReusableAnswers(SharedBytes encoded) : rest_(std::move(encoded)) {}
  explicit ReusableAnswers(const std::vector<ReusableAnswer>& answers);

  [[nodiscard]] bool empty() const { return rest_.view().empty(); }
  std::optional<ReusableAnswer> take();
  // Splits off the next answers, until they have at least `bytes`.
  ReusableAnswers take_batch(size_t bytes);
  // Each answer that has `first_votes` or `open_votes`, by item. None is parsed.
  [[nodiscard]] std::map<uint32_t, ReusableAnswers> with_first_votes(bool only_open) const;

 private:
  SharedBytes rest_;
};

}  // namespace muster::roles
