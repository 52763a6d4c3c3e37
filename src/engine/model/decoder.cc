#include "engine/model/decoder.h"

#include <ATen/Parallel.h>

#include <algorithm>

namespace muster::engine {
namespace {

constexpr int64_t kLogitsBlock = 128;  // Rows of one block of logits.

}  // namespace

Result<Decoder> Decoder::load(const Path& directory) {
  Decoder decoder;
  MUSTER_TRY(decoder.spec_, read_decoder_spec(directory));
  MUSTER_TRY(decoder.checkpoint_, Checkpoint::open(directory));
  auto weights = read_weights(decoder.spec_, decoder.checkpoint_, decoder.used_);
  if (!weights) return fail(weights.error().in(directory.string()));
  decoder.forward_ = std::make_unique<CpuForward>(decoder.spec_, *std::move(weights));
  return decoder;
}

int64_t Decoder::working_bytes(int64_t rows, int64_t picked) const {
  const int64_t heads = (spec_.heads + 2 * spec_.kv_heads) * spec_.head_dim;
  // Of one head at a time, half of it in float64.
  const int64_t attention = 3 * spec_.head_dim + 3 * CpuForward::kQueryBlock;
  const int64_t in_a_row = 6 * spec_.hidden + 2 * heads + 2 * spec_.inner + attention;
  const int64_t logits = std::min(picked, kLogitsBlock) * spec_.vocabulary;
  return static_cast<int64_t>(sizeof(float)) * (rows * in_a_row + logits);
}

void Decoder::for_each_logits(
    const at::Tensor& hidden, std::span<const int64_t> rows,
    const std::function<void(int64_t, const float*, const LogSumExp&)>& visit) const {
  const auto total = static_cast<int64_t>(rows.size());
  for (int64_t begin = 0; begin < total; begin += kLogitsBlock) {
    const int64_t count = std::min(kLogitsBlock, total - begin);
    const at::Tensor logits = forward_->logits(hidden, rows.subspan(begin, count));
    const auto* data = logits.const_data_ptr<float>();
    at::parallel_for(0, count, 1, [&](int64_t from, int64_t to) {
      for (int64_t i = from; i < to; ++i) {
        const float* row = data + i * spec_.vocabulary;
        visit(begin + i, row, log_sum_exp(row, spec_.vocabulary));
      }
    });
  }
}

}  // namespace muster::engine
