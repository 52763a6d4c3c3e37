#pragma once

#include <cstddef>

// The sizes that a job may have. docs/reference/limits.md states them for users.
namespace muster::wire {

constexpr size_t kMaxJobTasks = 4096;
constexpr size_t kMaxJobGroups = 1024;
constexpr size_t kMaxTaskNameBytes = 128;       // Also of a group. lm-eval's longest has 86.
constexpr size_t kMaxJobItems = 1'000'000;      // Each sample of --repeats is an item.
constexpr size_t kMaxItemTextBytes = 8U << 20;  // Of one item's requests.
// An item with more text travels in fragments.
constexpr size_t kMaxOrdinaryItemBytes = 256U << 10;
constexpr size_t kMaxStoredItemBytes = 32U << 20;  // With its document, target and messages.
constexpr size_t kMaxJobBytes = size_t{16} << 30;  // Of all stored items. Samples count once.
// A small item can expand greatly: each request gets a copy of its context, and its JSON is parsed.
constexpr size_t kMaxUnpackedItemBytes = 128U << 20, kMaxUnpackedJobBytes = size_t{64} << 30;
constexpr size_t kMaxManifestBytes = 32U << 20;
constexpr size_t kMaxTemplateFilesBytes = 128U << 10;  // pb::LmEvalOptions::template_files.
constexpr size_t kMaxProcessorBytes = 16U << 10;       // pb::ModelOptions::processor.
// Of an open job. Its row lists every page, and is committed again with each. Each part of a large
// page counts as a page. Its readers keep the stored bytes in memory.
constexpr size_t kMaxOpenJobItems = 16'384, kMaxAppendedPages = 2048;
constexpr size_t kMaxOpenJobBytes = 128U << 20;
constexpr size_t kMaxRunNameBytes = 100;
constexpr size_t kMaxSubmitters = 256;  // Of one run.

}  // namespace muster::wire
