#include "engine/model/output_head.h"

#include <algorithm>
#include <limits>
#include <numeric>

#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

constexpr int64_t kHeadRows = 384;
// An observer of logits needs several times their memory, so few run at once.
constexpr int64_t kDeliveryTasks = 4;
// The tokens of one task. It fixes the order of the sums, so changing it changes the numeric class,
// as does changing kOutputBlock.
constexpr int64_t kRangeTokens = 32 * kOutputBlock;

}  // namespace

std::vector<float> head_center(const DecoderSpec& spec, const Matrix& head) {
  constexpr int64_t kSampleEvery = 64;
  constexpr double kLargeShare = 2.0 / 3;  // Of the rows' squares.
  if (spec.logit_cap > 0) return {};       // A cap depends on the logits themselves.
  const auto samples = static_cast<double>(divide_up(head.rows, kSampleEvery));
  std::vector<double> mean(static_cast<size_t>(head.columns));
  double squares = 0, common_squares = 0;
  for (int64_t row = 0; row < head.rows; row += kSampleEvery) {
    for (int64_t c = 0; c < head.columns; ++c) {
      const double value = head.at(row, c);
      mean[c] += value / samples;
      squares += value * value / samples;
    }
  }
  for (const double value : mean) common_squares += value * value;
  if (!(common_squares > kLargeShare * squares)) return {};
  return {mean.begin(), mean.end()};
}

void OutputHead::add(const Call& call, const Batch& batch, std::span<const Row> rows,
                     const Panels& hidden) {
  for (int64_t r = 0; r < hidden.rows(); ++r) {
    const auto row = static_cast<int64_t>(rows_.size());
    if (row == 0) hidden_.resize(kHeadRows, hidden.columns());
    const float* from = hidden.row(r);
    float* to = hidden_.row(row);
    for (int64_t c = 0; c < hidden.columns(); ++c) to[c * kLanes] = from[c * hidden.step()];
    Pending pending{0, -1};
    for (size_t c = 0; c < center_.size(); ++c)
      pending.offset += double{center_[c]} * from[c * hidden.step()];
    for (int32_t w = rows[r].last_want; w >= 0; w = batch.wants()[w].previous) {
      const Want& want = batch.wants()[w];
      const Sequence& sequence = call.sequences[want.sequence];
      const TokenId target = sequence.targets.empty() ? -1 : sequence.targets[want.output];
      outputs_.push_back({want.sequence, want.output, row, target});
      if (sequence.wants_logits && pending.logits_slot < 0) pending.logits_slot = logit_rows_++;
    }
    rows_.push_back(pending);
    if (row + 1 == kHeadRows || (logit_rows_ + 1) * head_.rows * 4 > call.logit_bytes) flush(call);
  }
}

void OutputHead::finish(const Call& call) {
  flush(call);
  logits_ = std::vector<float>();
}

void OutputHead::flush(const Call& call) {
  if (rows_.empty()) return;
  hidden_.keep_rows(static_cast<int64_t>(rows_.size()));
  if (hidden_.rows() <= kFewRows) {
    std::vector<int64_t> all(rows_.size());
    std::iota(all.begin(), all.end(), 0);
    gather_rows(hidden_, all, few_hidden_);
  }
  const int64_t ranges = divide_up(head_.rows, kRangeTokens);
  summaries_.resize(static_cast<size_t>(ranges * hidden_.panels()));
  logits_.resize(static_cast<size_t>(logit_rows_ * head_.rows));
  compute_.pool.for_each(ranges, [&](int64_t range) { summarize_range(range); });
  compute_.pool.for_each(kDeliveryTasks, [&](int64_t task) {
    for (int64_t i = task; i < std::ssize(outputs_); i += kDeliveryTasks)
      deliver(call, outputs_[i]);
  });
  rows_.clear();
  outputs_.clear();
  logit_rows_ = 0;
}

void OutputHead::deliver(const Call& call, const Output& output) const {
  Prediction& prediction = call.predictions[output.sequence][output.output];
  prediction = merge_ranges(output.row);
  prediction.target = output.target_logit;
  if (!call.sequences[output.sequence].wants_logits || !call.observer.logits) return;
  const auto logits = std::span(logits_).subspan(rows_[output.row].logits_slot * head_.rows,
                                                 static_cast<size_t>(head_.rows));
  call.observer.logits(output.sequence, output.output, prediction, logits);
  compute_.progress();
}

void OutputHead::summarize_range(int64_t range) {
  thread_local Panels block;
  const int64_t begin = range * kRangeTokens, end = std::min(head_.rows, begin + kRangeTokens);
  const Panels& hidden = hidden_.rows() <= kFewRows ? few_hidden_ : hidden_;
  const float cap = compute_.spec.logit_cap;
  for (int64_t first = begin; first < end; first += kOutputBlock) {
    block.resize(hidden.panels() * kLanes, std::min(kOutputBlock, end - first));
    block.keep_rows(hidden.rows());  // A summary needs one row per lane.
    compute_.multiply_block(head_, center_, first, block.columns(), hidden, block, 0);
    // A plain computation rounds the logits of the head as it is stored, before centering.
    for (int64_t row = 0; compute_.noise.unit_roundoff > 0 && row < block.rows(); ++row) {
      for (int64_t c = 0; c < block.columns(); ++c) {
        float& logit = block.row(row)[c * kLanes];
        logit += static_cast<float>(compute_.noise.error_of(logit + rows_[row].offset));
      }
    }
    for (int64_t p = 0; p < block.panels(); ++p) {
      if (cap > 0) compute_.kernels.soft_cap(block.panel(p), block.columns(), 1, cap);
      compute_.kernels.summarize(block.panel(p), block.columns(), static_cast<int32_t>(first),
                                 first == begin, summaries_[range * block.panels() + p]);
    }
    read_block(first, block);
  }
}

// Copies the logits that are wanted one by one or as a whole.
void OutputHead::read_block(int64_t first_token, const Panels& block) {
  for (Output& output : outputs_) {
    const int64_t column = output.target - first_token;
    if (column < 0 || column >= block.columns()) continue;
    output.target_logit = block.row(output.row)[column * kLanes];
  }
  for (int64_t row = 0; logit_rows_ > 0 && row < block.rows(); ++row) {
    if (rows_[row].logits_slot < 0) continue;
    const float* from = block.row(row);
    float* to = logits_.data() + rows_[row].logits_slot * head_.rows + first_token;
    for (int64_t c = 0; c < block.columns(); ++c) to[c] = from[c * kLanes];
  }
}

Prediction OutputHead::merge_ranges(int64_t row) const {
  constexpr float kLowest = -std::numeric_limits<float>::infinity();
  const auto panels = static_cast<size_t>(hidden_.panels());
  const auto first = static_cast<size_t>(row / kLanes);
  const int64_t lane = row % kLanes;
  Prediction merged{.top = kLowest, .second = kLowest, .offset = rows_[row].offset};
  for (size_t i = first; i < summaries_.size(); i += panels) {
    const LogitSummary& part = summaries_[i];
    merged.second =
        std::max({merged.second, part.second[lane], std::min(merged.top, part.top[lane])});
    if (part.top[lane] > merged.top) {
      merged.top = part.top[lane];
      merged.top_token = part.top_index[lane];
    }
  }
  double sum = 0;
  for (size_t i = first; i < summaries_.size(); i += panels) {
    const LogitSummary& part = summaries_[i];
    sum += part.sum[lane] * portable::exp(double{part.top[lane]} - merged.top);
  }
  merged.log_sum_exp = merged.top + portable::log(sum);
  return merged;
}

}  // namespace muster::engine
