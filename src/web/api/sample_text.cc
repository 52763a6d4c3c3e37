#include "web/api/sample_text.h"

#include "results/samples_file.h"
#include "web/items/stored_task.h"

namespace muster::web {
namespace {

Error too_many_samples() {
  return {Code::kUnsupported, "This samples file would exceed the website's limit of " +
                                  std::to_string(kMaxSampleBytes >> 20) +
                                  " MiB. Write it with 'muster run --log_samples'."};
}

}  // namespace

Result<std::string> sample_text(io::Archive& archive, const pb::JobRow& run, const RunTask& task) {
  size_t budget = kMaxSampleBytes;
  const auto data =
      read_stored_task(archive, run, task.name(), task.marks.size(), task.digest, budget);
  if (!data)
    return fail(data.error().code == Code::kUnsupported ? too_many_samples() : data.error());
  const auto read = [&](uint32_t item) { return read_chunk(archive, run, task.name(), item); };
  std::string lines;
  MUSTER_TRY_STATUS(results::write_sample_lines(*data, task.outline.result, read,
                                                [&](std::string_view more) -> Status {
                                                  if (lines.append(more).size() > kMaxSampleBytes)
                                                    return fail(too_many_samples());
                                                  return {};
                                                }));
  return lines;
}

}  // namespace muster::web
