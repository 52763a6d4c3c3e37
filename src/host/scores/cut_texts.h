#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// Guesses which texts a token limit has ended, where nothing records how they ended.
namespace muster::host {

// Whether the text is long enough to have reached `token_limit`, and stops within a sentence.
bool looks_cut(std::string_view text, uint32_t token_limit);

// Empty unless `cut` is so large a part of the misses that chance does not explain it.
std::string note_on_seemingly_cut(int64_t cut, int64_t misses);

}  // namespace muster::host
