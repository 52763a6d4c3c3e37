#pragma once

#include <cstddef>
#include <cstdint>

// The limits on a user's benchmark file. docs/reference/limits.md lists them.
namespace muster::eval::files {

constexpr size_t kMaxFileBytes = size_t{256} << 20;
constexpr size_t kMaxTaskFileBytes = size_t{256} << 10;
constexpr size_t kMaxRows = 1'000'000;
constexpr size_t kMaxColumns = 1'000;
constexpr size_t kMaxValues = 4'000'000;  // Cells and the elements of their lists.
constexpr size_t kMaxTitleLines = 100;    // Above the header.
constexpr size_t kMaxChoices = 256;
constexpr size_t kMaxItemBytes = size_t{8} << 20;     // The context once, and every choice.
constexpr size_t kMaxTextBytes = size_t{256} << 20;   // Of all items.
constexpr size_t kMaxRequestBytes = size_t{1} << 30;  // With the context once per choice.
constexpr int64_t kMaxExamples = 100;
// Of the user's own columns that are kept with the items.
constexpr size_t kMaxOwnColumnRowBytes = size_t{256} << 10, kMaxOwnColumnBytes = size_t{64} << 20;

// Stored responses repeat each prompt, and become no job, so their tables may be larger.
constexpr size_t kMaxResponseFileBytes = size_t{1} << 30;
constexpr size_t kMaxResponseValues = 40'000'000;

}  // namespace muster::eval::files
