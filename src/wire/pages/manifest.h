#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.h"
#include "wire/pages/page_parts.h"

// The list of a job's tasks, stored as one page or in sections (docs/internals/pages.md).
namespace muster::wire {

// The items of the job that each stored item stands for.
inline uint32_t samples_of(const pb::ManifestTask& task) { return std::max(task.samples(), 1U); }
// The items of a task, with every sample.
size_t item_count(const pb::ManifestTask& task);

// Whether every release can read this list as one page.
bool fits_one_page(const pb::Manifest& manifest);

// Stores `manifest.tasks` behind the pages of their items. Without `in_sections`, fits_one_page()
// must hold. kUnsupported names the limit that the list exceeds.
Result<PackedJob> write_manifest(const pb::Manifest& manifest, bool in_sections, PageWriter& pages);

// The checked manifest, with the tasks of its sections in `tasks`. With `only`, sections without
// that task may be skipped. Errors are those of read_parts().
Result<pb::Manifest> read_manifest(const std::string& digest, const PageReader& read,
                                   const std::string& only = "");

}  // namespace muster::wire
