#include "web/items/sample_text.h"

#include "results/samples_file.h"
#include "wire/pages.h"

namespace muster::web {
namespace {

Status check_sample_bytes(size_t bytes) {
  if (bytes <= kMaxSampleBytes) return {};
  return fail(Code::kUnsupported, "the samples file would exceed " +
                                      std::to_string(kMaxSampleBytes >> 20) +
                                      " MiB; write it with 'muster run --log_samples'");
}

Result<eval::TaskData> sampled_task(io::Archive& archive, const pb::JobRow& run,
                                    const RunTask& task) {
  if (wire::manifest_of(run).empty()) {
    return results::bundled_task(task.name(), task.outline.shots, task.marks.size(), task.digest);
  }
  size_t unpacked_bytes = 0;
  const auto read = [&](const std::string& digest) -> Result<std::string> {
    MUSTER_TRY(auto packed, archive.page(wire::page_owner(run), digest));
    if (!packed) return fail(Code::kNotFound, "a page of the job is no longer stored");
    MUSTER_TRY(const std::string bytes, wire::unpack_page(digest, *packed));
    MUSTER_TRY_STATUS(check_sample_bytes(unpacked_bytes += bytes.size()));
    return *std::move(packed);
  };
  return wire::unpack_items(wire::manifest_of(run), read, task.name(), 0, task.marks.size());
}

}  // namespace

Result<std::string> sample_text(io::Archive& archive, const pb::JobRow& run, const RunTask& task) {
  MUSTER_TRY(const eval::TaskData data, sampled_task(archive, run, task));
  const auto read = [&](uint32_t item) -> Result<pb::ItemChunk> {
    MUSTER_TRY(auto chunks, archive.items(run.job(), run.run(), task.name(), item, item + 1));
    if (chunks.empty()) return fail(Code::kNotFound, "an item's answers are not stored");
    return std::move(chunks.front().chunk);
  };
  std::string lines;
  MUSTER_TRY_STATUS(results::write_sample_lines(data, read, [&](std::string_view more) {
    return check_sample_bytes(lines.append(more).size());
  }));
  return lines;
}

}  // namespace muster::web
