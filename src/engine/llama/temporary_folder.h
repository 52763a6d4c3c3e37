#pragma once

#include <cstdint>

#include "base/file.h"

namespace muster::engine::llama {

inline constexpr int64_t kMaxTemporaryBytes = 1'000'000'000;

// Makes a private folder for the compilers of GPU drivers, and names it in TMPDIR. Another process
// deletes it when this one ends in any way, and kills this one if the folder exceeds `max_bytes`.
// If there can be none, it prints a note and returns an empty path, because most drivers need none.
// It forks, so call it before any thread is started, and before confine().
Path make_temporary_folder(int64_t max_bytes = kMaxTemporaryBytes);

}  // namespace muster::engine::llama
