#pragma once

#include <cstddef>

// The sizes that a job may have. docs/limits.md states them for users.
namespace muster::wire {

constexpr size_t kMaxJobTasks = 4096;
constexpr size_t kMaxJobGroups = 1024;
constexpr size_t kMaxJobItems = 1'000'000;      // Each sample of --repeats is an item.
constexpr size_t kMaxItemTextBytes = 8U << 20;  // Of one item's requests.

}  // namespace muster::wire
