#include "engine/program/memory_plan.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/model_file.h"
#include "engine/model/decoder.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {
namespace {

constexpr int64_t kMebibyte = int64_t{1} << 20;
constexpr int64_t kTokenizerBytesPerFileByte = 10;  // An estimate of the peak while it is parsed.
constexpr int64_t kShortSequenceTokens = 256;

int64_t size_or_zero(const Path& file) {
  std::error_code error;
  const uintmax_t size = std::filesystem::file_size(file, error);
  return error ? 0 : static_cast<int64_t>(size);
}

}  // namespace

int64_t fixed_memory_bytes(const Path& model) {
  int64_t bytes = kDecoderWorkingBytes +
                  kTokenizerBytesPerFileByte * size_or_zero(model / model_file::kTokenizer);
  for (const auto& file : checkpoint_files(model).value_or(std::vector<CheckpointFile>())) {
    bytes += size_or_zero(model / file.name);
  }
  return bytes;
}

MemoryPlan plan_memory(int64_t fixed, uint64_t usable, const CacheBounds& bounds) {
  MemoryPlan plan{.usable = usable == 0 ? INT64_MAX : static_cast<int64_t>(usable), .fixed = fixed};
  const int64_t room = std::max<int64_t>(0, plan.usable - fixed);
  if (bounds.limit > 0) {
    plan.cache = plan.text_cache = plan.max_cache = std::min(bounds.limit, room);
    return plan;
  }
  plan.max_cache = room;
  plan.cache = std::min(DecoderOptions().cache_bytes, room / 2);
  plan.text_cache = usable == 0 ? plan.cache : room / 2;
  if (bounds.share > 0) plan.text_cache = std::clamp(bounds.share, plan.cache, plan.text_cache);
  return plan;
}

Status check_fit(const MemoryPlan& plan, const DecoderSpec& spec) {
  const int64_t needed =
      plan.fixed + cache_bytes_for(spec, std::min(spec.max_positions, kShortSequenceTokens));
  if (needed <= plan.usable) return {};
  return fail(Code::kFailed,
              "the model needs " + std::to_string((needed + kMebibyte - 1) / kMebibyte) +
                  " MiB of memory, but this process may use only " +
                  std::to_string(plan.usable / kMebibyte) + " MiB; use a machine with more memory");
}

}  // namespace muster::engine
