#include "host/scores/cut_texts.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace muster::host {

bool looks_cut(std::string_view text, uint32_t token_limit) {
  // Prose has about 4 bytes per token, and formulas about half as many.
  constexpr size_t kMinBytesPerToken = 2;
  constexpr auto kSentenceEnds =
      std::to_array<std::string_view>({".", "!", "?", "```", "。", "！", "？", "؟", "।"});
  if (text.size() < kMinBytesPerToken * token_limit) return false;
  text = text.substr(0, text.find_last_not_of(" \t\r\n*\"')]$\\") + 1);
  return std::ranges::none_of(kSentenceEnds,
                              [&](std::string_view end) { return text.ends_with(end); });
}

std::string note_on_seemingly_cut(int64_t cut, int64_t misses) {
  constexpr int64_t kMinTexts = 3, kMaxMissesPerText = 5;
  if (cut < kMinTexts || cut * kMaxMissesPerText < misses) return "";
  return std::to_string(cut) + " of " + std::to_string(misses) +
         " misses look cut at a token limit, because they are long and stop within a sentence; "
         "generate them again with a higher max_gen_toks";
}

}  // namespace muster::host
