#pragma once

#include <cstdint>
#include <string_view>

#include "base/file.h"

namespace muster::engine {

// The bytes of memory that this process may use: the machine's, or the smallest limit of its cgroup
// and that cgroup's ancestors. 0 if the machine's memory is unknown.
uint64_t usable_memory();

// The same for a machine with `physical_bytes`, where `cgroups` is the text of /proc/self/cgroup
// and the hierarchies are mounted under `root`. A limit that cannot be read is ignored.
uint64_t memory_within(uint64_t physical_bytes, std::string_view cgroups, const Path& root);

}  // namespace muster::engine
