#pragma once

#include <span>
#include <vector>

#include "engine/model/batch.h"
#include "engine/model/compute.h"
#include "engine/model/prediction.h"

namespace muster::engine {

// The vector that all rows of a head have in common, or nothing if that is a small part of them.
// Softmax ignores it, but in pythia-70m it puts every logit near 1,000, where float32 is coarse.
std::vector<float> head_center(const DecoderSpec& spec, const Matrix& head);

// Turns final hidden states into predictions. It collects rows until a product is efficient, and
// summarizes logits block by block, so they exist as a whole only for sequences that want them.
class OutputHead {
 public:
  struct Call {
    std::span<const Sequence> sequences;
    const Observer& observer;
    std::vector<std::vector<Prediction>>& predictions;
    int64_t logit_bytes = int64_t{32} << 20;  // For the rows of which all logits are wanted.
  };

  OutputHead(const Compute& compute, const Matrix& head, std::span<const float> center)
      : compute_(compute), head_(head), center_(center) {}

  // `hidden` has one row for each of `rows`.
  void add(const Call& call, const Batch& batch, std::span<const Row> rows, const Panels& hidden);
  void finish(const Call& call);

 private:
  struct Output {
    size_t sequence, output;
    int64_t row;
    TokenId target;  // -1: none.
    float target_logit = 0;
  };
  struct Pending {
    double offset;
    int64_t logits_slot;  // -1: nobody wants all of its logits.
  };

  void flush(const Call& call);
  void deliver(const Call& call, const Output& output) const;
  void summarize_range(int64_t range);
  void read_block(int64_t first_token, const Panels& block);
  [[nodiscard]] Prediction merge_ranges(int64_t row) const;

  const Compute& compute_;
  const Matrix& head_;
  std::span<const float> center_;
  std::vector<Pending> rows_;
  std::vector<Output> outputs_;
  int64_t logit_rows_ = 0;
  Panels hidden_, few_hidden_;           // The second is a copy in the layout for few rows.
  std::vector<float> logits_;            // [slot][vocabulary]
  std::vector<LogitSummary> summaries_;  // [range][panel]
};

}  // namespace muster::engine
