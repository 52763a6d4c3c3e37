#include "web/items/stored_task.h"

#include <memory>
#include <utility>
#include <vector>

#include "muster/v1/pages.pb.h"
#include "results/item_scores.h"
#include "wire/pages/pages.h"
#include "wire/pages/run_items.h"

namespace muster::web {
namespace {

constexpr size_t kMaxComparedValues = 10'000, kMaxComparedBytes = 32u << 20;

// A page has a shared context once, but in memory each request has its own copy.
size_t bytes_in_memory(const std::string& unpacked) {
  pb::Page page;
  if (!page.ParseFromString(unpacked)) return unpacked.size();
  size_t bytes = unpacked.size();
  for (const pb::PageItem& item : page.items()) {
    size_t context = 0;
    for (const pb::Request& request : item.requests()) {
      if (request.has_context()) context = request.context().size();
      bytes += sizeof(eval::Request) + (request.has_context() ? 0 : context);
    }
  }
  return bytes;
}

// The bytes that the items take in memory are subtracted from `budget`.
Result<eval::TaskData> read_stored_task(io::Archive& archive, const pb::JobRow& run,
                                        const std::string& task, size_t count, size_t& budget) {
  const std::string& manifest = wire::manifest_of(run);
  const auto read = [&](const std::string& page) -> Result<std::string> {
    MUSTER_TRY(auto packed, archive.page(wire::page_owner(run), page));
    if (!packed) return fail(Code::kNotFound, "a page of the job is no longer stored");
    MUSTER_TRY(const std::string unpacked, wire::unpack_page(page, *packed));
    const size_t bytes = page == manifest ? unpacked.size() : bytes_in_memory(unpacked);
    if (bytes > budget) return fail(Code::kUnsupported, "the task is too large for the website");
    budget -= bytes;
    return *std::move(packed);
  };
  return wire::read_run_items(run, task, count, /*digest=*/"", read);
}

}  // namespace

Result<pb::ItemChunk> read_chunk(io::Archive& archive, const pb::JobRow& run,
                                 const std::string& task, uint32_t item) {
  MUSTER_TRY(auto chunks, archive.items(run.job(), run.run(), task, item, item + 1));
  if (chunks.empty()) return fail(Code::kNotFound, "an item's answers are not stored");
  return std::move(chunks.front().chunk);
}

results::CompareSources compare_sources(io::Archive& archive) {
  const auto values_left = std::make_shared<size_t>(kMaxComparedValues);
  const auto bytes_left = std::make_shared<size_t>(kMaxComparedBytes);
  return {.values = [&archive, values_left, bytes_left](
                        const results::RunItems& run, const pb::TaskResult& task, uint32_t index,
                        size_t count) -> Result<std::vector<double>> {
            const Error too_many{Code::kUnsupported, "only 'muster compare' tests this many items"};
            if (count > *values_left) return fail(too_many);
            *values_left -= count;
            const auto read = [&](uint32_t item) -> Result<pb::ItemChunk> {
              if (*bytes_left == 0) return fail(too_many);
              auto chunk = read_chunk(archive, run.row, task.task(), item);
              if (chunk) *bytes_left -= std::min(*bytes_left, chunk->ByteSizeLong());
              return chunk;
            };
            return results::read_document_values(read, task, index, count);
          },
          .first_documents = [&archive, bytes_left](const results::RunItems& run,
                                                    const pb::TaskResult& task,
                                                    size_t count) -> std::string {
            const auto data = read_stored_task(archive, run.row, task.task(), count, *bytes_left);
            return data ? std::string(results::first_documents_digest(task, data->items).view())
                        : "";
          }};
}

}  // namespace muster::web
