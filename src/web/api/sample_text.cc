#include "web/api/sample_text.h"

#include "results/samples_file.h"
#include "web/items/stored_task.h"
#include "wire/token_limit.h"

namespace muster::web {
namespace {

Error too_many_samples() {
  return {Code::kUnsupported, "This samples file would exceed the website's limit of " +
                                  std::to_string(kMaxSampleBytes >> 20) +
                                  " MiB. Write it with 'muster run --log_samples'."};
}

Result<eval::TaskData> sampled_task(io::Archive& archive, const pb::JobRow& run,
                                    const RunTask& task) {
  if (task.outline.pages.empty()) {
    return results::bundled_task(task.name(), task.outline.shots, task.marks.size(), task.digest);
  }
  size_t budget = kMaxSampleBytes;
  auto data = read_stored_task(archive, run, task.name(), task.marks.size(), budget);
  if (!data && data.error().code == Code::kUnsupported) return fail(too_many_samples());
  if (data) wire::record_token_limit(run.model(), data->config);
  return data;
}

}  // namespace

Result<std::string> sample_text(io::Archive& archive, const pb::JobRow& run, const RunTask& task) {
  MUSTER_TRY(const eval::TaskData data, sampled_task(archive, run, task));
  const auto read = [&](uint32_t item) { return read_chunk(archive, run, task.name(), item); };
  std::string lines;
  MUSTER_TRY_STATUS(results::write_sample_lines(data, task.outline.result, read,
                                                [&](std::string_view more) -> Status {
                                                  if (lines.append(more).size() > kMaxSampleBytes)
                                                    return fail(too_many_samples());
                                                  return {};
                                                }));
  return lines;
}

}  // namespace muster::web
