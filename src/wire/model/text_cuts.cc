#include "wire/model/text_cuts.h"

namespace muster::wire {

bool CutWatch::see(const pb::Response& text) {
  constexpr int64_t kMinCutTexts = 8;
  ++texts_;
  // A higher limit does not help a text that has filled the context.
  if (text.ending() == pb::ENDING_LIMIT && !text.filled_context()) ++cut_;
  if (!notice_.empty() || cut_ < kMinCutTexts || 5 * cut_ < texts_) return false;
  notice_ =
      "warning: " + std::to_string(cut_) + " of the first " + std::to_string(texts_) +
      " texts reached the token limit; a higher --gen_kwargs max_gen_toks=N generates every text "
      "again, so decide early";
  return true;
}

}  // namespace muster::wire
