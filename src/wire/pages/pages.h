#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pages/page_parts.h"
#include "wire/pb.h"

namespace muster::wire {

// The same tasks always give the same digests. kUnsupported, with both numbers, if an item or the
// job exceeds its limit. Large results of these functions are kept in a Spool, and may fail with
// kDisk.
Result<PackedJob> pack_pages(const std::vector<eval::TaskData>& tasks);

// The manifest of an open job, whose only task is unscored. `id` is random and not empty.
Result<PackedJob> pack_open_job(const std::string& task, const std::string& id);

// The tasks of a manifest, with every item checked. With `only`, the other tasks have no items.
// kDataLoss if a page is malformed, too large or not the one that its digest names.
Result<std::vector<eval::TaskData>> unpack_pages(const std::string& manifest,
                                                 const PageReader& read,
                                                 const std::string& only = "");
// The same for the result of read_manifest().
Result<std::vector<eval::TaskData>> unpack_pages(const pb::Manifest& listed, const PageReader& read,
                                                 const std::string& only = "");

// One task with only its items from `from` up to, but not including, `to`. It reads only the pages
// that hold them. kNotFound if the manifest has no such task.
Result<eval::TaskData> unpack_items(const std::string& manifest, const PageReader& read,
                                    const std::string& task, size_t from, size_t to);

// The same for a run that has pages. The items of an open run are those that were appended.
Result<eval::TaskData> unpack_items(const pb::JobRow& run, const PageReader& read,
                                    const std::string& task, size_t from, size_t to);

// The digests of the pages that a manifest lists, without its own.
Result<std::vector<std::string>> list_pages(const std::string& manifest, const PageReader& read);

// The digests of all pages of a run: its manifest, the pages that it lists, and the appended ones.
// A manifest that is missing or malformed lists nothing. Other errors are those of `read`.
Result<std::vector<std::string>> list_run_pages(const pb::JobRow& run, const PageReader& read);

// The kinds of request that the tasks contain, in ascending order.
std::vector<pb::RequestKind> kinds_in(const std::vector<eval::TaskData>& tasks);

// Whose pages a run reads. The result is a key of the table `pages`: a researcher's key_of(), or
// empty for the pool's own pages, which operators and coordinators store.
std::string page_owner(const pb::JobRow& row);
// The run's manifest, uploaded or built by a coordinator. Empty if it has no pages.
const std::string& manifest_of(const pb::JobRow& row);

}  // namespace muster::wire
