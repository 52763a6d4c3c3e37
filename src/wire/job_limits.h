#pragma once

#include <cstddef>

// The sizes that a job may have. docs/limits.md states them for users.
namespace muster::wire {

constexpr size_t kMaxJobTasks = 4096;
constexpr size_t kMaxJobGroups = 1024;
constexpr size_t kMaxTaskNameBytes = 128;       // Also of a group. lm-eval's longest has 86.
constexpr size_t kMaxJobItems = 1'000'000;      // Each sample of --repeats is an item.
constexpr size_t kMaxItemTextBytes = 8U << 20;  // Of one item's requests.
// An item with more text needs FEATURE_LARGE_PROMPTS.
constexpr size_t kMaxOrdinaryItemBytes = 256U << 10;

}  // namespace muster::wire
