#include "web/items/sample_text.h"

#include "results/samples_file.h"

namespace muster::web {

Result<std::string> sample_text(io::Archive& archive, const pb::JobRow& run, const RunTask& task) {
  MUSTER_TRY(const auto asked,
             results::asked_items(task.name(), task.outline.shots, task.marks.size(), task.digest));
  MUSTER_TRY(const auto chunks, archive.items(run.job(), run.run(), task.name(), 0,
                                              static_cast<uint32_t>(task.marks.size())));
  std::string lines;
  for (const io::KeptChunk& kept : chunks) {
    MUSTER_TRY(const std::string of_chunk, results::sample_lines(asked, kept.chunk));
    lines += of_chunk;
  }
  return lines;
}

}  // namespace muster::web
