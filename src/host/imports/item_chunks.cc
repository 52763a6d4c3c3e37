#include "host/imports/item_chunks.h"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace muster::host {

std::vector<pb::ItemChunk> chunks_of(const pb::TaskResult& task,
                                     std::vector<pb::ItemResult> items) {
  constexpr int kChunkItems = 256;
  constexpr size_t kChunkBytes = size_t{512} << 10;
  std::vector<pb::ItemChunk> chunks;
  size_t bytes = 0;
  for (size_t index = 0; index < items.size(); ++index) {
    const size_t size = items[index].ByteSizeLong();
    if (chunks.empty() || chunks.back().results_size() == kChunkItems ||
        bytes + size > kChunkBytes) {
      pb::ItemChunk& chunk = chunks.emplace_back();
      chunk.set_task(task.task());
      chunk.set_chunk(static_cast<uint32_t>(chunks.size() - 1));
      chunk.set_first(static_cast<uint32_t>(index));
      chunk.set_items(static_cast<uint32_t>(task.items()));
      chunk.set_task_digest(task.task_digest());
      bytes = 0;
    }
    bytes += size;
    *chunks.back().add_results() = std::move(items[index]);
  }
  return chunks;
}

}  // namespace muster::host
